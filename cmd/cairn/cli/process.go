package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/bootid"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/idlegc"
	"github.com/cairn-storage/cairn/internal/listen"
	"github.com/cairn-storage/cairn/internal/obs"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/server"
	"github.com/cairn-storage/cairn/server/gateway"
)

// process is one node in its own process.
type process struct {
	g       *global
	cfg     *config.Config
	log     *slog.Logger
	founded bool // just now: there is no one else yet
	fatal   chan error
	hup     <-chan os.Signal

	options *serverOptions

	node           *node.Node
	fabric         *fabric.GRPC
	stops          []func() error // in the order of starting
	running        sync.WaitGroup
	founder        bool // this node bootstrapped the cluster, now or earlier
	mirrorRestores uint64
}

// inviteLife is how long the invitation lives that a new cluster prints.
const inviteLife = 24 * time.Hour

// errStoppedEarly reports that the process was told to stop before its node was ready.
var errStoppedEarly = errors.New("stopped before the node was ready")

// run starts everything, waits for the end, and stops in the opposite order.
func (p *process) run(ctx context.Context) (err error) {
	p.log = recentLog.Tee(p.log)
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		err = errors.Join(err, p.stop())
		p.running.Wait()
	}()
	if err := p.startNode(ctx); err != nil {
		return err
	}
	p.running.Go(func() { p.releaseReservation(ctx) })
	p.running.Go(func() { idlegc.Run(ctx) })
	if err := p.startServices(ctx); errors.Is(err, errStoppedEarly) {
		return nil
	} else if err != nil {
		return err
	}
	select {
	case err := <-p.fatal:
		return fmt.Errorf("node %s stopped: %w", p.cfg.Name, err)
	case <-ctx.Done():
		p.log.Info("stopping")
		p.node.Resign()
		return nil
	}
}

// releaseReservation ends the reservation once the node holds the locks of its disks.
func (p *process) releaseReservation(ctx context.Context) {
	select {
	case <-p.node.Registered():
	case <-p.node.Ready():
	case <-ctx.Done():
		return
	}
	p.options.reserved.Release()
}

func (p *process) stop() error {
	var errs []error
	for i := len(p.stops) - 1; i >= 0; i-- {
		errs = append(errs, p.stops[i]())
	}
	return errors.Join(errs...)
}

func (p *process) onStop(f func() error) { p.stops = append(p.stops, f) }

// startNode opens the node and serves the other nodes.
func (p *process) startNode(ctx context.Context) error {
	id, err := node.LoadIdentity(p.cfg.Dir)
	if err != nil {
		return err
	}
	p.founder = id.Founder
	p.mirrorRestores = id.MirrorRestores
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
		return fmt.Errorf("listen for other nodes: %w; %s", err, listen.Advice(err))
	}
	p.fabric = fabric.NewGRPC(id.Node, creds.TLS())
	p.node, err = node.Open(p.cfg, node.Options{
		Fabric: p.fabric, Logger: p.log, Machines: server.StateMachines(), OnFatal: p.giveUp,
		Credentials: creds, Clock: p.clock(ctx),
	})
	if err != nil {
		p.fabric.Close()
		return errors.Join(err, l.Close())
	}
	p.onStop(func() error { p.fabric.Close(); return nil })
	p.onStop(p.node.Close)
	p.onStop(func() error { p.node.Resign(); return nil }) // it may have been elected while it drained
	if p.options.testClock == "" {                         // a test clock is days ahead of the clients that sign requests
		restore := clustertime.Use(p.node.Now)
		p.onStop(func() error { restore(); return nil })
	}
	if _, err := bootid.Read(); err != nil {
		p.log.Warn("cannot read the boot ID: each restart counts as a power loss, which can leave volumes impaired", "err", err, "next", bootid.Advice)
	}
	p.running.Go(func() {
		if err := p.fabric.Serve(l); err != nil {
			p.giveUp(fmt.Errorf("serve other nodes: %w", err))
		}
	})
	return nil
}

// startServices returns when the node is ready and all its services accept requests.
func (p *process) startServices(ctx context.Context) error {
	rootKeys, err := rootKeysOf(p.cfg.Encryption)
	if err != nil {
		return err
	}
	rootAccess, err := rootAccessKey()
	if err != nil {
		return err
	}
	waitReady := func(ctx context.Context) error {
		if err := p.waitReady(ctx); err != nil || !p.founder {
			return err
		}
		// The server would take a credentials file that was lost for a request for a new key.
		return gateway.RestoreCredentials(ctx, p.users(), filepath.Join(p.cfg.Dir, server.CredentialsFile), p.mirrorRestores, rootAccess, p.log)
	}
	report := func(e server.Event, at server.Addresses) error { return p.report(ctx, e, at) }
	s, err := server.Start(ctx, server.Config{
		Settings: *p.cfg, RootKeys: rootKeys, RootAccess: rootAccess, Founder: p.founder,
		Engine: p.node, Names: p.node.Root(), Nodes: func() []*node.Node { return []*node.Node{p.node} },
		WaitReady: waitReady, OnEvent: report, Logger: p.log, RequestLogger: p.log, RecentLog: &recentLog,
		WatchRestore: watchRestore(p.g, p.cfg.Dir),
	})
	if err != nil {
		return err
	}
	p.onStop(s.Close)
	printKit(p.g.err, s.UnsavedKit(ctx))
	p.running.Go(func() { p.reload(ctx, s) })
	return nil
}

