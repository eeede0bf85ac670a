package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/cairn-storage/cairn/blockapi/failover"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/awsconfig"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const remoteNBDHint = "to map a volume on another host, set `nbd_tls: {auto: true}` on all nodes and restart them; " +
	"in a trusted network you can instead name a host in the setting nbd, and use --node"

// openVolume finds the nodes, gets a certificate if they require one, and connects.
func (g *global) openVolume(ctx context.Context, o *mapOptions, known []string, log *slog.Logger) (*failover.Volume, error) {
	cfg := failover.Config{Export: o.name, Host: o.host, ReadOnly: o.readOnly, Logger: log}
	for _, node := range o.nodes {
		if _, _, err := net.SplitHostPort(node); err != nil {
			node = net.JoinHostPort(strings.Trim(node, "[]"), "10809")
		}
		cfg.Servers = append(cfg.Servers, node)
	}
	cert := &mapCertificate{dir: o.certificates, request: certificateOptions{server: o.server, profile: o.profile, life: nbdauth.MaxLife}}
	secure := o.server != "" || o.profile != "" || o.certificates != ""
	var listed *client.Volume
	if o.server == "" && o.profile == "" && len(o.nodes) == 0 {
		api, v, err := g.findVolume(ctx, o.name)
		switch {
		case err == nil:
			u, err := url.Parse(v.NBD)
			if err != nil || v.NBD == "" {
				return nil, noNBD()
			}
			listed, cfg.Servers, secure = v, []string{u.Host}, u.Scheme == "nbds"
			cert.clusterDir, cert.request.server = api.dir, api.s3
		case exitCode(err) != exitNotFound && hasEndpoint(ctx):
			secure = true
		case len(known) > 0 && exitCode(err) == exitUnavailable: // resuming, and the other nodes may be up
		default:
			return nil, fmt.Errorf("%w; without the admin API, use --server or set AWS_ENDPOINT_URL", err)
		}
	}
	for {
		if secure {
			if err := cert.renew(ctx); err != nil {
				return nil, err
			}
			cfg.TLS, cfg.Renew = cert.config.Load, cert.renew
			if len(cfg.Servers) == 0 && cert.address != "" {
				cfg.Servers = []string{cert.address}
			}
		}
		if cfg.Servers = append(cfg.Servers, known...); len(cfg.Servers) == 0 {
			return nil, usagef("--certificates needs --node or access to the admin API")
		}
		v, err := failover.Open(ctx, cfg)
		switch {
		case !secure && errors.Is(err, nbd.ErrTLSRequired):
			secure, known = true, nil
			continue
		case err != nil && !secure && !failover.Rejected(err) && slices.ContainsFunc(cfg.Servers, failover.Loopback):
			return nil, fmt.Errorf("map %s: %w (without TLS, a node serves NBD only on its own host; %s)", o.name, err, remoteNBDHint)
		case err != nil:
			return nil, fmt.Errorf("map %s: %w", o.name, err)
		case listed != nil && !strings.Contains(o.name, "@") && v.Status().Created.Sub(listed.Created).Abs() > time.Second:
			v.Close()
			return nil, usagef("map %s: %s belongs to another cluster than the admin API (%s)", o.name, cfg.Servers[0], remoteNBDHint)
		}
		if secure {
			go cert.keepFresh(ctx, log)
		}
		return v, nil
	}
}

// findVolume asks the admin API for the volume in VOLUME[@SNAPSHOT].
func (g *global) findVolume(ctx context.Context, name string) (*cluster, *client.Volume, error) {
	api, err := g.client()
	if err != nil {
		if at := os.Getenv("CAIRN_ADMIN"); g.admin == "" && filepath.IsAbs(at) && exitCode(err) == exitUsage {
			err = store.Errorf(store.KindUnavailable, "find the cluster", "no server is running in %s", at)
		}
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, signInTime)
	defer cancel()
	name, _, _ = strings.Cut(name, "@")
	v, err := api.GetVolume(ctx, name)
	return api, v, err
}

// hasEndpoint reports whether the AWS settings name an endpoint.
func hasEndpoint(ctx context.Context) bool {
	cfg, err := awsconfig.Load(ctx, config.WithDefaultRegion(devRegion))
	return err == nil && cfg.BaseEndpoint != nil
}

// mapCertificate keeps the client certificate of a mapped volume valid. One from the cluster
// exists only in memory.
type mapCertificate struct {
	dir        string // of the user's own certificate; empty: the cluster issues one
	request    certificateOptions
	clusterDir string // may have the root account's credentials

	config atomic.Pointer[tls.Config]

	mu      sync.Mutex // held during a renewal
	address string     // of NBD at the node that issued the certificate
	tried   time.Time
	failed  error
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

func (c *mapCertificate) issue(ctx context.Context) (cert, key, authorities []byte, err error) {
	if s := c.request.server; s != "" && os.Getenv("AWS_ENDPOINT_URL") == "" { // for a profile that assumes a role
		if !strings.Contains(s, "://") {
			s = "http://" + s
		}
		_ = os.Setenv("AWS_ENDPOINT_URL", s)
	}
	source, _, err := (&mountFlags{profile: c.request.profile}).accessKey(ctx, c.clusterDir)
	if err != nil {
		return nil, nil, nil, err
	}
	k, err := source.Retrieve(ctx)
	if err != nil {
		return nil, nil, nil, err
	}
	c.request.credentials = credentials.NewStaticCredentialsProvider(k.ID, k.Secret, k.Token)
	public, private, err := clientKey("")
	if err != nil {
		return nil, nil, nil, err
	}
	var x issuedCertificate
	if err := c.request.issue(ctx, &x, public); err != nil {
		if strings.Contains(err.Error(), "nbd_tls") {
			err = usagef("%w (%s)", err, remoteNBDHint)
		}
		return nil, nil, nil, err
	}
	c.address = x.NBD
	return []byte(x.Certificate), []byte(private), []byte(x.Authorities), nil
}
