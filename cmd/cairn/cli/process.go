package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/internal/bootid"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/internal/obs"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/server/gateway"
)

// process is one node in its own process.
type process struct {
	g       *global
	cfg     *config.Config
	log     *slog.Logger
	founded bool // just now: there is no one else yet
	fatal   chan error

	testClock string // see testClockFlag

	node    *node.Node
	fabric  *fabric.GRPC
	stops   []func() error // in the order of starting
	running sync.WaitGroup
	service *services
}

// inviteLife is how long the invitation lives that a new cluster prints.
const inviteLife = 24 * time.Hour

// run starts everything, waits for the end, and stops in the opposite order.
func (p *process) run(ctx context.Context) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		err = errors.Join(err, p.stop())
		p.running.Wait()
	}()
	if err := p.startNode(ctx); err != nil {
		return err
	}
	if err := p.announce(); err != nil {
		return err
	}
	select {
	case <-p.node.Ready():
	case err := <-p.fatal:
		return err
	case <-ctx.Done():
		return nil
	}
	if err := p.startServices(ctx); err != nil {
		return err
	}
	select {
	case err := <-p.fatal:
		return fmt.Errorf("node %s cannot go on: %w", p.cfg.Name, err)
	case <-ctx.Done():
		p.log.Info("stopping")
		p.node.Resign()
		return nil
	}
}

func (p *process) stop() error {
	var errs []error
	for i := len(p.stops) - 1; i >= 0; i-- {
		errs = append(errs, p.stops[i]())
	}
	return errors.Join(errs...)
}

func (p *process) onStop(f func() error) { p.stops = append(p.stops, f) }

// startNode connects the node, starts it, and serves the admin API, which must
// answer also while there is no quorum.
func (p *process) startNode(ctx context.Context) error {
	id, err := node.LoadIdentity(p.cfg.Dir)
	if err != nil {
		return err
	}
	tracing, err := obs.StartTracing(ctx, p.cfg.OTLP, p.cfg.Name, node.Version)
	if err != nil {
		return err
	}
	p.onStop(tracing)
	creds, err := pki.NewCredentials([]byte(id.CACert), []byte(id.Cert), []byte(id.Key), time.Now)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", p.cfg.Listen)
	if err != nil {
		return fmt.Errorf("listen for other nodes: %w", err)
	}
	p.fabric = fabric.NewGRPC(id.Node, creds.TLS())
	p.node, err = node.Open(p.cfg, node.Options{
		Fabric: p.fabric, Logger: p.log, Machines: machines(), OnFatal: p.giveUp,
		Credentials: creds, Clock: p.clock(ctx),
	})
	if err != nil {
		p.fabric.Close()
		return errors.Join(err, l.Close())
	}
	p.onStop(func() error { p.fabric.Close(); return nil })
	p.onStop(p.node.Close)
	p.onStop(func() error { p.node.Resign(); return nil }) // it may have been elected while it drained
	if p.testClock == "" {                                 // a test clock is days ahead of the clients that sign requests
		restore := clustertime.Use(p.node.Now)
		p.onStop(func() error { restore(); return nil })
	}
	if _, err := bootid.Read(); err != nil {
		p.log.Warn("the boot id cannot be read: each restart counts as a power loss, which can leave volumes impaired", "err", err, "next", bootid.Advice)
	}
	p.running.Go(func() {
		if err := p.fabric.Serve(l); err != nil {
			p.giveUp(fmt.Errorf("serve other nodes: %w", err))
		}
	})
	guard, err := egress.New(p.cfg.EgressAllow)
	if err != nil {
		return err
	}
	root, err := rootKeysOf(p.cfg.Encryption)
	if err != nil {
		return err
	}
	p.service = newServices(p.cfg.Dir, p.node.Root(), p.node.ClusterKey(), guard, root...)
	p.onStop(p.service.Close)
	if p.cfg.Admin == "" {
		return nil
	}
	return p.service.startAdmin(admin.Config{
		Addr: p.cfg.Admin, Day: p.cfg.LifecycleDay, Logger: p.log, Nodes: func() []*node.Node { return []*node.Node{p.node} },
	})
}

// giveUp ends the process; the first reason counts.
func (p *process) giveUp(err error) {
	select {
	case p.fatal <- err:
	default:
	}
}

// announce tells where the node is, and, the first time, how others join.
func (p *process) announce() error {
	e := serverEvent{Event: "serving", Node: p.cfg.Name, Listen: p.cfg.Listen}
	if p.service.admin != nil {
		e.Admin = p.service.admin.URL()
	}
	if err := p.say(e, "node %s serves other nodes at %s\n", p.cfg.Name, p.cfg.Listen); err != nil || !p.founded {
		return err
	}
	token, err := p.node.Token(inviteLife)
	if err != nil {
		return err
	}
	expires := time.Now().Add(inviteLife).UTC()
	return p.say(serverEvent{Event: "invitation", Node: p.cfg.Name, Token: token, Expires: &expires},
		"the cluster waits for %d nodes in all; on each other one run, within 24 hours:\n\n  cairn join %s --config node.yaml\n\n", p.cfg.Expect, token)
}

