package sts

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/oidc"
	"github.com/cairn-storage/cairn/store"
)

// rolesClaim lists the roles that a token may assume.
const rolesClaim = "https://aws.amazon.com/roles"

type webIdentityInput struct {
	roleInput
	RoleSessionName  string `valid:"required,min=2,max=64" pattern:"[\\w+=,.@-]*"`
	WebIdentityToken string `valid:"required,min=4,max=20000" audit:"-"`
	ProviderID       string `query:"ProviderId"`
}

type webIdentityOutput struct {
	assumed
	SubjectFromWebIdentityToken, Provider, Audience string
}

func (s *service) assumeRoleWithWebIdentity(q *access.Request, in *webIdentityInput) (*webIdentityOutput, error) {
	p, claims, err := s.verifyToken(q, in)
	if err != nil {
		return nil, err
	}
	q.Call.Caller = &audit.Caller{
		Type: "WebIdentityUser", PrincipalID: p.ARN + ":" + claims.ClientID + ":" + claims.Subject, UserName: claims.Subject, IdentityProvider: p.ARN,
	}
	session, err := webSession(q, in, p, claims)
	if err != nil {
		return nil, err
	}
	keys, err := claimKeys(p, claims, session.Keys)
	if err != nil {
		return nil, err
	}
	r, err := s.trusting(q, in.roleInput, session, keys)
	if err != nil {
		return nil, err
	}
	out, err := s.assume(q.Context(), r, session, in.roleInput, time.Time{})
	return &webIdentityOutput{out, claims.Subject, p.ARN, claims.ClientID}, err
}

// verifyToken returns the provider in the role's account that made the token, and what it says.
func (s *service) verifyToken(q *access.Request, in *webIdentityInput) (*federation.Provider, *oidc.Claims, error) {
	accountID, kind, _, ok := iam.SplitARN(in.RoleArn)
	if !ok || kind != "role" {
		return nil, nil, bad("ValidationError", "RoleArn is not the ARN of a role.")
	}
	if in.ProviderID != "" {
		return nil, nil, bad("ValidationError", "ProviderId is for OAuth 2.0 access tokens, which Cairn does not support. Omit it, and send an ID token.")
	}
	token, err := oidc.Parse(strings.TrimSpace(in.WebIdentityToken))
	if err != nil {
		return nil, nil, err
	}
	_, name, _ := strings.Cut(token.Issuer, "://")
	p, err := s.providers.Find(q.Context(), federation.OIDC, accountID, name)
	if store.Is(err, store.KindNotFound) {
		return nil, nil, bad(invalidToken, "No OpenIDConnect provider found in your account for %.255s", token.Issuer)
	} else if err != nil {
		return nil, nil, err
	}
	claims, err := s.oidc.Verify(q.Context(), oidc.Provider{Issuer: p.Issuer(), ClientIDs: p.ClientIDs, Thumbprints: p.Thumbprints}, token, q.Origin.Time)
	return p, claims, err
}

// webSession begins the session that a token asks for.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_iam-condition-keys.html#condition-keys-wif
func webSession(q *access.Request, in *webIdentityInput, p *federation.Provider, c *oidc.Claims) (*iam.Session, error) {
	tags, transitive, err := c.Tags()
	source, serr := c.Strings("https://aws.amazon.com/source_identity")
	roles, rerr := c.Strings(rolesClaim)
	methods, merr := c.Strings("amr")
	if err := cmp.Or(err, serr, rerr, merr); err != nil {
		return nil, err
	}
	if roles != nil && !slices.Contains(strings.Split(strings.Join(roles, ";"), ";"), in.RoleArn) {
		return nil, bad(invalidToken, "The token lists the roles that it may assume, and this role is not one of them.")
	}
	session, err := vouched([]string{in.RoleSessionName}, source, tags, transitive, q.Origin.Time)
	if err != nil {
		return nil, err
	}
	_, name, _ := federation.OIDC.Split(p.ARN)
	session.Provider = p.ARN
	session.Keys = iam.Keys{}.Set(name+":sub", c.Subject).Set(name+":aud", c.ClientID).Set(name+":oaud", c.Audiences...).
		Set(name+":amr", methods...).Set(name+":email", c.Email()...)
	return session, nil
}

// claimKeys returns the condition keys of a trust policy: every claim of the token, and the keys of its
// session. Those are checked claims, which no claim of a similar name may replace or stand in for.
func claimKeys(p *federation.Provider, c *oidc.Claims, ofSession iam.Keys) (iam.Keys, error) {
	claims, err := c.All()
	if err != nil {
		return nil, err
	}
	_, issuer, _ := federation.OIDC.Split(p.ARN)
	keys := iam.Keys{}
	for name, values := range claims {
		keys[strings.ToLower(issuer)+":"+name] = values
	}
	maps.Copy(keys, ofSession)
	roles, err := c.Strings(rolesClaim) // if there are any, the role is among them
	return keys.Set("sts:RoleAuthorizedByIdp", strconv.FormatBool(roles != nil)), err
}
