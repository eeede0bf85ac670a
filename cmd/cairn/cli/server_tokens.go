package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/store"
)

// tokenDir is the directory of `cairn server --token-dir`, or "" without that flag. Each member
// has a file NAME.token in it, which it creates before it first runs and never removes. Any such
// file, even an empty one, therefore proves that the cluster exists.
type tokenDir string

const tokenSuffix = ".token"

// files returns the paths of all members' files.
func (d tokenDir) files() (paths []string, err error) {
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return nil, usagef("--token-dir: %w", err)
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), tokenSuffix) {
			paths = append(paths, filepath.Join(string(d), e.Name()))
		}
	}
	return paths, nil
}

func (d tokenDir) fileOf(cfg *config.Config) string {
	return filepath.Join(string(d), cfg.Name+tokenSuffix)
}

// join returns when cfg.Dir holds a node, or when this node is to bootstrap the cluster.
func (d tokenDir) join(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
	if d == "" {
		return nil
	}
	if cfg.Admin == "" {
		return usagef("--token-dir needs the admin API, which creates the tokens: set admin")
	}
	if _, err := node.LoadIdentity(cfg.Dir); !store.Is(err, store.KindNotFound) {
		return err
	}
	var reported string
	for backoff := retry.Exponential(100*time.Millisecond, 2*time.Second); ; {
		files, err := d.files()
		if err != nil || len(files) == 0 && cfg.Found {
			return err
		}
		cfg.Found = false
		err = d.joinThrough(ctx, cfg, files)
		if err == nil || store.Is(err, store.KindConflict) {
			return err
		}
		if err.Error() != reported {
			reported = err.Error()
			log.Warn("waiting to join the cluster", "err", err,
				"next", "start another node; if the cluster is gone for good, empty "+string(d)+" and restart the node that has --bootstrap")
		}
		if err := backoff.Wait(ctx); err != nil {
			return err
		}
	}
}

// joinThrough tries the token of each other member.
func (d tokenDir) joinThrough(ctx context.Context, cfg *config.Config, files []string) error {
	last := errors.New("no other node has written a token")
	for _, file := range files {
		token, err := os.ReadFile(file)
		if file == d.fileOf(cfg) || err == nil && len(token) == 0 {
			continue
		}
		if err == nil {
			attempt, cancel := context.WithTimeout(ctx, joinTime)
			err = node.Join(attempt, cfg, strings.TrimSpace(string(token)))
			cancel()
		}
		if err == nil {
			return nil
		}
		if last = fmt.Errorf("join with %s: %w", file, err); store.Is(err, store.KindConflict) {
			break
		}
	}
	return last
}

// publish creates the node's file, and keeps a valid token in it until stop is called.
func (d tokenDir) publish(ctx context.Context, cfg *config.Config, log *slog.Logger) (stop func(), err error) {
	if d == "" {
		return func() {}, nil
	}
	file, dir := d.fileOf(cfg), cfg.Dir
	if err := durable.WriteFile(file, nil, 0o600); err != nil {
		return nil, fmt.Errorf("--token-dir: %w", err)
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for backoff := retry.Exponential(100*time.Millisecond, 10*time.Second); ctx.Err() == nil; {
			err := writeToken(ctx, dir, file)
			if err == nil {
				backoff.Reset()
				_ = retry.Sleep(ctx, inviteLife/4) // the loop checks ctx
				continue
			}
			delay := backoff.Next()
			if delay > 5*time.Second { // the first attempts precede the admin API's start
				log.Warn("cannot write a join token", "file", file, "err", err)
			}
			_ = retry.Sleep(ctx, delay)
		}
	})
	return func() { cancel(); running.Wait() }, nil
}

func writeToken(ctx context.Context, dir, file string) error {
	api, err := clusterIn(dir)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, joinTime)
	defer cancel()
	t, err := api.CreateJoinToken(ctx, inviteLife)
	if err != nil {
		return err
	}
	return durable.WriteFile(file, []byte(t.Token+"\n"), 0o600)
}
