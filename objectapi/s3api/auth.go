package s3api

import (
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/uri"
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
		ContentLength: q.r.ContentLength, Transfer: q.r.TransferEncoding, V2: q.v2Resource(),
	}
}

// v2Resource returns what Signature Version 2 covers of the target, or nil if the request cannot
// use that version.
func (q *request) v2Resource() *sigv4.V2Resource {
	if !q.g.acceptV2 || q.endpoint == controlEndpoint || strings.HasPrefix(q.sent.Get("Authorization"), "AWS4-") {
		return nil
	}
	v := &sigv4.V2Resource{}
	v.Path, _ = uri.Split(q.r.RequestURI)
	if _, name := q.g.hosts.resolve(q.r.Host); name != "" {
		v.Path = "/" + name + v.Path
	}
	if v.Operation = q.subresource(); v.Operation == "list-type" {
		v.Operation = "" // clients do not sign it, and both listings need the same permission
	}
	return v
}

// authenticateForm finds out who signed the form's policy. A form without one
// is anonymous, and has no limits of its own.
func (q *request) authenticateForm(form *postform.Form) (*postform.Policy, error) {
	q.who = nil
	f := form.Fields
	v2 := f["awsaccesskeyid"] != "" || f["signature"] != ""
	if f["policy"] == "" && f["x-amz-signature"] == "" && f["x-amz-credential"] == "" && !v2 {
		return nil, nil
	}
	if f["policy"] == "" {
		return nil, s3err.New(s3err.AccessDenied)
	}
	claim, err := q.formClaim(f, v2)
	if err != nil {
		return nil, err
	}
	claim.Token = f["x-amz-security-token"]
	if q.who, err = q.g.auth.AuthenticateForm(q.ctx(), claim, f["policy"], q.g.now()); err != nil {
		return nil, err
	}
	return postform.ParsePolicy(f["policy"])
}

// formClaim reads who is said to have signed a form.
func (q *request) formClaim(f map[string]string, v2 bool) (*sigv4.Claim, error) {
	switch {
	case v2 && !q.g.acceptV2:
		return nil, invalidRequest("The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256.")
	case v2:
		return sigv4.ParseV2Form(f["awsaccesskeyid"], f["signature"])
	case f["x-amz-signature"] == "":
		return nil, invalidArgument("x-amz-signature", "", "Bucket POST must contain a field named 'X-Amz-Signature'. If it is specified, please check the order of the fields.")
	}
	return sigv4.ParseForm(f["x-amz-algorithm"], f["x-amz-credential"], f["x-amz-date"], f["x-amz-signature"])
}
