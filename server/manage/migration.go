package manage

import (
	"net/http"
	"net/url"

	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/server/gateway"
)

// Migration imports users and objects.
type Migration struct {
	IAM      *iam.Service
	S3       *gateway.Server
	Entities *iamapi.API
}

// importActions are what an import can do, by the type of the entity.
var importActions = [][2]string{
	{"policy", "CreatePolicy CreatePolicyVersion DeletePolicyVersion"},
	{"group", "CreateGroup AttachGroupPolicy DetachGroupPolicy AddUserToGroup RemoveUserFromGroup"},
	{"user", "CreateUser TagUser AttachUserPolicy DetachUserPolicy CreateAccessKey UpdateAccessKey DeleteAccessKey"},
}

// ImportUsers creates and updates the users, groups and policies under a path of an account.
func (h *Migration) ImportUsers(c *caller.Caller, q *client.ImportIAMRequest) (any, error) {
	root, err := h.rootUser(c, q.Account)
	if err != nil {
		return nil, err
	}
	c.Touch(root.ARN(), root.CanonicalID)
	c.Performs(SummaryOf(q).actions()...)
	for _, entity := range importActions {
		if err := onIAM(c, root.CanonicalID, entity[0]+q.Path+"*", entity[1]); err != nil {
			return nil, err
		}
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return h.Entities.Import(c.Context(), root, q)
}

func (h *Migration) rootUser(c *caller.Caller, account string) (*iam.Identity, error) {
	a, err := findAccount(c, h.IAM, account)
	if err != nil {
		return nil, err
	}
	return h.S3.RootUser(c.Context(), a.Name)
}

// SendS3 has S3 carry out a request in an account, and authorize it for the caller. It acts as the
// account's root user in another account than the caller's, and for an import, which S3 accepts from
// no one else. operator names the caller for the audit.
func (h *Migration) SendS3(c *caller.Caller, account string, operator gateway.Operator, r *http.Request) (*http.Response, error) {
	if readsData(r) {
		c = c.Reader()
	}
	as, err := h.rootUser(c, account)
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	operator.Who = c.Access.Acting
	if c.Who != nil && !c.Foreign(as.CanonicalID) && r.Header.Get(wire.ImportHeader) == "" {
		as = operator.Who
	}
	if c.Who == nil {
		root, err := findAccount(c, h.IAM, "")
		if err != nil {
			return nil, err
		}
		operator.Token = new(*operator.Token)
		operator.Token.Account = iam.AccountID(root.CanonicalID)
	}
	return h.S3.Forward(as, operator).RoundTrip(r)
}

// readsData reports whether an S3 request may return or copy data or names.
func readsData(r *http.Request) bool {
	switch r.Method {
	case http.MethodPut:
		return r.Header.Get("X-Amz-Copy-Source") != ""
	case http.MethodDelete:
		return false
	case http.MethodPost:
		parameters, err := url.ParseQuery(r.URL.RawQuery)
		return err != nil || parameters.Has("select")
	}
	return true
}
