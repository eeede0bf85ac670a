package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/store"
)

// tokenStore is where the nodes of a cluster exchange join tokens. Each member has an entry
// NAME.token, which it creates before it first runs and never removes. Any entry, even an empty
// one, therefore proves that the cluster exists.
//
// An error of [store.KindUnavailable] is temporary.
type tokenStore interface {
	fmt.Stringer
	// read returns the entries by the names of their nodes.
	read(ctx context.Context) (map[string]string, error)
	// write sets the entry of the node in cfg.Dir. It is durable on return.
	write(ctx context.Context, cfg *config.Config, token string) error
	// checkBootstrap returns why a node with --bootstrap must wait although there is no entry.
	checkBootstrap(ctx context.Context, cfg *config.Config) error
}

const (
	tokenSuffix = ".token"
	// tokenCheckInterval is how soon a member restores an entry that somebody has removed.
	tokenCheckInterval = time.Minute
)

// joinByTokens returns when cfg.Dir holds a node, or when this node is to bootstrap the cluster.
func joinByTokens(ctx context.Context, s tokenStore, cfg *config.Config, log *slog.Logger) error {
	if s == nil {
		return nil
	}
	if _, err := node.LoadIdentity(cfg.Dir); !store.Is(err, store.KindNotFound) {
		return err
	}
	var reported string
	for backoff := retry.Exponential(100*time.Millisecond, 2*time.Second); ; {
		tokens, err := s.read(ctx)
		switch {
		case store.Is(err, store.KindUnavailable):
		case err != nil:
			return err
		case len(tokens) == 0 && cfg.Found:
			err = s.checkBootstrap(ctx, cfg)
			if err == nil {
				return nil
			}
		default:
			cfg.Found = false
			err = joinThrough(ctx, cfg, tokens)
			if err == nil || store.Is(err, store.KindConflict) {
				return err
			}
		}
		if err.Error() != reported {
			reported = err.Error()
			log.Warn("waiting to join the cluster", "err", err,
				"next", "start another node; if the cluster is gone for good, empty "+s.String()+" and restart the node that has --bootstrap")
		}
		if err := backoff.Wait(ctx); err != nil {
			return err
		}
	}
}

// joinThrough tries the token of each other member.
func joinThrough(ctx context.Context, cfg *config.Config, tokens map[string]string) error {
	last := errors.New("no other node has written a token")
	for _, member := range slices.Sorted(maps.Keys(tokens)) {
		if member == cfg.Name || tokens[member] == "" {
			continue
		}
		attempt, cancel := context.WithTimeout(ctx, joinTime)
		err := node.Join(attempt, cfg, tokens[member], joinRootKeys(cfg, false)...)
		cancel()
		if err == nil {
			return nil
		}
		last = fmt.Errorf("join with %s%s: %w", member, tokenSuffix, err)
		if store.Is(err, store.KindConflict) {
			break
		}
	}
	return last
}

// publishTokens creates the node's entry, and keeps a valid token in it until stop is called.
func publishTokens(ctx context.Context, s tokenStore, cfg config.Config, log *slog.Logger) (stop func(), err error) {
	if s == nil {
		return func() {}, nil
	}
	id, err := node.LoadIdentity(cfg.Dir)
	if err != nil {
		return nil, err
	}
	// A node that has run before has its entry, and must be able to start while the store is down.
	if err := s.write(ctx, &cfg, ""); err != nil && (id.NewDir || !store.Is(err, store.KindUnavailable)) {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for backoff := retry.Exponential(100*time.Millisecond, 10*time.Second); ctx.Err() == nil; {
			err := writeToken(ctx, s, &cfg)
			if err == nil {
				backoff.Reset()
				awaitRenewal(ctx, s, cfg.Name)
				continue
			}
			delay := backoff.Next()
			if delay > 5*time.Second { // the first attempts precede the admin API's start
				log.Warn("cannot write a join token", "to", s.String(), "err", err)
			}
			_ = retry.Sleep(ctx, delay) // the loop checks ctx
		}
	})
	return func() { cancel(); running.Wait() }, nil
}

// awaitRenewal returns when a member's token is due for renewal or is gone, or ctx ends.
func awaitRenewal(ctx context.Context, s tokenStore, member string) {
	for due := time.Now().Add(inviteLife / 4); time.Now().Before(due) && retry.Sleep(ctx, tokenCheckInterval) == nil; {
		if tokens, err := s.read(ctx); err == nil && tokens[member] == "" {
			return
		}
	}
}

func writeToken(ctx context.Context, s tokenStore, cfg *config.Config) error {
	api, err := clusterIn(cfg.Dir)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, joinTime)
	defer cancel()
	t, err := api.CreateJoinToken(ctx, inviteLife)
	if err != nil {
		return err
	}
	return s.write(ctx, cfg, t.Token+"\n")
}
