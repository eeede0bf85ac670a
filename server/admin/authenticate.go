package admin

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/store"
)

// authenticator finds out who is calling.
type authenticator struct {
	token      string
	open       bool // clients on this host need no token
	nodes      localNodes
	users      *iam.Service
	signatures *sigv4.Authenticator
}

func newAuthenticator(cfg *Config, token string, open bool) *authenticator {
	signatures := sigv4.NewAuthenticator(cfg.IAM, cfg.Region, audit.Admin)
	signatures.Global = true
	return &authenticator{token: token, open: open, nodes: cfg.Nodes, users: cfg.IAM, signatures: signatures}
}

// scraper is whoever has the metrics token.
var scraper = &audit.Caller{Type: "Metrics", UserName: "metrics"}

// authenticate checks a request's credentials, and names the caller in call. The route's gate and its
// operation then apply the policies of a caller who signed.
func (a *authenticator) authenticate(r *http.Request, g gate, call *audit.Call) error {
	header := r.Header.Get("Authorization")
	token, bearer := strings.CutPrefix(header, "Bearer ")
	if !forwarded.Private(r) {
		return denied(errors.New("other hosts must use TLS"), "use https://, as in `cairn login https://HOST:PORT`; a proxy that ends TLS must be in trusted_proxies and send X-Forwarded-Proto")
	}
	switch {
	case bearer && equal(token, a.token):
		call.Caller = administrator
		return nil
	case bearer && a.isMetricsToken(token):
		call.Caller = scraper
		if g.opener != iam.ActionReadMetrics {
			return denied(errors.New("the metrics token opens only /metrics"), "use `cairn login`")
		}
		return nil
	case strings.HasPrefix(header, "AWS4-"):
		// The body comes first, or a client could hold it back until its key is revoked.
		claim := intake.Anonymous.Claim(recordingOf(r))
		defer claim.Release()
		body, err := peekBody(r, claim, maxBody+1)
		if err != nil {
			return err
		}
		if g.needsCurrentDecision() && !caller.IsDryRun(r.Context()) {
			if err := catchUp(r.Context(), a.users); err != nil {
				return err
			}
		}
		who, err := a.verifySignature(r, body)
		if err != nil {
			return err
		}
		call.Who = who
		if len(body) > maxBody {
			recordingOf(r).arriving = true
		}
		return nil
	}
	return denied(errors.New("no valid token"), "use `cairn login`, or send `Authorization: Bearer TOKEN` with the token from the file admin-token in the node's directory")
}

// catchUpTime bounds the wait for a copy of the credentials that lags.
const catchUpTime = 30 * time.Second

// catchUp waits until this node knows of every revocation so far.
func catchUp(ctx context.Context, users *iam.Service) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTime)
	defer cancel()
	err := users.CatchUp(ctx)
	if err == nil || store.Is(err, store.KindDenied) {
		return err
	}
	return &store.Error{
		Op: "confirm that your credentials are still valid", Kind: store.KindUnavailable, Err: err,
		Hint: "this call controls the whole cluster, so with an access key or in the console it needs a quorum; without one, run the command on a node, which uses the node's admin token",
	}
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// verifySignature returns who signed a request. The signature covers the body unless it says
// UNSIGNED-PAYLOAD, which a body over [maxBody] must.
func (a *authenticator) verifySignature(r *http.Request, body []byte) (*iam.Identity, error) {
	path, query := uri.Split(r.RequestURI)
	signed := &sigv4.Request{Method: r.Method, Path: path, Host: r.Host, Header: r.Header, ContentLength: r.ContentLength, Transfer: r.TransferEncoding}
	var err error
	signed.Query, err = uri.ParseQuery(query)
	if err != nil {
		return nil, store.Errorf(store.KindInvalid, "read request", "%w", err)
	}
	if r.Header.Get("X-Amz-Content-Sha256") != string(sigv4.Unsigned) {
		if len(body) > maxBody {
			return nil, bodyError(&http.MaxBytesError{Limit: maxBody})
		}
		sum := sha256.Sum256(body)
		signed.BodyHash = hex.EncodeToString(sum[:])
	}
	signer, err := a.signatures.Authenticate(r.Context(), signed, clustertime.Now())
	switch {
	case errors.As(err, new(*sigv4.Error)):
		return nil, denied(err, "check the access key and this host's clock, and run `cairn login` again")
	case err != nil:
		return nil, err
	case signer == nil || signer.Payload != sigv4.Unsigned && string(signer.Payload) != signed.BodyHash:
		return nil, denied(errors.New("the signature does not cover this request"), "")
	}
	return signer.Identity, nil
}
