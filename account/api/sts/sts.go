// Package sts is AWS's Security Token Service: it decides who gets temporary credentials, and
// with what in them. Package iam seals and later opens them.
//
// A role's session goes to whom its trust policy allows: a user or another session that signs the
// request, or the bearer of a token from an OIDC or SAML provider of the role's account. Nobody
// learns anything of a role, not even that it exists, before that is settled.
//
// Sessions are not stored. All that is written is the use of an MFA code and of a SAML assertion,
// each durably before the credentials are handed out: a crash between the two costs the caller a
// new code or login, and never makes one good twice.
// Source: https://docs.aws.amazon.com/STS/latest/APIReference/API_Operations.html
package sts

import (
	"errors"
	"log/slog"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/oidc"
	"github.com/cairn-storage/cairn/account/iam/saml"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/store"
)

// Service is the API's name in the credential's scope.
const Service = "sts"

// Config is what the API needs.
type Config struct {
	Store      store.Store
	IAM        *iam.Service
	Guard      *egress.Guard // through which OIDC providers are reached
	Region     string
	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: no metrics
}

type service struct {
	names     store.Names
	iam       *iam.Service
	providers *federation.Providers
	oidc      *oidc.Verifier
	redeemed  *table.Table
}

// New returns the API's handler. Close it.
func New(cfg Config) (*query.Handler, error) {
	s := &service{
		names: cfg.Store, iam: cfg.IAM, providers: federation.New(cfg.Store),
		oidc: oidc.NewVerifier(cfg.Guard), redeemed: table.Open(cfg.Store, Service),
	}
	gate := access.Config{Service: Service, Global: true, Anonymous: true, IAM: cfg.IAM, Region: cfg.Region, Logger: cfg.Logger, Registerer: cfg.Registerer}
	return query.New(gate, &query.API{Namespace: "https://sts.amazonaws.com/doc/2011-06-15/", Errors: ofToken, Operations: map[string]query.Operation{
		"AssumeRole":                query.Op(s.assumeRole),
		"AssumeRoleWithWebIdentity": query.Op(s.assumeRoleWithWebIdentity).After(s.catchUp).Unsigned(),
		"AssumeRoleWithSAML":        query.Op(s.assumeRoleWithSAML).After(s.catchUp).Unsigned(),
		"GetSessionToken":           query.Op(s.getSessionToken),
		"GetFederationToken":        query.Op(s.getFederationToken),
		"GetCallerIdentity":         query.Op(s.getCallerIdentity),
		"GetAccessKeyInfo":          query.Op(s.getAccessKeyInfo),
	}})
}

const invalidToken = "InvalidIdentityToken"

// ofToken words what is wrong with a provider's token.
func ofToken(err error) *access.Error {
	switch {
	case errors.Is(err, oidc.ErrInvalid), errors.Is(err, saml.ErrInvalid):
		return bad(invalidToken, "%v", err)
	case errors.Is(err, oidc.ErrExpired), errors.Is(err, saml.ErrExpired):
		return bad("ExpiredTokenException", "%v", err)
	case errors.Is(err, oidc.ErrUnreachable):
		return bad("IDPCommunicationError", "%v", err)
	}
	return nil
}

func bad(code, format string, args ...any) *access.Error {
	return access.Errorf(http.StatusBadRequest, code, format, args...)
}

func denied(format string, args ...any) *access.Error {
	return access.Errorf(http.StatusForbidden, "AccessDenied", format, args...)
}
