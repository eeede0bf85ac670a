package console

import (
	"cmp"
	"context"
	"crypto/subtle"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/oidc"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/store"
)

const (
	callbackPath  = "/login/oidc/callback"
	attemptCookie = "oidc"
	attemptLife   = 10 * time.Minute
)

// OIDC is sign-in through an OpenID Connect provider. The ID token goes to STS, so a role's trust
// policy decides who may sign in, and the role's policies what they may do.
type OIDC struct {
	Issuer, ClientID, ClientSecret string
	Scopes                         []string // besides openid
	Roles                          []string // ARNs, tried in order

	Names    store.Names // has the provider and the roles
	Verifier *oidc.Verifier
}

// pendingSignIn is the content of the cookie while the user is at the provider.
type pendingSignIn struct {
	oidc.Attempt
	Next string
}

// client returns the console as a client of the provider that the first role's account has in IAM.
func (o *OIDC) client(ctx context.Context) (oidc.Client, error) {
	account, _, _, _ := iam.SplitARN(o.Roles[0])
	_, name, _ := strings.Cut(o.Issuer, "://")
	p, err := federation.New(o.Names).Find(ctx, federation.OIDC, account, name)
	if store.Is(err, store.KindNotFound) {
		err = &refusal{http.StatusServiceUnavailable, "The provider is not registered in the account of the console’s role. An administrator adds it with aws iam create-open-id-connect-provider."}
	}
	if err != nil {
		return oidc.Client{}, err
	}
	scopes := append([]string{"openid"}, slices.DeleteFunc(slices.Clone(o.Scopes), func(s string) bool { return s == "openid" })...)
	if len(o.Scopes) == 0 {
		scopes = append(scopes, "email")
	}
	provider := oidc.Provider{Issuer: p.Issuer(), ClientIDs: []string{o.ClientID}, Thumbprints: p.Thumbprints}
	return oidc.Client{Provider: provider, ID: o.ClientID, Secret: o.ClientSecret, Scopes: scopes}, nil
}

// beginOIDC has a rate limit of its own, because it calls the provider for anybody.
func (c *Console) beginOIDC(w http.ResponseWriter, r *http.Request) {
	if c.cfg.OIDC == nil {
		c.signInPage(w, r, notFound("Single sign-on"))
		return
	}
	if _, ok := c.redirects.Begin(r.RemoteAddr, clustertime.Now()); !ok {
		c.signInPage(w, r, errTooMany)
		return
	}
	scheme := "http://"
	if forwarded.Secure(r) {
		scheme = "https://"
	}
	var url string
	pending := pendingSignIn{Next: when(len(nextOf(r)) < maxNotice, nextOf(r))}
	client, err := c.cfg.OIDC.client(r.Context())
	if err == nil {
		url, pending.Attempt, err = c.cfg.OIDC.Verifier.Begin(r.Context(), client, scheme+r.Host+callbackPath)
	}
	if err == nil {
		err = c.cookies.Set(w, r, attemptCookie, pending, clustertime.Now().Add(attemptLife))
	}
	if err != nil {
		c.signInPage(w, r, err)
		return
	}
	http.Redirect(w, r, url, http.StatusSeeOther)
}

func (c *Console) finishOIDC(w http.ResponseWriter, r *http.Request) {
	var pending pendingSignIn
	begun := c.cookies.Get(r, attemptCookie, &pending, clustertime.Now())
	query := r.URL.Query()
	c.cookies.Clear(w, r, attemptCookie)
	c.signIn(w, r, cmp.Or(pending.Next, "/"), func(ctx context.Context) (*iam.Identity, string, error) {
		switch {
		case c.cfg.OIDC == nil || !begun || subtle.ConstantTimeCompare([]byte(pending.State), []byte(query.Get("state"))) != 1:
			return nil, "", invalid("This sign-in was not started in this browser, or took more than ten minutes. Start again.")
		case query.Has("error"):
			return nil, "", invalid("The provider did not sign you in: %.200s.", cmp.Or(query.Get("error_description"), query.Get("error")))
		}
		token, claims, err := c.cfg.OIDC.redeem(ctx, pending.Attempt, query.Get("code"))
		if err != nil {
			_, message := describe(err)
			return nil, "", &refusal{http.StatusForbidden, message}
		}
		return c.assumeRole(ctx, r, token, claims)
	})
}

func (o *OIDC) redeem(ctx context.Context, a oidc.Attempt, code string) (token string, claims *oidc.Claims, err error) {
	client, err := o.client(ctx)
	if err == nil {
		token, err = o.Verifier.Redeem(ctx, client, a, code)
	}
	if err != nil {
		return "", nil, err
	}
	parsed, err := oidc.Parse(token)
	if err == nil {
		claims, err = o.Verifier.Verify(ctx, client.Provider, parsed, clustertime.Now())
	}
	if err == nil {
		err = a.Check(claims)
	}
	return token, claims, err
}

// longest returns the seconds that a session of the role may last, or "" to leave that to STS.
func (o *OIDC) longest(ctx context.Context, arn string) string {
	var role iam.Role
	account, _, name, _ := iam.SplitARN(arn)
	row, err := o.Names.Lookup(ctx, store.NameRole, iam.RowName(account, name))
	if err != nil || iam.Decode(row, &role) != nil {
		return ""
	}
	return strconv.Itoa(int(role.MaxSession.Seconds()))
}

var notInSessionName = regexp.MustCompile(`[^\w+=,.@-]`)

// assumeRole returns a session of the first role that trusts the token, as long as that role allows.
func (c *Console) assumeRole(ctx context.Context, r *http.Request, token string, claims *oidc.Claims) (*iam.Identity, string, error) {
	name := notInSessionName.ReplaceAllString(append(claims.Email(), "id-"+claims.Subject)[0], "-")
	sts := backend.NewCaller(&c.adminAPI, &c.awsAPIs, r, c.cfg.Region, aws.Credentials{})
	for _, arn := range c.cfg.OIDC.Roles {
		var result struct {
			Credentials struct{ AccessKeyId, SessionToken string }
		}
		params := backend.Params{"RoleArn": arn, "RoleSessionName": name[:min(len(name), 64)], "WebIdentityToken": token}
		params["DurationSeconds"] = c.cfg.OIDC.longest(ctx, arn)
		err := sts.Query(ctx, backend.STS, "AssumeRoleWithWebIdentity", params, &result)
		if hasCode(err, "AccessDenied") {
			continue
		} else if err != nil {
			return nil, "", err
		}
		who, err := c.identify(ctx, result.Credentials.AccessKeyId, result.Credentials.SessionToken)
		return who, result.Credentials.SessionToken, err
	}
	return nil, "", &refusal{http.StatusForbidden, "None of the console’s roles trusts " + name + ". Ask an administrator to change a role’s trust policy."}
}