// startServices opens the gateways. The founder keeps the root user's keys.
func (p *process) startServices(ctx context.Context) error {
	ready := serverEvent{Event: "ready", Node: p.cfg.Name}
	id, err := node.LoadIdentity(p.cfg.Dir)
	if err != nil {
		return err
	}
	if id.Founder {
		if _, _, err := p.service.rootKeys(ctx); err != nil {
			return fmt.Errorf("keys of the root user: %w", err)
		}
		ready.Credentials = p.credentialsFile()
	}
	if err := p.service.startAudit(cloudtrail.Config{Store: p.node.Store(), Region: p.cfg.Region, Logger: p.log, Requests: p.log}); err != nil {
		return err
	}
	p.node.AuditTo(ctx, p.service.auditRejection)
	if err := p.startVolumes(ctx); err != nil {
		return err
	}
	ready.NBD = p.service.volumes.Addr()
	if err := p.startFiles(); err != nil {
		return err
	}
	ready.Files = p.service.files.Addr()
	if err := p.service.startMonitor(gateway.MonitorConfig{Store: p.node.Store(), Region: p.cfg.Region, Logger: p.log, Requests: p.log}); err != nil {
		return err
	}
	if p.cfg.S3 != "" {
		cert, err := p.certificate(ctx, p.cfg.S3TLS)
		if err != nil {
			return err
		}
		err = p.service.startS3(gateway.Config{
			Plain: p.cfg.Encryption.Plain(),
			Addr:  p.cfg.S3, Cert: cert, Store: p.node.Store(), Region: p.cfg.Region, Domains: p.cfg.Domains, Day: p.cfg.LifecycleDay, Logger: p.log,
			RestoreTime: p.cfg.RestoreTime,
			Classic:     p.cfg.NewBuckets == "classic",
		})
		if err != nil {
			return err
		}
		ready.S3 = p.service.gateway.URL()
	}
	text := "node %s is ready"
	args := []any{p.cfg.Name}
	if ready.S3 != "" {
		text, args = text+"; S3 at %s", append(args, ready.S3)
	}
	if ready.NBD != "" {
		text, args = text+"; volumes at %s", append(args, ready.NBD)
	}
	if ready.Files != "" {
		text, args = text+"; filesystems at %s", append(args, ready.Files)
	}
	if ready.Credentials != "" {
		text, args = text+"; the root user's keys are in %s", append(args, ready.Credentials)
	}
	return p.say(ready, text+"\n", args...)
}

func (p *process) startVolumes(ctx context.Context) error {
	name, _, err := net.SplitHostPort(p.cfg.Advertise)
	if err != nil {
		return err
	}
	cert, err := p.certificate(ctx, config.TLS{Cert: p.cfg.NBDTLS.Cert, Key: p.cfg.NBDTLS.Key})
	if err != nil {
		return err
	}
	var tls *gateway.ClientTLS
	if p.cfg.NBDTLS != (config.ClientTLS{}) {
		if tls, err = gateway.LoadClientTLS(cert, p.cfg.NBDTLS.Clients); err != nil {
			return err
		}
	}
	return p.service.startVolumes(gateway.VolumesConfig{
		Addr: p.cfg.NBD, Host: name, TLS: tls, Store: p.node.Store(), Journals: p.node.Journals(), Peers: p.node.Peers(), Region: p.cfg.Region,
		Zones: func() []string { return zonesOf(p.node) }, Logger: p.log, Requests: p.log,
	})
}

func (p *process) startFiles() error {
	name, _, err := net.SplitHostPort(p.cfg.Advertise)
	if err != nil {
		return err
	}
	return p.service.startFiles(gateway.FilesConfig{
		Addr: p.cfg.Files, Host: name, Store: p.node.Store(), Peers: p.node.Peers(), Region: p.cfg.Region, Logger: p.log, Requests: p.log,
		Zone: p.cfg.Zone, Day: p.cfg.LifecycleDay,
	}, p.node)
}

// certificate loads a certificate, if one is named, and reads it again at each SIGHUP.
func (p *process) certificate(ctx context.Context, files config.TLS) (*gateway.Certificate, error) {
	if files.Cert == "" {
		return nil, nil
	}
	cert, err := gateway.LoadCertificate(files.Cert, files.Key)
	if err != nil {
		return nil, err
	}
	hup := make(chan os.Signal, 1)
	signal.Notify(hup, syscall.SIGHUP)
	p.running.Go(func() { p.reload(ctx, hup, cert) })
	return cert, nil
}

func (p *process) reload(ctx context.Context, hup chan os.Signal, cert *gateway.Certificate) {
	defer signal.Stop(hup)
	for {
		select {
		case <-hup:
			if err := cert.Reload(); err != nil {
				p.log.Error("a certificate stays the old one", "err", err)
			} else {
				p.log.Info("a certificate was read again")
			}
		case <-ctx.Done():
			return
		}
	}
}

// say writes an event: a line of JSON, or text.
func (p *process) say(e serverEvent, text string, args ...any) error {
	if p.g.json {
		return json.NewEncoder(p.g.out).Encode(e)
	}
	_, err := fmt.Fprintf(p.g.out, text, args...)
	return err
}
