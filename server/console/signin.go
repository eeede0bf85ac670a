package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/server/console/session"
	"github.com/cairn-storage/cairn/server/console/ui"
	"github.com/cairn-storage/cairn/store"
)

const (
	sessionCookie = "session"
	sessionLife   = 12 * time.Hour
)

var (
	errNoSession = &refusal{http.StatusUnauthorized, "The session has ended. Sign in again in another tab, then retry."}
	errWrongKey  = &refusal{http.StatusForbidden, "The access key or its secret is wrong, or the key is no longer active."}
	errTooMany   = &refusal{http.StatusTooManyRequests, "Too many sign-ins from this address have failed. Wait a minute, then try again."}
)

// credentials are the content of a session's cookie. The secret stays in IAM.
type credentials struct {
	Key, Token string
	// Digest is that of the secret, so that a new key with the same ID does not continue the session.
	Digest []byte
	// Epoch keeps the session from returning when its key is reactivated.
	Epoch iam.KeyEpoch `json:",omitzero"`
}

func digest(secret string) []byte {
	sum := sha256.Sum256([]byte(secret))
	return sum[:]
}

// identify returns whose a key is, or errWrongKey.
func (c *Console) identify(ctx context.Context, key, token string) (who *iam.Identity, err error) {
	if token == "" {
		who, err = c.cfg.IAM.Authenticate(ctx, key)
	} else {
		who, err = c.cfg.IAM.AuthenticateSession(ctx, key, token, clustertime.Now())
	}
	switch store.KindOf(err) {
	case store.KindNotFound, store.KindDenied, store.KindInvalid:
		return nil, errWrongKey
	}
	return who, err
}

// resumed is a valid session.
type resumed struct {
	who   *iam.Identity
	keys  aws.Credentials
	login iam.Login
}

// resume returns a request's session, with the policies that are in force now.
func (c *Console) resume(r *http.Request) (*resumed, error) {
	var s credentials
	id, expires, ok := c.cookies.Open(r, sessionCookie, &s, clustertime.Now())
	if !ok {
		return nil, errNoSession
	}
	who, err := c.identify(r.Context(), s.Key, s.Token)
	var epoch iam.KeyEpoch
	if err == nil {
		epoch, err = c.cfg.IAM.EpochOf(r.Context(), who)
	}
	if errors.Is(err, errWrongKey) || store.Is(err, store.KindNotFound) {
		return nil, errNoSession
	} else if err != nil {
		return nil, err
	}
	if subtle.ConstantTimeCompare(digest(who.Secret), s.Digest) != 1 || !epoch.Continues(s.Epoch) {
		return nil, errNoSession
	}
	login := iam.Login{ID: id, Expires: expires}
	ended, err := c.cfg.IAM.SignedOut(r.Context(), who, login)
	if err != nil {
		return nil, err
	}
	if ended {
		return nil, errNoSession
	}
	return &resumed{who, aws.Credentials{AccessKeyID: s.Key, SecretAccessKey: who.Secret, SessionToken: s.Token}, login}, nil
}

func (c *Console) askToSignIn(w http.ResponseWriter, r *http.Request, err error) {
	switch status, message := describe(err); {
	case fromScript(r):
		writeJSON(w, status, map[string]string{"problem": message})
	case !errors.Is(err, errNoSession):
		render(w, r, http.StatusServiceUnavailable, ui.Alone("Not available now", ui.Alert("This node cannot check the session now. Try another node.")))
	default:
		http.Redirect(w, r, href("/login", "next", when(r.URL.Path != "/", r.URL.RequestURI())), http.StatusSeeOther)
	}
}

// nextOf returns the page to open after signing in. It is always one of this console.
func nextOf(r *http.Request) string {
	next := r.URL.Query().Get("next")
	if !strings.HasPrefix(next, "/") || strings.HasPrefix(next, "//") || strings.ContainsFunc(next, func(c rune) bool { return c <= ' ' || c == '\\' }) {
		return "/"
	}
	return next
}

func (c *Console) showSignIn(w http.ResponseWriter, r *http.Request) { c.signInPage(w, r, nil) }

func (c *Console) signInPage(w http.ResponseWriter, r *http.Request, err error) {
	status := http.StatusOK
	problem := any(nil)
	next := when(nextOf(r) != "/", nextOf(r))
	if err != nil {
		status, problem = describe(err)
	}
	if status == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", fmt.Sprint(session.Interval.Seconds()))
	}
	provider := when(c.cfg.OIDC != nil, href("/login/oidc", "next", next))
	render(w, r, status, ui.Alone("Sign in", ui.SignIn(href("/login", "next", next), provider, r.PostForm.Get("key"), problem)))
}