func (p *process) users() *iam.Service { return iam.New(p.node.Root(), p.node.ClusterKey()) }

func (p *process) waitReady(ctx context.Context) error {
	select {
	case <-p.node.Ready():
		return nil
	case err := <-p.fatal:
		return err
	case <-ctx.Done():
		return errStoppedEarly
	}
}

// giveUp ends the process; the first reason counts.
func (p *process) giveUp(err error) {
	select {
	case p.fatal <- err:
	default:
	}
}

// report prints the progress of the start.
func (p *process) report(ctx context.Context, e server.Event, at server.Addresses) error {
	switch e {
	case server.AdminStarted:
		return p.announce(at)
	case server.Ready:
		return p.announceReady(ctx, at)
	}
	return nil
}

// announce prints the node's address and, after a bootstrap, how other nodes join.
func (p *process) announce(at server.Addresses) error {
	e := serverEvent{Event: "serving", Node: p.cfg.Name, Listen: p.cfg.Listen, Admin: at.Admin}
	if err := p.say(e, "node %s serves cluster traffic at %s\n", p.cfg.Name, p.cfg.Listen); err != nil || !p.founded {
		return err
	}
	if p.options.tokenSecret != "" { // a pod's log has more readers than a Secret
		return nil
	}
	token, err := p.node.Token(inviteLife)
	if err != nil {
		return err
	}
	expires := time.Now().Add(inviteLife).UTC()
	return p.say(serverEvent{Event: "invitation", Node: p.cfg.Name, Token: token, Expires: &expires},
		"the cluster forms when it has %d node(s); to add a node, run this on it within 24 hours:\n\n  cairn join %s %s\n\n", p.cfg.Expect, token, p.joinFlags())
}

// joinFlags returns the flags that the next node needs if it is set up like this one.
func (p *process) joinFlags() string {
	if p.options.file != "" {
		return "--config " + shellQuote(p.options.file)
	}
	flags := "--dir " + shellQuote(p.cfg.Dir)
	if slices.Contains(p.cfg.Given(), "disks") {
		for _, d := range p.cfg.Disks {
			flags += " --disk " + shellQuote(d.Path)
		}
	}
	if p.cfg.Zone != config.DefaultZone {
		flags += " --zone ZONE"
	}
	return flags
}

func (p *process) announceReady(ctx context.Context, at server.Addresses) error {
	ready := serverEvent{Event: "ready", Node: p.cfg.Name, S3: at.S3, NBD: at.NBD, Files: at.Files, NFS: at.NFS}
	if p.founder {
		ready.Credentials = filepath.Join(p.cfg.Dir, server.CredentialsFile)
	}
	text := "node %s is ready"
	args := []any{p.cfg.Name}
	ready.Console = at.Console
	if ready.Console != "" {
		text += "; console at %s"
		args = append(args, ready.Console)
	}
	if ready.S3 != "" {
		text, args = text+"; S3 at %s", append(args, ready.S3)
	}
	if ready.NBD != "" {
		text, args = text+"; volumes at %s", append(args, ready.NBD)
	}
	if ready.Files != "" {
		text, args = text+"; filesystems at %s", append(args, ready.Files)
	}
	if p.founder && !p.founded && gateway.Revoked(ctx, p.users(), ready.Credentials) {
		p.log.Warn("the access key in the credentials file does not work; `cairn iam key add root` makes a new one", "file", ready.Credentials)
		text += "; the access key in %s does not work"
		args = append(args, ready.Credentials)
	} else if p.founder {
		text, args = text+"; the root account's access key is in %s", append(args, ready.Credentials)
	}
	if given, _ := rootAccessKey(); p.founded && given.Secret == "" {
		key, err := gateway.ReadCredentials(ready.Credentials)
		if err != nil {
			return err
		}
		ready.AccessKey, ready.Secret = key.AccessKey, key.Secret
		text, args = text+", and is shown only now:\n\n  export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s\n", append(args, key.AccessKey, key.Secret)
	}
	return p.say(ready, text+"\n", args...)
}

// reload reads the TLS certificates and the list of disks again at each SIGHUP.
func (p *process) reload(ctx context.Context, s *server.Server) {
	for {
		select {
		case <-p.hup:
			if n, err := s.ReloadCertificates(); err != nil {
				p.log.Error("cannot reload a TLS certificate; the old one stays in use", "err", err)
			} else if n == 0 {
				p.log.Info("nothing to reload: no TLS certificate file is configured")
			} else {
				p.log.Info("reloaded the TLS certificates")
			}
			if err := p.addDisks(ctx); err != nil {
				p.log.Error("cannot add the configuration's new disks", "err", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

func (p *process) addDisks(ctx context.Context) error {
	cfg, err := p.options.load(io.Discard)
	if err != nil || !slices.Contains(cfg.Given(), "disks") {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	added, err := p.node.AddConfiguredDisks(ctx, cfg.Disks)
	for _, path := range added {
		p.log.Info("added a disk; `cairn apply` moves data onto it", "disk", path)
	}
	return err
}

// say writes an event: a line of JSON, or text.
func (p *process) say(e serverEvent, text string, args ...any) error {
	if p.g.json {
		return json.NewEncoder(p.g.out).Encode(e)
	}
	_, err := fmt.Fprintf(p.g.out, text, args...)
	return err
}
