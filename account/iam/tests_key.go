package iam

import "slices"

// Tests reports whether a policy of the identity, or of its operator, uses a condition key, which is in
// lower case. It lets a service skip the lookup of a key that is expensive to find.
func (i *Identity) Tests(key string) bool {
	if i == nil {
		return false
	}
	tests := func(s Source) bool { return s.Policy.Tests(key) }
	p := i.Principal
	if p != nil && (slices.ContainsFunc(p.Policies, tests) || slices.ContainsFunc(p.Boundary, tests) || slices.ContainsFunc(p.SessionPolicies, tests)) {
		return true
	}
	return i.operator.Tests(key)
}
