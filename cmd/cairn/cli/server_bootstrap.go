package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/store"
)

// bootstrapped is the JSON of `cairn server --bootstrap --once`.
type bootstrapped struct {
	joined
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
}

// runBootstrap creates a cluster and exits. It runs the node until the root Raft group has stored
// the settings that are read only once. After an interruption, a second run completes the first.
func runBootstrap(ctx context.Context, g *global, cfg *config.Config, o *serverOptions) (err error) {
	if !cfg.Found || o.tokenDir != "" || o.tokenSecret != "" || o.kubernetesNode != "" {
		return usagef("--once needs --bootstrap, and excludes --token-dir, --token-secret and --kubernetes-node")
	}
	if id, err := node.LoadIdentity(cfg.Dir); err == nil && !(id.Founder && id.NewDir) {
		return &store.Error{
			Op: "bootstrap a cluster", Kind: store.KindExists, Resource: cfg.Dir, Err: fmt.Errorf("it already holds node %s", id.Name),
			Hint: "run the node with " + o.startCommand() + "; `cairn node token` then creates a join token",
		}
	}
	reserved, err := reserve(cfg, true, clusterPort(cfg))
	if err != nil {
		return err
	}
	defer reserved.Release()
	if _, err := foundIfAsked(ctx, cfg); err != nil {
		return err
	}
	defer warnOfOwner(g, cfg)
	lock, err := lockDir(cfg.Dir)
	if err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(g.err, &slog.HandlerOptions{Level: slog.LevelError}))
	p := &process{g: g, cfg: cfg, log: log, fatal: make(chan error, 1), options: o}
	token, err := p.createCluster(ctx)
	if err := errors.Join(err, lock.release()); err != nil {
		return err
	}
	result := bootstrapped{joined{Node: cfg.Name, ID: 1, Zone: cfg.Zone, Dir: cfg.Dir}, token, time.Now().Add(inviteLife).UTC()}
	return writeEither(g, result, fmt.Sprintf(
		"created a cluster with node %s in zone %s, at %s; run it with %s\n"+
			"the cluster forms when it has %d node(s); to add a node, run this on it within 24 hours:\n\n  cairn join %s %s --once\n\n",
		cfg.Name, cfg.Zone, cfg.Advertise, o.startCommand(), cfg.Expect, token, p.joinFlags()))
}

// createCluster runs the first node until it has registered, and returns a join token.
func (p *process) createCluster(ctx context.Context) (token string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		err = errors.Join(err, p.stop())
		p.running.Wait()
	}()
	if err := p.startNode(ctx); err != nil {
		return "", err
	}
	for len(p.fatal) == 0 {
		if id, err := node.LoadIdentity(p.cfg.Dir); err != nil {
			return "", err
		} else if !id.NewDir {
			return p.node.Token(inviteLife)
		}
		if err := retry.Sleep(ctx, 50*time.Millisecond); err != nil {
			return "", err
		}
	}
	return "", <-p.fatal
}

// startCommand says how to run the node after --once.
func (o *serverOptions) startCommand() string {
	if o.file == packageConfig {
		return "`systemctl enable --now cairn`"
	}
	return "`cairn server`"
}

// warnOfOwner warns if root has written into the directory of another user, whose service then
// cannot read the files.
func warnOfOwner(g *global, cfg *config.Config) {
	info, err := os.Stat(cfg.Dir)
	if err != nil || os.Geteuid() != 0 {
		return
	}
	if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 0 {
		paths := shellQuote(cfg.Dir)
		for _, d := range cfg.Disks {
			if _, err := os.Stat(d.Path); err == nil {
				paths += " " + shellQuote(d.Path)
			}
		}
		fmt.Fprintf(g.err, "cairn: warning: the new files belong to root, and the directory to another user; before you start the service, run:\n\n  chown -R %d:%d %s\n\n", owner.Uid, owner.Gid, paths)
	}
}
