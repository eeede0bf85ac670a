package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Target is a directory or a bucket that holds backups.
type Target interface {
	Put(ctx context.Context, key string, body []byte) error
	Delete(ctx context.Context, key string) error
	// Names returns the entries of a folder, which is "" or ends with "/".
	Names(ctx context.Context, folder string) ([]string, error)
}

const (
	// maxCheckInterval bounds how late a due backup begins, and how soon a failed one is repeated.
	maxCheckInterval = 5 * time.Minute
	// scheduledTimeout ends a backup whose target has stopped responding.
	scheduledTimeout = 2 * time.Hour
	maxErrorBytes    = 500
)

// Schedule takes backups at an interval and deletes old ones. Several nodes may run it: the root
// group records the last backup, and each node looks at a random time, so mostly one acts.
type Schedule struct {
	Cluster  Cluster
	Settings config.Backup
	Clock    func() time.Time
	Logger   *slog.Logger
}

// Run returns when ctx ends.
func (s Schedule) Run(ctx context.Context) {
	check := min(s.Settings.Interval/4, maxCheckInterval)
	for pause := min(check, 10*time.Second); retry.Sleep(ctx, pause/2+rand.N(pause)) == nil; pause = check {
		if !s.due() || s.Cluster.Root.Sync(ctx) != nil || !s.due() {
			continue
		}
		record := &pb.BackupRecord{IntervalMs: s.Settings.Interval.Milliseconds()}
		m, err := s.once(ctx)
		if ctx.Err() != nil {
			return
		}
		if m != nil {
			record.TakenMs = s.Clock().UnixMilli()
			s.Logger.Info("took a scheduled metadata backup", "id", m.ID, "rows", m.Rows())
		}
		if err != nil {
			s.Logger.Error("the scheduled metadata backup failed", "target", s.Settings.Target, "err", err)
			record.Error = strings.ToValidUTF8(fmt.Sprintf("%.*s", maxErrorBytes, err), "?")
		}
		if err := s.Cluster.Root.RecordBackup(ctx, record); err != nil {
			s.Logger.Warn("cannot record the metadata backup", "err", err)
		}
	}
}

// due reports whether a backup should be taken. None is while a restore awaits acceptance: it
// could push out the backups that the operator may still need.
func (s Schedule) due() bool {
	cluster := s.Cluster.Root.View().Cluster()
	return !cluster.CollectionHeld && s.Clock().Sub(time.UnixMilli(cluster.Backup.GetScheduledMs())) >= s.Settings.Interval
}

// once takes a backup and prunes. It returns the manifest even if pruning fails.
func (s Schedule) once(ctx context.Context) (*Manifest, error) {
	ctx, cancel := context.WithTimeout(ctx, scheduledTimeout)
	defer cancel()
	to, folder, err := s.target(ctx)
	if err != nil {
		return nil, err
	}
	c := s.Cluster
	c.label = "auto-" + hex.EncodeToString(c.Root.View().Cluster().ClusterId[:4]) + "-"
	m, err := c.Take(ctx, func(o Object) error { return to.Put(ctx, path.Join(folder, o.Name), o.Data) })
	if err != nil {
		return nil, err
	}
	if err := prune(ctx, to, folder, c.label, m.ID, s.Settings.Keep); err != nil {
		return m, fmt.Errorf("delete old backups: %w", err)
	}
	return m, nil
}

func (s Schedule) target(ctx context.Context) (to Target, folder string, err error) {
	rest, isBucket := strings.CutPrefix(s.Settings.Target, "s3://")
	if !isBucket {
		return offsite.Dir(s.Settings.Target), "", nil
	}
	bucket, folder, _ := strings.Cut(rest, "/")
	folder = strings.Trim(folder, "/")
	if folder != "" {
		folder += "/"
	}
	client, err := offsite.NewClient(ctx, s.Settings.Endpoint)
	return offsite.NewBucket(client, bucket), folder, err
}

// prune keeps the backup newest and keep-1 complete ones before it. It touches only backups with
// the label, so manual ones and those of other clusters stay.
func prune(ctx context.Context, to Target, folder, label, newest string, keep int) error {
	ids, err := to.Names(ctx, folder)
	if err != nil {
		return err
	}
	ids = slices.DeleteFunc(ids, func(id string) bool {
		return !strings.HasPrefix(id, Prefix) || !strings.Contains(id, label) || id >= newest
	})
	slices.Sort(ids)
	kept := 1
	for _, id := range slices.Backward(ids) {
		names, err := to.Names(ctx, folder+id+"/")
		if errors.Is(err, fs.ErrNotExist) {
			continue // another node has pruned it
		}
		if err != nil {
			return err
		}
		complete := slices.Contains(names, manifestName)
		if complete && kept < keep {
			kept++
			continue
		}
		if !complete && !abandoned(id, newest) {
			continue
		}
		// The manifest goes first, so that a half-deleted backup is not taken for a whole one.
		for _, name := range slices.Concat([]string{manifestName}, names) {
			if err := to.Delete(ctx, folder+id+"/"+name); err != nil && !store.Is(err, store.KindNotFound) {
				return err
			}
		}
	}
	return nil
}

// abandoned reports whether an incomplete backup began so long before newest that no node can
// still be writing it.
func abandoned(id, newest string) bool {
	began, err1 := takenAt(id)
	now, err2 := takenAt(newest)
	return errors.Join(err1, err2) == nil && now.Sub(began) > scheduledTimeout
}

func takenAt(id string) (time.Time, error) {
	stamp := strings.TrimPrefix(id, Prefix)
	return time.Parse(idTime, stamp[:min(len(stamp), len(idTime))])
}
