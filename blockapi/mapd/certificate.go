package mapd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// Certificate keeps the client certificate of a mapped volume valid. One from the cluster
// exists only in memory.
type Certificate struct {
	dir      string // of the user's own certificate; empty: the cluster issues one
	profile  string
	Cluster  Cluster
	UseLogin bool // the access key is that of Cluster, not of the profile
	// Endpoints are tried in turn. An empty one is that of the AWS settings.
	Endpoints []string

	config atomic.Pointer[tls.Config]

	mu      sync.Mutex // held during a renewal
	address string     // of NBD at the node that issued the certificate
	tried   time.Time
	failed  error
	// tokenDir, if set, is the directory of a node whose admin token may get the certificate.
	// With keyFirst, an access key is tried before it.
	tokenDir string
	keyFirst bool
}

// renew gets a new certificate, but not more often than every few seconds.
func (c *Certificate) renew(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.tried) > 5*time.Second {
		c.failed = c.load(ctx)
		c.tried = time.Now()
	}
	return c.failed
}

// keepFresh renews the certificate at half of its life, and at least hourly to follow the CA.
func (c *Certificate) keepFresh(ctx context.Context, log *slog.Logger) {
	for wait := c.due(); retry.Sleep(ctx, wait) == nil; {
		if err := c.renew(ctx); err != nil {
			log.Warn("cannot renew the client certificate; retrying", "err", err)
			wait = min(c.due(), time.Minute)
		} else {
			wait = c.due()
		}
	}
}

func (c *Certificate) due() time.Duration {
	return min(max(time.Until(c.config.Load().Certificates[0].Leaf.NotAfter)/2, 10*time.Second), time.Hour)
}

func (c *Certificate) load(ctx context.Context) error {
	get := c.Issue
	if c.dir != "" {
		get = c.read
	}
	cert, key, authorities, err := get(ctx)
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return cmderr.Usagef("load the client certificate: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(authorities) {
		return cmderr.Usagef("ca-cert.pem contains no PEM certificate")
	}
	c.config.Store(&tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots, MinVersion: tls.VersionTLS12})
	return nil
}

func (c *Certificate) read(context.Context) (cert, key, authorities []byte, err error) {
	var files [3][]byte
	for i, name := range []string{"client-cert.pem", "client-key.pem", "ca-cert.pem"} {
		files[i], err = os.ReadFile(filepath.Join(c.dir, name))
		if err != nil {
			return nil, nil, nil, cmderr.Usagef("--certificates: %w", err)
		}
	}
	return files[0], files[1], files[2], nil
}

// issueWithKey asks one endpoint after the other. A rejection says more than a node that is down.
func (c *Certificate) issueWithKey(ctx context.Context, x *IssuedCertificate, public []byte) (err error) {
	if len(c.Endpoints) == 0 {
		return cmderr.Usagef("no node serves S3 to this host, and client certificates come from there; use --server or --certificates")
	}
	for i, endpoint := range c.Endpoints {
		failure := c.issueAt(ctx, endpoint, x, public)
		if failure == nil {
			c.address, c.Endpoints = x.NBD, slices.Concat(c.Endpoints[i:], c.Endpoints[:i])
			return nil
		}
		if err == nil || kindOf(err) == store.KindUnavailable {
			err = failure
		}
	}
	switch {
	case strings.Contains(err.Error(), "nbd_tls"):
		err = cmderr.Usagef("%w (%s)", err, remoteNBDHint)
	case strings.Contains(err.Error(), "ec2:CreateClientCertificate"):
		err = fmt.Errorf("%w (the policy CairnVolumeClientReadWriteAccess allows it)", err)
	}
	return err
}

func (c *Certificate) issueAt(ctx context.Context, endpoint string, x *IssuedCertificate, public []byte) (err error) {
	ctx, cancel := context.WithTimeout(ctx, mapCallTime)
	defer cancel()
	if endpoint != "" {
		endpoint, err = withScheme(ctx, endpoint)
		if err != nil {
			return err
		}
		if os.Getenv("AWS_ENDPOINT_URL") == "" { // for a profile that assumes a role
			_ = os.Setenv("AWS_ENDPOINT_URL", endpoint)
			defer os.Unsetenv("AWS_ENDPOINT_URL")
		}
	}
	k, err := c.accessKey(ctx)
	if errors.As(err, new(*url.Error)) { // a role was not assumed for want of a node
		return store.Errorf(store.KindUnavailable, "get credentials", "%w", err)
	}
	if err != nil {
		return err
	}
	request := CertificateRequest{
		Server: endpoint, Profile: c.profile, Life: nbdauth.MaxLife, credentials: credentials.NewStaticCredentialsProvider(k.ID, k.Secret, k.Token),
	}
	return request.Issue(ctx, x, public)
}

// withScheme completes an address with https, unless the server there speaks plain HTTP.
func withScheme(ctx context.Context, endpoint string) (string, error) {
	if strings.Contains(endpoint, "://") {
		return endpoint, nil
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+endpoint, nil)
	if err != nil {
		return "", cmderr.Usagef("the cluster's address: %w", err)
	}
	resp, err := http.DefaultClient.Do(r)
	if errors.Is(err, http.ErrSchemeMismatch) {
		return "http://" + endpoint, nil
	}
	if err == nil {
		resp.Body.Close()
	}
	return "https://" + endpoint, nil // the request itself reports any other error
}

// accessKey looks the credentials up anew, so that a mapping follows a new key in a context or a
// profile.
func (c *Certificate) accessKey(ctx context.Context) (_ sigv4.AccessKey, err error) {
	var source keysource.Source
	if c.UseLogin {
		source, err = c.Cluster.Key(ctx)
	} else {
		source, _, err = keysource.Search{Profile: c.profile}.Find(ctx)
	}
	if err != nil {
		return sigv4.AccessKey{}, err
	}
	return source.Retrieve(ctx)
}

// ClientTLS gets a certificate for the NBD server at host, as `cairn volume map` does.
func ClientTLS(ctx context.Context, cluster Cluster, host string) (*tls.Config, error) {
	api, err := cluster.Connect()
	if err != nil {
		return nil, err
	}
	endpoints, err := certificateEndpoints(ctx, api)
	if err != nil {
		return nil, err
	}
	cert := &Certificate{Cluster: cluster, UseLogin: true, Endpoints: endpoints}
	cert.AllowToken(ctx)
	if err := cert.renew(ctx); err != nil {
		return nil, err
	}
	secure := cert.config.Load()
	secure.ServerName = host
	return secure, nil
}
