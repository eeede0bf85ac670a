package admin

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/store"
)

// The IAM actions of the API.
const (
	actionMetrics    = "cairn:ReadMetrics"
	actionRead       = "cairn:Read"
	actionAdminister = "cairn:Administer"

	actionCertificate = "ec2:CreateClientCertificate"
)

var (
	// questions are the routes besides GET that change nothing.
	questions = []string{
		"POST /v1/plan", "POST /v1/plan/reencode", "POST /v1/plan/outage", "POST /v1/iam/explain", "POST /v1/buckets/{bucket}/lifecycle/preview",
	}
	// revealing are the GET routes that can return users' data, logs or settings, and the prefixes of such routes.
	revealing = []string{"GET /v1/snapshots/{id}/chunks/", "GET /v1/nodes/{name}/diagnostics", "GET /v1/trace", "GET /debug/"}
)

// actionOf returns the action that a route needs. An unknown route has the pattern "/".
func actionOf(pattern string) string {
	switch {
	case pattern == "GET /metrics":
		return actionMetrics
	case slices.ContainsFunc(revealing, func(prefix string) bool { return strings.HasPrefix(pattern, prefix) }):
		return actionAdminister
	case strings.HasPrefix(pattern, "GET "), pattern == "/", slices.Contains(questions, pattern):
		return actionRead
	}
	return actionAdminister
}

// scraper is whoever has the metrics token.
var scraper = &audit.Caller{Type: "Metrics", UserName: "metrics"}

// authenticate checks a request's credentials against its route, and names the caller in call.
func (s *Server) authenticate(r *http.Request, pattern string, call *audit.Call) error {
	header := r.Header.Get("Authorization")
	token, bearer := strings.CutPrefix(header, "Bearer ")
	ownToken := bearer && equal(token, s.token)
	if !forwarded.Private(r) {
		if !s.cfg.AllowHTTP || !ownToken {
			return denied(errors.New("other hosts must use TLS"), "use https://, as in `cairn login https://HOST:PORT`; a proxy that ends TLS must be in trusted_proxies and send X-Forwarded-Proto; with the setting admin_http: allow, the node's token also works without TLS")
		}
		s.notePlain(r)
	}
	switch {
	case ownToken:
		call.Caller = administrator
		return nil
	case bearer && s.isMetricsToken(token):
		if call.Caller = scraper; actionOf(pattern) != actionMetrics {
			return denied(errors.New("the metrics token opens only /metrics"), "use `cairn login`")
		}
		return nil
	case strings.HasPrefix(header, "AWS4-"):
		who, err := s.verifySignature(r)
		if err != nil {
			return err
		}
		call.Who = who
		if err = s.authorize(who, r, actionOf(pattern)); err != nil && s.narrowlyAllowed(who, r, pattern) {
			r.Context().Value(recordingKey{}).(*recording).scope = who.CanonicalID
			return nil
		}
		return err
	}
	return denied(errors.New("no valid token"), "use `cairn login`, or send `Authorization: Bearer TOKEN` with the token from the file admin-token in the node's directory")
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// verifySignature returns who signed a request. The signature covers the body unless it says
// UNSIGNED-PAYLOAD, which a body over [maxBody] must.
func (s *Server) verifySignature(r *http.Request) (*iam.Identity, error) {
	path, query := uri.Split(r.RequestURI)
	signed := &sigv4.Request{Method: r.Method, Path: path, Host: r.Host, Header: r.Header, ContentLength: r.ContentLength, Transfer: r.TransferEncoding}
	var err error
	if signed.Query, err = uri.ParseQuery(query); err != nil {
		return nil, store.Errorf(store.KindInvalid, "read request", "%w", err)
	}
	if r.Header.Get("X-Amz-Content-Sha256") != string(sigv4.Unsigned) {
		body, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxBody))
		if err != nil {
			return nil, store.Errorf(store.KindInvalid, "read request", "%w", err)
		}
		sum := sha256.Sum256(body)
		signed.BodyHash, r.Body = hex.EncodeToString(sum[:]), io.NopCloser(bytes.NewReader(body))
	}
	caller, err := s.signatures.Authenticate(r.Context(), signed, clustertime.Now())
	switch {
	case errors.As(err, new(*sigv4.Error)):
		return nil, denied(err, "check the access key and this host's clock, and run `cairn login` again")
	case err != nil:
		return nil, err
	case caller == nil || caller.Payload != sigv4.Unsigned && string(caller.Payload) != signed.BodyHash:
		return nil, denied(errors.New("the signature does not cover this request"), "")
	}
	return caller.Identity, nil
}

// authorize admits only the root account: the others are tenants, and write their own policies.
func (s *Server) authorize(who *iam.Identity, r *http.Request, action string) error {
	if who.DisplayName != iam.RootAccount {
		return denied(errors.New(who.ARN()+" is not in the root account"), "only users and roles of the root account can use the admin API")
	}
	q := &iam.Request{Action: action, Resource: "*", Origin: iam.OriginOf(r, s.cfg.Region, clustertime.Now())}
	v := who.Decide(q)
	if v.Allowed() && action == actionAdminister {
		// An administrator can make root keys, so whatever forbids making keys forbids this too.
		keys := &iam.Request{Action: "iam:CreateAccessKey", Resource: "*", Origin: q.Origin}
		if barred := who.Decide(keys); barred.Decision == policy.Deny || barred.By == iam.LayerCredentials {
			q, v = keys, barred
		}
	}
	if !v.Allowed() {
		return denied(errors.New(who.Sentence(q, v)), "see the policies CairnReadOnlyAccess and CairnAdministratorAccess")
	}
	return nil
}

// plainUse is a request from another host without TLS.
type plainUse struct {
	from string
	at   time.Time
}

func (s *Server) notePlain(r *http.Request) {
	from, _, _ := net.SplitHostPort(r.RemoteAddr)
	s.lastPlain.Store(&plainUse{from, time.Now()})
	s.plainLog.Do(func() {
		s.cfg.Logger.Warn("the admin token crossed the network in plain HTTP", "from", from, "next", "change that client to https, then set admin_http: deny")
	})
}

// PlainClient returns the last other host that used the API without TLS within a day, or "".
func (s *Server) PlainClient() string {
	if use := s.lastPlain.Load(); use != nil && time.Since(use.at) < 24*time.Hour {
		return use.from
	}
	return ""
}
