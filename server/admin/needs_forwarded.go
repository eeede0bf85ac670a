package admin

import (
	"net/http"
	"net/url"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/server/gateway"
)

// onForwardedRequest checks only the account. S3 knows the request's actions and condition keys, and
// applies the caller's policies to them; see [migrationHandler.forwarder].
func onForwardedRequest(c *check) error {
	owner, err := c.account(c.r.URL.Query().Get("account"))
	if err != nil {
		return err
	}
	return c.reach(owner)
}

// forwardsRead reports whether a request carries an S3 request that may return or copy data or names.
func forwardsRead(r *http.Request) bool {
	if r.Pattern != "POST /v1/s3" {
		return false
	}
	query := r.URL.Query()
	switch query.Get("method") {
	case http.MethodPut:
		return r.Header.Get("X-Amz-Copy-Source") != ""
	case http.MethodDelete:
		return false
	case http.MethodPost:
		target, err := url.ParseRequestURI(query.Get("target"))
		if err != nil {
			return true
		}
		parameters, err := url.ParseQuery(target.RawQuery)
		return err != nil || parameters.Has("select")
	}
	return true
}

// forwarder returns the transport by which a call reaches S3 in the account of a root user. It acts as
// that root user in another account than the caller's, and for an import, which S3 accepts from no one else.
func (h migrationHandler) forwarder(r *http.Request, root *iam.Identity) (http.RoundTripper, error) {
	c := recordingOf(r).check
	if c.who == nil {
		account, err := h.users.Find(r.Context(), iam.RootAccount)
		if err != nil {
			return nil, err
		}
		holder := *c.call.Caller
		holder.Account = iam.AccountID(account.CanonicalID)
		return h.s3.Forward(root, gateway.Operator{Token: &holder, Route: r.Pattern}), nil
	}
	operator := gateway.Operator{Who: c.Acting, Route: r.Pattern}
	if c.foreign(root.CanonicalID) || r.Header.Get(wire.ImportHeader) != "" {
		return h.s3.Forward(root, operator), nil
	}
	return h.s3.Forward(c.Acting, operator), nil
}