// signIn runs one attempt within the rate limit, records it, and starts the session. attempt may
// return an identity with an error, for the audit.
func (c *Console) signIn(w http.ResponseWriter, r *http.Request, next string, attempt func(context.Context) (who *iam.Identity, token string, err error)) {
	now := clustertime.Now()
	succeeded, ok := c.signIns.Begin(r.RemoteAddr, now)
	if !ok {
		c.signInPage(w, r, errTooMany)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), actionTime)
	defer cancel()
	who, token, err := attempt(ctx)
	var epoch iam.KeyEpoch
	if err == nil {
		epoch, err = c.cfg.IAM.EpochOf(ctx, who)
	}
	if err == nil {
		err = c.cookies.Set(w, r, sessionCookie, credentials{who.AccessKey, token, digest(who.Secret), epoch}, now.Add(sessionLife))
	}
	if recorder := c.audit.Load(); recorder != nil {
		call := &audit.Call{Service: "signin", Name: "ConsoleLogin", Who: who}
		call.Additional = map[string]string{"MFAUsed": cmp.Or(when(who != nil && who.Session != nil && !who.Session.MFA.IsZero(), "Yes"), "No")}
		if call.Over(r); err != nil {
			_, call.ErrorMessage = describe(err)
			call.ErrorCode = "AccessDenied"
		}
		(*recorder).Record(ctx, call)
	}
	if err != nil {
		c.signInPage(w, r, err)
		return
	}
	succeeded()
	http.Redirect(w, r, next, http.StatusSeeOther)
}

func (c *Console) signInWithKey(w http.ResponseWriter, r *http.Request) {
	if err := readForm(w, r, intake.Anonymous); err != nil {
		c.signInPage(w, r, err)
		return
	}
	key := strings.TrimSpace(r.PostForm.Get("key"))
	secret := r.PostForm.Get("secret")
	token := strings.TrimSpace(r.PostForm.Get("token"))
	c.signIn(w, r, nextOf(r), func(ctx context.Context) (*iam.Identity, string, error) {
		who, err := c.identify(ctx, key, token)
		if err != nil {
			return nil, "", err
		}
		err = c.cfg.IAM.Attempt(ctx, who, func() error {
			// A pasted secret often has a space around it, and an imported one may have its own.
			want := digest(who.Secret)
			if subtle.ConstantTimeCompare(want, digest(secret))|subtle.ConstantTimeCompare(want, digest(strings.TrimSpace(secret))) != 1 {
				return errWrongKey
			}
			return nil
		})
		if store.Is(err, store.KindUnavailable) {
			err = errTooMany
		}
		if err != nil {
			return who, "", err
		}
		c.cfg.IAM.NoteUse(who, "signin", c.cfg.Region, clustertime.Now())
		if code := strings.Join(strings.Fields(r.PostForm.Get("mfa")), ""); code != "" {
			return c.withMFA(ctx, who, code)
		}
		return who, token, nil
	})
}

// signInLink stands for an access key, once.
type signInLink struct{ token, key string }

// Link returns the path and query of a URL that signs in with an access key. It works once, in this
// process, and replaces any earlier link.
func (c *Console) Link(accessKey string) string {
	l := &signInLink{rand.Text(), accessKey}
	c.link.Store(l)
	return "/login/link?token=" + l.token
}

func (c *Console) signInWithLink(w http.ResponseWriter, r *http.Request) {
	if _, err := c.resume(r); err == nil && c.link.Load() == nil { // it was used in this browser
		http.Redirect(w, r, "/", http.StatusSeeOther)
		return
	}
	c.signIn(w, r, "/", func(ctx context.Context) (*iam.Identity, string, error) {
		l := cmp.Or(c.link.Load(), &signInLink{})
		if subtle.ConstantTimeCompare([]byte(l.token), []byte(r.URL.Query().Get("token"))) != 1 || !c.link.CompareAndSwap(l, nil) {
			return nil, "", &refusal{http.StatusForbidden, "This link was used already, or is from an earlier start. Sign in with an access key."}
		}
		who, err := c.identify(ctx, l.key, "")
		return who, "", err
	})
}
