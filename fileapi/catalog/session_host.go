package catalog

import "strings"

// throughMark separates a session's host from the access point of its mount.
const throughMark = " through "

// SessionHost returns the host to store in the session of a mount. accessPoint may be empty.
func SessionHost(host, accessPoint string) string {
	if accessPoint == "" {
		return host
	}
	return host + throughMark + accessPoint
}

// SplitSessionHost reverses [SessionHost]. A session that was opened before cluster version 4 names
// no access point.
func SplitSessionHost(stored string) (host, accessPoint string) {
	i := strings.LastIndex(stored, throughMark+"fsap-")
	if i < 0 {
		return stored, ""
	}
	return stored[:i], stored[i+len(throughMark):]
}
