package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/blockapi/control"
)

// scopeOf returns the canonical id of the one account that a request may reach, or
// [control.Operator], which is empty, for all.
func scopeOf(r *http.Request) string {
	c := recordingOf(r).check
	if c == nil || !c.confined() {
		return control.Operator
	}
	return c.who.CanonicalID
}

// inScope reports whether a request may reach the account of a canonical id, and list what is in it.
func inScope(r *http.Request, owner string) bool {
	scope := scopeOf(r)
	return (scope == control.Operator || scope == owner) && recordingOf(r).check.mayListIn(owner) == nil
}

// mayListIn decides the route's listing again for another account, because policies can test
// aws:ResourceAccount. c may be nil.
func (c *check) mayListIn(owner string) error {
	if c == nil || c.listing == nil || !c.foreign(owner) {
		return nil
	}
	return c.listing(owner)
}

// mayList reports whether the caller has an EC2 action that adds items to a list, in its own account and
// in that of a canonical id. An empty owner stands for its own.
func mayList(r *http.Request, action, owner string) bool {
	c := recordingOf(r).check
	if c.who == nil {
		return true
	}
	return c.mayListEC2(action, c.who.CanonicalID) == nil && (!c.foreign(owner) || c.mayListEC2(action, owner) == nil)
}
