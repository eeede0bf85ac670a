// Package olddata migrates what earlier releases stored, where the services no longer read it.
// So far that is the legacy policies of filesystems.
//
// Each migration is one conditional change of the name registry. So all nodes may migrate at once,
// and a node that crashes leaves either the old entry or the new one.
package olddata

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// Config is what the migrations need.
type Config struct {
	// EachName reads this node's copy of the name registry, which needs no quorum.
	EachName func(store.NameKind, func(store.Name))
	Files    *catalog.Catalog
	IAM      *iam.Service
	Region   string
	Logger   *slog.Logger
	Retries  store.Retries // may be nil
}

// Migrate returns when nothing is left to migrate, or when ctx ends. It repeats what fails, as without
// a quorum. A policy that cannot be translated is logged and stays, and its filesystem admits no mount.
func Migrate(ctx context.Context, cfg Config) {
	var pending []*catalog.Filesystem
	cfg.EachName(store.NameFilesystem, func(n store.Name) {
		f := catalog.WithLegacyPolicy(n)
		if f != nil {
			pending = append(pending, f)
		}
	})
	backoff := retry.Exponential(100*time.Millisecond, 10*time.Second)
	for {
		pending = slices.DeleteFunc(pending, func(f *catalog.Filesystem) bool { return cfg.settle(ctx, f) })
		if len(pending) == 0 || backoff.Wait(ctx) != nil {
			return
		}
	}
}

// settle migrates a filesystem's policy, and reports whether another attempt would change nothing.
func (cfg *Config) settle(ctx context.Context, f *catalog.Filesystem) bool {
	err := cfg.migratePolicy(ctx, f)
	task := retry.Track(cfg.Retries, "policy-migration", "filesystem "+f.Name)
	switch {
	case err == nil:
		cfg.Logger.Info("migrated a legacy filesystem policy", "filesystem", f.Name)
	case errors.Is(err, errMigrated), store.Is(err, store.KindNotFound):
	case errors.Is(err, errUntranslatable), store.Is(err, store.KindTooLarge):
		cfg.Logger.Error("a filesystem admits no mount, because its legacy policy cannot be migrated", "filesystem", f.Name, "err", err,
			"next", "replace the policy with `aws efs put-file-system-policy`")
	default:
		cfg.Logger.Warn("a filesystem admits no mount until its legacy policy is migrated", "filesystem", f.Name, "err", err)
		task.Note(err)
		return false
	}
	task.Done()
	return true
}

var (
	errMigrated       = errors.New("another node has migrated the policy, or a user has replaced it")
	errUntranslatable = errors.New("cannot translate the policy")
)

func (cfg *Config) migratePolicy(ctx context.Context, f *catalog.Filesystem) error {
	accounts, err := cfg.IAM.Accounts(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(accounts, func(a iam.Account) bool { return a.Name == iam.RootAccount }) {
		return errors.New("the root account does not exist yet, so no statement can deny it access")
	}
	return cfg.Files.Change(ctx, f, func(s *catalog.Settings) error {
		if s.FormerPolicy == "" {
			return errMigrated
		}
		t := translation{fs: f, region: cfg.Region, accounts: accounts, points: s.AccessPoints}
		translated, err := t.translate(s.FormerPolicy)
		if err != nil {
			return fmt.Errorf("%w: %w", errUntranslatable, err)
		}
		s.Policy = translated
		s.FormerPolicy = ""
		s.NFS = false // a legacy policy admitted no anonymous client
		return nil
	})
}
