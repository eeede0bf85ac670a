package caller

import (
	"net/http"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
)

// Token returns the caller who has a node's admin token.
func Token(r *http.Request, from *iam.Origin, call *audit.Call) *Caller {
	c := Signed(r, nil, from, call)
	c.Access.EveryAccount = true
	c.everyAccount = true
	c.operator = true
	return c
}

// Open gives a signed caller what Cairn's own actions imply on a route of the admin API; see
// [iam.Identity.AdminAccess]. After a refusal the caller has its own policies in its own account.
func (c *Caller) Open(action string, narrow ...string) error {
	c.opener = action
	access, err := c.Who.AdminAccess(c.Origin, action, narrow...)
	if err != nil {
		return err
	}
	c.Access = access
	c.operator = true
	c.everyAccount = access.EveryAccount
	if action == iam.ActionAdminister && !c.everyAccount {
		// Who may make a root key could change other accounts with it anyway.
		own := c.Unimplied()
		c.everyAccount = own.May(iam.Request{Action: action, Resource: "*"}) && own.RequireRoot() == nil
	}
	return nil
}

// Unimplied returns the caller with its own policies alone.
func (c *Caller) Unimplied() *Caller {
	plain := *c
	plain.Access.Acting = c.Who
	return &plain
}

// Operator reports whether the admin API is open to the caller. The console also calls it for others.
func (c *Caller) Operator() bool { return c.operator }

// RequireCluster refuses control of the cluster to a caller who is explicitly denied access keys.
func (c *Caller) RequireCluster() error {
	if c.Who == nil {
		return nil
	}
	return c.lacksKeys(c.Access.Acting.BarredFromKeys(c.Origin))
}

// RequireRoot refuses a caller who may not create every access key. It guards what lets its caller
// act as the root user, and so as every other user.
func (c *Caller) RequireRoot() error {
	if c.Who == nil {
		return nil
	}
	return c.lacksKeys(c.Access.Acting.LacksForRoot(c.Origin, nil))
}

func (c *Caller) lacksKeys(q *iam.Request) error {
	if q == nil {
		return nil
	}
	v := c.Access.Acting.Decide(q)
	hint := "this call controls the whole cluster, so it is only for those who may create access keys"
	if v.Decision == policy.Silent && v.By == iam.LayerCredentials {
		hint += "; use an access key, a role, or GetSessionToken with an MFA code"
	}
	return c.refusal(q, v, hint)
}
