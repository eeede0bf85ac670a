package manage

import (
	"strings"

	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// Audit searches the audit history.
type Audit struct {
	IAM   *iam.Service
	Trail *cloudtrail.Service
}

// Search returns a page of the history of an account. One that was removed still has it, under its number.
func (h *Audit) Search(c *caller.Caller, account string, f history.Filter, next string, limit int) (any, error) {
	const action = "cloudtrail:LookupEvents"
	c.Performs(action)
	if err := inAccount(c, "", action); err != nil {
		return nil, err
	}
	if caller.IsDryRun(c.Context()) && account == "" { // the console asks for each page, also without a quorum
		return nil, c.Proceed()
	}
	number := account
	a, err := findAccount(c, h.IAM, account)
	if err == nil {
		number = iam.AccountID(a.CanonicalID)
		err = inAccount(c, a.CanonicalID, action)
	} else if store.Is(err, store.KindNotFound) && len(account) == 12 && strings.Trim(account, "0123456789") == "" {
		err = c.Authorize(iam.Request{Action: action, Resource: "*", Every: true})
	}
	if err == nil && c.Who != nil {
		err = h.Trail.Confine(c.Context(), &f, c.Access, c.Origin)
	}
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return h.Trail.Search(c.Context(), number, f, next, limit)
}
