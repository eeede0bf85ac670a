package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/store"
)

// tokenDir is the [tokenStore] of `cairn server --token-dir`. Its entries are files.
type tokenDir string

func (d tokenDir) String() string { return string(d) }

func (d tokenDir) read(context.Context) (map[string]string, error) {
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return nil, usagef("--token-dir: %w", err)
	}
	tokens := map[string]string{}
	var unreadable error
	for _, e := range entries {
		if member, ok := strings.CutSuffix(e.Name(), tokenSuffix); ok {
			token, err := os.ReadFile(filepath.Join(string(d), e.Name()))
			if err != nil {
				unreadable = err
				continue
			}
			tokens[member] = strings.TrimSpace(string(token))
		}
	}
	if len(tokens) == 0 && unreadable != nil { // that file proves that the cluster exists
		return nil, store.Errorf(store.KindUnavailable, "read a join token", "%w", unreadable)
	}
	return tokens, nil
}

func (d tokenDir) write(_ context.Context, cfg *config.Config, token string) error {
	if err := durable.WriteFile(filepath.Join(string(d), cfg.Name+tokenSuffix), []byte(token), 0o600); err != nil {
		return fmt.Errorf("--token-dir: %w", err)
	}
	return nil
}

func (tokenDir) checkBootstrap(context.Context, *config.Config) error { return nil }
