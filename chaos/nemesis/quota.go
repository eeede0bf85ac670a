package nemesis

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/chaos/workload"
)

// quota sets quotas below what is stored while clients write: one for the buckets, and one for
// the account's files or for the filesystem. Volumes are limited by size, not by their data.
func (f *Fault) quota(ctx context.Context) error {
	old, fresh := f.newSamples(), f.newSamples()
	if err := old.write(ctx, "before the quota"); err != nil {
		return err
	}
	// The commands are completed with a limit; 0 lifts it.
	buckets := []string{"account", "quota", "root", "--bytes"}
	files := []string{"account", "quota", "root", "--file-bytes"}
	expected := workload.IsOverQuota
	if f.Rand.IntN(3) == 0 && f.Clients.SmallFiles != nil {
		f.Say("the buckets may hold 1 byte and the filesystem 1 inode for %v", f.Hold)
		files = []string{"fs", "limit", Resource, "--inodes"}
		expected = func(err error) bool { return workload.IsOverQuota(err) || workload.IsNoSpace(err) }
	} else {
		f.Say("the account may hold 1 byte for %v", f.Hold)
	}
	set := func(limit string) error {
		return errors.Join(f.cairn(ctx, append(buckets, limit)...), f.cairn(ctx, append(files, limit)...))
	}
	var err error
	if small := f.Clients.SmallFiles; small != nil {
		err = small.Interrupt(ctx, f.Rand.IntN(len(f.Clients.Mounts)), func(string) error { return set("1") })
	} else {
		err = set("1")
	}
	if err != nil {
		return err
	}
	const when = "at the quota"
	if err := errors.Join(fresh.reject(ctx, when, expected), f.hold(ctx), old.readAndRemove(ctx, when), set("0")); err != nil {
		return err
	}
	return fresh.roundTrip(ctx, "after the quota is lifted")
}
