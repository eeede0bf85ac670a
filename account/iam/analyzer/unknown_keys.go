package analyzer

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
)

// originKeys are known only if the question comes with its caller's connection and session.
var originKeys = []string{"aws:sourceip", "aws:useragent", "aws:referer", "aws:multifactorauthpresent", "aws:multifactorauthage"}

// Unknown returns, sorted, the keys whose values only the real request has. tested has the keys
// that policies asked for, with the values that the service found.
func (q *Question) Unknown(tested iam.Keys) (unknown []string) {
	for key, values := range tested {
		_, given := q.Keys[key]
		if !given && (slices.Contains(q.Changed, key) || len(values) == 0 && q.requestMayHave(key)) {
			unknown = append(unknown, key)
		}
	}
	slices.Sort(unknown)
	return unknown
}

// requestMayHave reports whether the real request may have a key that the question lacks.
func (q *Question) requestMayHave(key string) bool {
	family, _, _ := strings.Cut(key, "/")
	service, name, _ := strings.Cut(family, ":")
	switch {
	case name == "resourcetag" || name == "existingobjecttag": // they were looked up
		return false
	case service == "aws":
		return name == "requesttag" || name == "tagkeys" || q.Origin.Address == "" && slices.Contains(originKeys, key)
	}
	return strings.HasPrefix(strings.ToLower(q.Action), service+":") || service == field(q.Resource, serviceField)
}
