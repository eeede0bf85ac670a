package admin

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/store"
)

// credentialHandler serves join tokens, the metrics token and the CA.
type credentialHandler struct {
	nodes localNodes
	files fileService
	dev   bool
}

const (
	metricsTokenPrefix = "cairn-metrics-"
	// metricsTokenName is the registry's entry whose generation counts the token's rotations.
	metricsTokenName = "generation"
)

// metricsTokenOf derives the token from the node's own copy of the cluster map, so that scrapes go
// on without a quorum.
func metricsTokenOf(n *node.Node) string {
	entry, _ := n.Root().View().Name(store.NameMetricsToken, metricsTokenName)
	key := n.SigningKey()
	mac := hmac.New(sha256.New, key[:])
	fmt.Fprintf(mac, "cairn metrics token\n%d", entry.Gen)
	return metricsTokenPrefix + hex.EncodeToString(mac.Sum(nil))
}

func (a *authenticator) isMetricsToken(token string) bool {
	n, err := a.nodes.first()
	return err == nil && len(n.Root().View().Cluster().ClusterId) > 0 && equal(token, metricsTokenOf(n))
}

func (h credentialHandler) metricsToken(r *http.Request) (any, error) {
	var body struct {
		Rotate bool `json:"rotate"`
	}
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	n, err := h.nodes.firstSynced(r.Context())
	if err == nil && body.Rotate {
		err = n.Root().PutName(r.Context(), store.NameMetricsToken, metricsTokenName, nil)
	}
	if err != nil {
		return nil, err
	}
	return client.MetricsToken{Token: metricsTokenOf(n)}, nil
}

// inviteBody is the request of /v1/token.
type inviteBody struct {
	Seconds   int64 `json:"valid_s"`
	SingleUse bool  `json:"single_use,omitempty"`
}

// maxInvite bounds how long an invitation lives.
const maxInvite = 30 * 24 * time.Hour

func (h credentialHandler) invite(r *http.Request) (any, error) {
	body := inviteBody{Seconds: int64((24 * time.Hour).Seconds())}
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	life := time.Duration(body.Seconds) * time.Second
	if body.Seconds < 1 || body.Seconds > int64(maxInvite.Seconds()) {
		return nil, &store.Error{Op: "create join token", Kind: store.KindInvalid, Hint: "a join token can be valid for 1 second to 30 days"}
	}
	if h.dev {
		return nil, &store.Error{Op: "create join token", Kind: store.KindInvalid, Hint: "`cairn dev` runs all its nodes in one process; other nodes cannot join it"}
	}
	n, err := h.nodes.first()
	if err != nil {
		return nil, err
	}
	create := n.Token
	if body.SingleUse {
		create = n.SingleUseToken
	}
	token, err := create(life)
	return client.JoinToken{Token: token, Expires: clustertime.Now().Add(life).UTC()}, err
}

// revokeTokens takes the token from a header, because bodies are recorded in the audit history.
func (h credentialHandler) revokeTokens(r *http.Request, n *node.Node) (any, error) {
	if r.URL.Query().Get("all") == "true" {
		return OK{true}, n.RevokeAllTokens(r.Context())
	}
	return OK{true}, n.RevokeToken(r.Context(), r.Header.Get(client.JoinTokenHeader))
}

func (h credentialHandler) showCA(*http.Request) (any, error) {
	n, err := h.nodes.first()
	if err != nil {
		return nil, err
	}
	view := n.Root().View()
	cluster, certs := view.Cluster(), n.CA()
	if len(cluster.CaCert) > 0 {
		certs = append(cluster.CaCert[:len(cluster.CaCert):len(cluster.CaCert)], cluster.FormerCaCert...)
	}
	ca := client.CA{PEM: string(certs), Waiting: root.AwaitingCA(cluster, view.Nodes())}
	ca.Rotating = len(cluster.FormerCaCert) > 0 || len(ca.Waiting) > 0
	fingerprint, err := pki.Fingerprint(certs)
	if err != nil {
		return nil, err
	}
	ca.Fingerprint = hex.EncodeToString(fingerprint)
	_, ca.Expires, err = pki.Dates(certs)
	return ca, err
}

func (h credentialHandler) rotateCA(r *http.Request) (any, error) {
	const op = "rotate the CA"
	if h.dev {
		return nil, &store.Error{Op: op, Kind: store.KindInvalid, Hint: "the CA of `cairn dev` cannot be rotated"}
	}
	n, err := h.nodes.first()
	if err != nil {
		return nil, err
	}
	if err := n.RotateCA(r.Context()); err != nil {
		return nil, err
	}
	return h.showCA(r)
}

var descCertificate = prometheus.NewDesc("cairn_certificate_expiry_timestamp_seconds", "When a certificate of a node expires.", []string{"node", "certificate"}, nil)

func emitCertificates(f *health.Facts, gauge emit) {
	for _, c := range f.Certificates() {
		gauge(descCertificate, float64(c.Expires.Unix()), c.Node, c.Name)
	}
}
