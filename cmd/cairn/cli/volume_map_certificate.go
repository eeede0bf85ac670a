package cli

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

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// mapCertificate keeps the client certificate of a mapped volume valid. One from the cluster
// exists only in memory.
type mapCertificate struct {
	dir     string // of the user's own certificate; empty: the cluster issues one
	profile string
	admin   *global // if set, its context or directory may have the credentials
	// endpoints are tried in turn. An empty one is that of the AWS settings.
	endpoints []string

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
func (c *mapCertificate) renew(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.tried) > 5*time.Second {
		c.failed = c.load(ctx)
		c.tried = time.Now()
	}
	return c.failed
}

// keepFresh renews the certificate at half of its life, and at least hourly to follow the CA.
func (c *mapCertificate) keepFresh(ctx context.Context, log *slog.Logger) {
	for wait := c.due(); retry.Sleep(ctx, wait) == nil; {
		if err := c.renew(ctx); err != nil {
			log.Warn("cannot renew the client certificate; retrying", "err", err)
			wait = min(c.due(), time.Minute)
		} else {
			wait = c.due()
		}
	}
}

func (c *mapCertificate) due() time.Duration {
	return min(max(time.Until(c.config.Load().Certificates[0].Leaf.NotAfter)/2, 10*time.Second), time.Hour)
}

func (c *mapCertificate) load(ctx context.Context) error {
	get := c.issue
	if c.dir != "" {
		get = c.read
	}
	cert, key, authorities, err := get(ctx)
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return usagef("load the client certificate: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(authorities) {
		return usagef("ca-cert.pem contains no PEM certificate")
	}
	c.config.Store(&tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots, MinVersion: tls.VersionTLS12})
	return nil
}

func (c *mapCertificate) read(context.Context) (cert, key, authorities []byte, err error) {
	var files [3][]byte
	for i, name := range []string{"client-cert.pem", "client-key.pem", "ca-cert.pem"} {
		if files[i], err = os.ReadFile(filepath.Join(c.dir, name)); err != nil {
			return nil, nil, nil, usagef("--certificates: %w", err)
		}
	}
	return files[0], files[1], files[2], nil
}

// issueWithKey asks one endpoint after the other. A rejection says more than a node that is down.
func (c *mapCertificate) issueWithKey(ctx context.Context, x *issuedCertificate, public []byte) (err error) {
	if len(c.endpoints) == 0 {
		return usagef("no node serves S3 to this host, and client certificates come from there; use --server or --certificates")
	}
	for i, endpoint := range c.endpoints {
		failure := c.issueAt(ctx, endpoint, x, public)
		if failure == nil {
			c.address, c.endpoints = x.NBD, slices.Concat(c.endpoints[i:], c.endpoints[:i])
			return nil
		}
		if err == nil || exitCode(err) == exitUnavailable {
			err = failure
		}
	}
	switch {
	case strings.Contains(err.Error(), "nbd_tls"):
		err = usagef("%w (%s)", err, remoteNBDHint)
	case strings.Contains(err.Error(), "ec2:CreateClientCertificate"):
		err = fmt.Errorf("%w (the policy CairnVolumeClientReadWriteAccess allows it)", err)
	}
	return err
}

func (c *mapCertificate) issueAt(ctx context.Context, endpoint string, x *issuedCertificate, public []byte) (err error) {
	ctx, cancel := context.WithTimeout(ctx, mapCallTime)
	defer cancel()
	if endpoint != "" {
		if endpoint, err = withScheme(ctx, endpoint); err != nil {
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
	request := certificateOptions{
		server: endpoint, profile: c.profile, life: nbdauth.MaxLife, credentials: credentials.NewStaticCredentialsProvider(k.ID, k.Secret, k.Token),
	}
	return request.issue(ctx, x, public)
}

// withScheme completes an address with https, unless the server there speaks plain HTTP.
func withScheme(ctx context.Context, endpoint string) (string, error) {
	if strings.Contains(endpoint, "://") {
		return endpoint, nil
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+endpoint, nil)
	if err != nil {
		return "", usagef("the cluster's address: %w", err)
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
// profile. Those of a context come first, as for the admin API.
func (c *mapCertificate) accessKey(ctx context.Context) (sigv4.AccessKey, error) {
	flags, dir := mountFlags{profile: c.profile}, ""
	if c.admin != nil {
		saved, err := c.admin.savedLogin()
		switch {
		case err != nil:
			return sigv4.AccessKey{}, err
		case saved == nil:
			dir = c.admin.nodeDir()
		case saved.Profile == "":
			return sigv4.AccessKey{ID: saved.AccessKey, Secret: saved.Secret, Token: saved.SessionToken}, nil
		default:
			flags.profile = saved.Profile
		}
	}
	source, _, err := flags.accessKey(ctx, dir)
	if err != nil {
		return sigv4.AccessKey{}, err
	}
	return source.Retrieve(ctx)
}
