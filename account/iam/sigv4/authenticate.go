package sigv4

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// Authenticator finds out who signs the requests to one service. Its methods may
// be called concurrently.
type Authenticator struct {
	// Global, set before the first request, is for a service that AWS has once for all regions.
	// Its clients sign for us-east-1 whatever their region is, or for none.
	Global bool

	users           *iam.Service
	region, service string
	keys            Keys
}

// NewAuthenticator returns an authenticator of requests whose credential names
// the region and the service.
func NewAuthenticator(users *iam.Service, region, service string) *Authenticator {
	return &Authenticator{users: users, region: region, service: service}
}

// Caller is who signed a request, and how its body is protected.
type Caller struct {
	*iam.Identity
	Payload Payload
	Signer  *Signer // verifies a streamed body; nil for a POST form
	Signed  time.Time
	V2      bool // it used Signature Version 2
}

// Authenticate verifies a request's signature. A request without any form of
// authentication gives nil and no error. What the signer says about the body is
// the caller's to check; a hash that came in [Request.BodyHash] is right.
func (a *Authenticator) Authenticate(ctx context.Context, r *Request, now time.Time) (*Caller, error) {
	c, who, err := a.claim(ctx, r, now)
	if err != nil || c == nil {
		return nil, err
	}
	var signer *Signer
	err = a.users.Attempt(ctx, who, func() (err error) {
		if signer, err = c.Verify(r, &a.keys, who.Secret); err != nil && r.OrUnsigned && r.Header.Get(headerPayload) == "" {
			c.Payload = Unsigned
			signer, err = c.Verify(r, &a.keys, who.Secret)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	a.users.NoteUse(who, a.service, a.region, now)
	return &Caller{Identity: who, Payload: c.Payload, Signer: signer, Signed: c.Time, V2: c.V2}, nil
}

// Recognize refuses a request whose signature cannot be good, whatever its body is: there is
// none, it is for another service, region or time, or of an access key that does not
// exist. It verifies nothing.
func (a *Authenticator) Recognize(ctx context.Context, r *Request, now time.Time) error {
	c, _, err := a.claim(ctx, r, now)
	if err == nil && c == nil {
		return ErrNotSigned
	}
	return err
}

// claim returns what a request says of its signer, and whose the access key is; nil
// without any form of authentication.
func (a *Authenticator) claim(ctx context.Context, r *Request, now time.Time) (*Claim, *iam.Identity, error) {
	c, err := Parse(r)
	if err != nil || c == nil {
		return nil, nil, err
	}
	if err := c.Check(a.regionFor(ctx, c), a.service, now); err != nil {
		return nil, nil, err
	}
	who, err := a.identify(ctx, c, now)
	return c, who, err
}

// AuthenticateForm verifies the signature of a POST form's policy. The caller puts
// the field x-amz-security-token into the claim.
func (a *Authenticator) AuthenticateForm(ctx context.Context, c *Claim, policy string, now time.Time) (*Caller, error) {
	if err := c.CheckScope(a.regionFor(ctx, c), a.service); err != nil {
		return nil, err
	}
	who, err := a.identify(ctx, c, now)
	if err != nil {
		return nil, err
	}
	if err := a.users.Attempt(ctx, who, func() error { return c.VerifyPolicy(policy, who.Secret) }); err != nil {
		return nil, err
	}
	a.users.NoteUse(who, a.service, a.region, now)
	return &Caller{Identity: who, Payload: Unsigned, Signed: c.Time, V2: c.V2}, nil
}

// identify returns whose the claimed access key is. Nothing is verified yet.
func (a *Authenticator) identify(ctx context.Context, c *Claim, now time.Time) (*iam.Identity, error) {
	if c.Token != "" {
		return a.identifySession(ctx, c, now)
	}
	who, err := a.users.Authenticate(ctx, c.AccessKey)
	if store.Is(err, store.KindNotFound) {
		return nil, fail(InvalidAccessKeyID, "").with("AWSAccessKeyId", c.AccessKey)
	}
	return who, err
}

func (a *Authenticator) identifySession(ctx context.Context, c *Claim, now time.Time) (*iam.Identity, error) {
	who, err := a.users.AuthenticateSession(ctx, c.AccessKey, c.Token, now)
	switch {
	case store.ReasonOf(err) == iam.ReasonExpired:
		return nil, fail(ExpiredToken, "The provided token has expired.")
	case store.ReasonOf(err) == iam.ReasonToken, store.Is(err, store.KindNotFound):
		return nil, fail(InvalidToken, "")
	}
	return who, err
}
