package catalog

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// BackupDays is how long a recovery point is kept, in days of [Catalog.Day].
const BackupDays = 35

// pointName is the layout of a recovery point's name, with the beginning of its day.
const pointName = "automatic-2006-01-02T15-04-05Z"

// BackupPolicy says whether a filesystem gets a recovery point every day: a snapshot.
type BackupPolicy struct{ Enabled bool }

// On reports whether there is a policy and it is enabled.
func (p *BackupPolicy) On() bool { return p != nil && p.Enabled }

// SetBackup begins or ends the daily recovery points of a filesystem. Those that are there stay for
// their time.
func (c *Catalog) SetBackup(ctx context.Context, f *Filesystem, on bool) error {
	return c.Change(ctx, f, func(s *Settings) error {
		if on || s.Backup != nil {
			s.Backup = &BackupPolicy{on}
		}
		return nil
	})
}

// RecoveryPoints returns the snapshots that the backup policy has taken, the newest first.
func (c *Catalog) RecoveryPoints(ctx context.Context, f *Filesystem) ([]machine.Snapshot, error) {
	l, err := c.Rows(f).Snapshots(ctx)
	if err != nil {
		return nil, err
	}
	points := slices.DeleteFunc(l.List, func(s machine.Snapshot) bool {
		_, err := time.Parse(pointName, s.Name)
		return err != nil
	})
	slices.SortFunc(points, func(a, b machine.Snapshot) int { return cmp.Compare(b.ID, a.ID) })
	return points, nil
}

// RunBackups takes recovery points and deletes the old ones, until ctx ends.
func (c *Catalog) RunBackups(ctx context.Context) {
	c.Serve(ctx, Job("backup", func(s *Settings) bool { return s.Backup != nil }, func(ctx context.Context, f *Filesystem) (schedule.Next, error) {
		today := c.now().UTC().Truncate(c.Day)
		err := c.rotate(ctx, f, today.Format(pointName))
		return schedule.After(today.Add(c.Day).Sub(c.now()), "the next day"), err
	}))
}

// rotate takes the recovery point of a day if it is missing, and deletes those that have had their
// time.
func (c *Catalog) rotate(ctx context.Context, f *Filesystem, today string) error {
	s, err := f.Settings()
	if err != nil {
		return err
	}
	var errs []error // a filesystem that has too many snapshots needs the deleting most
	keep := 0
	if s.Backup.On() {
		keep = BackupDays // however old: a clock that jumps, or a long outage, must not take them all
		_, err := c.Rows(f).TakeSnapshot(ctx, &machine.TakeSnapshot{Name: today})
		if !store.Is(err, store.KindExists) && store.ReasonOf(err) != machine.ReasonReadOnly { // a replica takes none
			errs = append(errs, err)
		}
	}
	points, err := c.RecoveryPoints(ctx, f)
	for i, p := range points {
		if i < keep || c.now().Sub(p.Taken.Std()) < BackupDays*c.Day {
			continue
		}
		if err := c.Rows(f).DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: p.Name}); !store.Is(err, store.KindNotFound) {
			errs = append(errs, err)
		}
	}
	return errors.Join(append(errs, err)...)
}
