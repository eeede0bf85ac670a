// Package redact removes credentials from text that is meant to leave the cluster, such as a
// support bundle. It recognizes them by their form, so it is a second line of defense: code
// must still keep secrets out of errors and logs.
package redact

import (
	"regexp"
	"strings"
)

// Mark replaces what was removed.
const Mark = "[redacted]"

// word is the rest of a word. It ends at the closing quote of a JSON string or a log value,
// escaped or not, so that redacted JSON stays valid.
const word = `(?:[^\s"\\]|\\u[0-9a-fA-F]{4})`

var (
	urls        = regexp.MustCompile(`([a-zA-Z][a-zA-Z0-9+.-]*://)(` + word + `+)`)
	hostAndPort = regexp.MustCompile(`^(?:\[[0-9a-fA-F:.]+\]|[\w.-]+)(?::\d+)?[,.:;)]*$`)
	accessKeyID = regexp.MustCompile(`\bA[KS]IA[A-Z0-9]{16}\b`)
	tokens      = regexp.MustCompile(`\b(cairn-(?:join|metrics)-)[\w-]{32,}`)
	privateKeys = regexp.MustCompile(`-----BEGIN [A-Z ]*PRIVATE KEY-----(?:[\w+/=\s]|\\[nr])*(?:-----END [A-Z ]*-----)?`)
	parameters  = regexp.MustCompile(`(?i)(\bBearer |(?:signature|credential|token|password|secret|AccessKeyId)=)` + word + `+`)
)

// Text removes access key IDs, tokens, private keys and parameters that hold credentials. It cuts each
// URL down to its scheme and host, because the path of a webhook is often its secret.
func Text(s string) string {
	s = urls.ReplaceAllStringFunc(s, func(u string) string {
		scheme, rest, _ := strings.Cut(u, "://")
		return scheme + "://" + hostOf(rest)
	})
	s = parameters.ReplaceAllString(s, "${1}"+Mark)
	s = tokens.ReplaceAllString(s, "${1}"+Mark)
	s = privateKeys.ReplaceAllString(s, Mark)
	return accessKeyID.ReplaceAllString(s, Mark)
}

// hostOf takes a URL without its scheme, which need not be well-formed.
func hostOf(s string) string {
	authority, path := s, ""
	if i := strings.IndexAny(s, "/?#"); i >= 0 {
		authority, path = s[:i], s[i+1:]
	}
	user := ""
	if i := strings.LastIndexByte(authority, '@'); i >= 0 {
		user, authority = Mark+"@", authority[i+1:]
	}
	switch {
	case strings.Contains(path, "@"), !hostAndPort.MatchString(authority): // the host may be part of a password
		return Mark
	case path != "":
		return user + authority + "/" + Mark
	}
	return user + authority
}

// Value is [Text] for a whole value, such as a setting. It also removes a password that has
// spaces, or whose URL has no scheme.
func Value(s string) string {
	if strings.Contains(s, "@") && strings.Contains(s, ":") {
		if _, rest, ok := strings.Cut(s, "://"); !ok || strings.ContainsAny(rest, " \t\"\\") {
			return Mark
		}
	}
	return Text(s)
}
