package mapd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/blockapi/failover"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/awsconfig"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/store"
)

const remoteNBDHint = "to map a volume on another host, set `nbd_tls: {auto: true}` on all nodes and restart them; " +
	"in a trusted network you can instead name a host in the setting nbd, and use --node"

// mapCallTime bounds a call to one node, so that another gets its turn.
const mapCallTime = 10 * time.Second

// openVolume finds the nodes, gets a certificate if they require one, and connects. The state of
// an earlier worker stands in for an admin API that is down. openVolume notes in it the endpoints,
// and whether it uses TLS.
func (o *Daemon) openVolume(ctx context.Context, state *Record, log *slog.Logger) (*failover.Volume, error) {
	cfg := failover.Config{Export: o.Name, Host: o.Host, ReadOnly: o.ReadOnly, Logger: log, Claim: state.Claim}
	for _, node := range o.Nodes {
		if _, _, err := net.SplitHostPort(node); err != nil {
			node = net.JoinHostPort(strings.Trim(node, "[]"), "10809")
		}
		cfg.Servers = append(cfg.Servers, node)
	}
	cfg.Named = slices.Clone(cfg.Servers)
	cert := &Certificate{dir: o.Certificates, profile: o.Profile, Cluster: o.Cluster, Endpoints: []string{o.Server}}
	secure := o.Server != "" || o.Profile != "" || o.Certificates != ""
	var listed *client.Volume
	if o.Server == "" && o.Profile == "" && len(o.Nodes) == 0 {
		api, v, err := o.findVolume(ctx, o.Name)
		switch {
		case err == nil:
			u, err := url.Parse(v.NBD)
			if err != nil || v.NBD == "" {
				return nil, NoNBD()
			}
			listed = v
			cfg.Servers = []string{u.Host}
			secure = u.Scheme == "nbds"
			if secure && o.Certificates == "" {
				state.Endpoints, err = certificateEndpoints(ctx, api)
				if err != nil {
					return nil, err
				}
			}
			cert.UseLogin = true
			cert.Endpoints = state.Endpoints
		case len(state.Nodes) > 0 && len(state.Endpoints) > 0:
			cert.UseLogin = true
			cert.Endpoints = state.Endpoints
			secure = true
		case kindOf(err) != store.KindNotFound && !o.OnlyAdmin && hasEndpoint(ctx):
			secure = true
		case len(state.Nodes) > 0 && kindOf(err) == store.KindUnavailable: // the other nodes may be up
		case o.OnlyAdmin:
			return nil, err
		default:
			return nil, fmt.Errorf("%w; without the admin API, use --server or set AWS_ENDPOINT_URL", err)
		}
		if len(cfg.Servers)+len(state.Nodes) > 0 { // the token's certificate comes without an address
			cert.AllowToken(ctx)
		}
	}
	known := state.Nodes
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
		cfg.Servers = append(cfg.Servers, known...)
		if len(cfg.Servers) == 0 {
			return nil, cmderr.Usagef("--certificates needs --node or access to the admin API")
		}
		v, err := failover.Open(ctx, cfg)
		switch {
		case !secure && errors.Is(err, nbd.ErrTLSRequired):
			secure, known = true, nil
			continue
		case err != nil && !secure && !failover.Rejected(err) && slices.ContainsFunc(cfg.Servers, failover.Loopback):
			return nil, fmt.Errorf("map %s: %w (without TLS, a node serves NBD only on its own host; %s)", o.Name, err, remoteNBDHint)
		case err != nil:
			return nil, fmt.Errorf("map %s: %w", o.Name, err)
		case listed != nil && !strings.Contains(o.Name, "@") && v.Status().Created.Sub(listed.Created).Abs() > time.Second:
			v.Close()
			return nil, cmderr.Usagef("map %s: %s belongs to another cluster than the admin API (%s)", o.Name, cfg.Servers[0], remoteNBDHint)
		}
		state.TLS = secure
		if secure {
			go cert.keepFresh(ctx, log)
		}
		return v, nil
	}
}

// findVolume asks the admin API for the volume in VOLUME[@SNAPSHOT].
func (o *Daemon) findVolume(ctx context.Context, name string) (*Admin, *client.Volume, error) {
	api, err := o.Cluster.Connect()
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, mapCallTime)
	defer cancel()
	name, _, _ = strings.Cut(name, "@")
	v, err := api.GetVolume(ctx, name)
	return api, v, err
}

// hasEndpoint reports whether the AWS settings name an endpoint.
func hasEndpoint(ctx context.Context) bool {
	cfg, err := awsconfig.Load(ctx, config.WithDefaultRegion(keysource.DefaultRegion))
	return err == nil && cfg.BaseEndpoint != nil
}

// certificateEndpoints returns where a cluster issues client certificates: the S3 endpoint that the
// user has named, that of the admin API's host, and then those of all nodes.
func certificateEndpoints(ctx context.Context, api *Admin) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, mapCallTime)
	defer cancel()
	zones, err := api.ListZones(ctx)
	if err != nil {
		return nil, err
	}
	admin, err := url.Parse(api.URL())
	if err != nil {
		return nil, err
	}
	near := []string{os.Getenv("AWS_ENDPOINT_URL"), api.S3}
	far := []string{}
	for _, z := range zones {
		for _, n := range z.Nodes {
			host, port, err := net.SplitHostPort(n.S3)
			if err != nil {
				continue // it does not serve S3
			}
			if host == "" || net.ParseIP(host).IsUnspecified() {
				near = append(near, net.JoinHostPort(admin.Hostname(), port))
				host, _, _ = net.SplitHostPort(n.Addr)
			}
			if address := net.JoinHostPort(host, port); !failover.Loopback(address) || api.Local {
				far = append(far, address)
			}
		}
	}
	var all []string
	for _, e := range append(near, far...) {
		if e != "" && !slices.Contains(all, e) {
			all = append(all, e)
		}
	}
	return all, nil
}

// NoNBD is the error for a volume that has no address.
func NoNBD() error {
	return &store.Error{Op: "find the NBD address", Kind: store.KindUnavailable, Hint: "this node does not serve NBD; start it with --nbd"}
}
