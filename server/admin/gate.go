package admin

import (
	"slices"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/server/manage"
)

// gate is who may call a route at all, if they sign with an access key. For a route about the cluster
// that is the whole decision. An operation on a resource then authorizes itself.
type gate struct {
	// opener is the action of Cairn's that opens the route; empty: none is needed. The narrow
	// actions open it too, for the caller's own account.
	opener string
	narrow []string

	root    bool // it amounts to root, so it is only for those who may create every access key
	orNamed bool // a policy that names the opener is enough in place of root
	cluster bool // it changes the cluster, so it is closed to those who are denied access keys
	names   bool // its response has names in free form, so it is only for those who may read them all
	report  bool // its response is about the cluster, and loses the names that the caller may not read

	console  consoleUse
	noQuorum bool // it amounts to root, but exists for clusters without a quorum
	body     bodyKind
}

// consoleUse is for whom the console may call a route although its opener refuses them. They then reach
// their own account, with their own policies.
type consoleUse int

const (
	forNobody  consoleUse = iota
	forTenants            // unless they are explicitly denied Cairn's actions
	forEveryone
)

var (
	public    = gate{}
	reading   = gate{opener: iam.ActionRead}
	changing  = gate{opener: iam.ActionAdminister}
	status    = gate{opener: iam.ActionRead, report: true}
	operating = gate{opener: iam.ActionAdminister, cluster: true, report: true}
	asRoot    = gate{opener: iam.ActionAdminister, root: true}
	// restoring brings back what was deleted, so a wildcard alone does not open it.
	restoring = gate{opener: iam.ActionAdminister, root: true, orNamed: true}
)

func (g gate) or(narrow ...string) gate {
	g.narrow = narrow
	return g
}

func (g gate) inConsole(use consoleUse) gate {
	g.console = use
	return g
}

func (g gate) naming() gate {
	g.names = true
	g.report = false
	return g
}

func (g gate) reporting() gate {
	g.report = true
	return g
}

func (g gate) taking(body bodyKind) gate {
	g.body = body
	return g
}

// needsCurrentDecision reports whether this node's last copy of the credentials is not enough. What
// a route that amounts to root hands out would outlast a revocation that the copy lacks.
func (g gate) needsCurrentDecision() bool { return g.root && !g.noQuorum }

// admit refuses a caller to whom the route is closed.
func (g gate) admit(c *caller.Caller) error {
	if c.Who == nil {
		return nil
	}
	err := c.Open(g.opener, g.narrow...)
	if err != nil && fromConsole(c.Request) && g.admitsInConsole(c) {
		return nil
	}
	if err == nil && g.root && !(g.orNamed && c.Access.Named) {
		err = c.RequireRoot()
	}
	if err == nil && g.cluster {
		err = c.RequireCluster()
	}
	if err == nil && g.names {
		err = manage.ReadsEveryName(c)
	}
	return err
}

func (g gate) admitsInConsole(c *caller.Caller) bool {
	denied := func(action string) bool { return c.Forbids(iam.Request{Action: action, Resource: "*"}) != nil }
	return g.console == forEveryone || g.console == forTenants && !slices.ContainsFunc([]string{iam.ActionRead, iam.ActionReadAccount, g.opener}, denied)
}
