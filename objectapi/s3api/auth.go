package s3api

import (
	"net/http"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/objectapi/postform"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/signedurl"
)

// authenticate finds out who sent the request. It leaves q.who nil only for a
// request without any form of authentication; what is signed and cannot be
// verified fails here.
func (q *request) authenticate() (err error) {
	if who := q.ownCaller(); who != nil {
		q.who = &sigv4.Caller{Identity: who, Payload: sigv4.Unsigned}
		return nil
	}
	if q.endpoint == websiteEndpoint || q.r.Method == http.MethodOptions {
		// These are anonymous whatever they carry. A preflight has the URL of the request that
		// it asks about, with a signature that is good for that one's method only.
		return nil
	}
	if q.query.Has(signedurl.KeyParam) {
		return q.authenticateSigner()
	}
	q.who, err = q.g.auth.Authenticate(q.ctx(), q.sigRequest(), q.g.now())
	return err
}

// sigRequest is the request as its signature covers it.
func (q *request) sigRequest() *sigv4.Request {
	return &sigv4.Request{
		Method: q.r.Method, Path: q.path, Query: q.query, Host: q.r.Host, Header: q.sent,
		ContentLength: q.r.ContentLength, Transfer: q.r.TransferEncoding,
	}
}

// authenticateForm finds out who signed the form's policy. A form without one
// is anonymous, and has no limits of its own.
func (q *request) authenticateForm(form *postform.Form) (*postform.Policy, error) {
	q.who = nil
	f := form.Fields
	if f["awsaccesskeyid"] != "" || f["signature"] != "" {
		return nil, invalidRequest("The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256.")
	}
	if f["policy"] == "" && f["x-amz-signature"] == "" && f["x-amz-credential"] == "" {
		return nil, nil
	}
	if f["policy"] == "" {
		return nil, s3err.New(s3err.AccessDenied)
	}
	if f["x-amz-signature"] == "" {
		return nil, invalidArgument("x-amz-signature", "", "Bucket POST must contain a field named 'X-Amz-Signature'. If it is specified, please check the order of the fields.")
	}
	claim, err := sigv4.ParseForm(f["x-amz-algorithm"], f["x-amz-credential"], f["x-amz-date"], f["x-amz-signature"])
	if err != nil {
		return nil, err
	}
	claim.Token = f["x-amz-security-token"]
	if q.who, err = q.g.auth.AuthenticateForm(q.ctx(), claim, f["policy"], q.g.now()); err != nil {
		return nil, err
	}
	return postform.ParsePolicy(f["policy"])
}
