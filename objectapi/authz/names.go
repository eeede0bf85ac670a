package authz

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// NamesAction reports whether a pattern matches an action that a bucket policy may name.
func NamesAction(pattern string) bool {
	pattern = strings.ToLower(pattern)
	return slices.ContainsFunc(allActions(), func(known string) bool { return policy.Match(pattern, known) })
}

// NamesKey reports whether a condition key, in lower case, is one that S3's policies may test.
func NamesKey(key string) bool { return knownKey(key) }
