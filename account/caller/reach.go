package caller

import "github.com/cairn-storage/cairn/account/audit"

// Foreign reports whether a canonical id is that of another account than a signed caller's.
func (c *Caller) Foreign(owner string) bool {
	return c.Who != nil && owner != "" && owner != c.Who.CanonicalID
}

// Reaches reports whether the caller may act in the account of a canonical id.
func (c *Caller) Reaches(owner string) bool { return c.everyAccount || !c.Foreign(owner) }

// Scope returns the canonical id of the one account that the caller reaches, or "" for all.
func (c *Caller) Scope() string {
	if c.everyAccount {
		return ""
	}
	return c.Who.CanonicalID
}

// Reader returns the caller for what returns or copies data or names. A wildcard administrator may
// change other accounts, but not read them.
func (c *Caller) Reader() *Caller {
	reader := *c
	reader.everyAccount = c.Access.EveryAccount
	return &reader
}

// Viewer returns a [Caller.Reader] whose operations the audit does not learn of. It finds out what
// a response may show.
func (c *Caller) Viewer() *Caller {
	viewer := c.Reader()
	viewer.trail = &trail{call: &audit.Call{}}
	viewer.stop = nil
	return viewer
}

// RequireEveryAccount refuses a caller who reaches only its own account.
func (c *Caller) RequireEveryAccount() error {
	if c.everyAccount {
		return nil
	}
	return OtherAccount("this call covers every account")
}

// OtherAccount returns the refusal of an account that the caller does not reach.
func OtherAccount(cause string) error {
	return denied(cause, "this call reaches only the root account for you; others need a policy that names cairn: actions, "+
		"such as CairnReadOnlyAccess or CairnAdministratorAccess")
}
