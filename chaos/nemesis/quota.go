package nemesis

import (
	"context"
	"errors"

	"cairn/chaos/workload"
)

// quota sets quotas below what is stored while clients write: one for the buckets, and one for
// the account's files or for the filesystem. Volumes are limited by size, not by their data.
func (f *Fault) quota(ctx context.Context) error {
	old, fresh := f.newSamples(), f.newSamples()
	if err := old.write(ctx, "before the quota"); err != nil {
		return err
	}
	ofFilesystem := f.Rand.IntN(3) == 0 && f.Clients.SmallFiles != nil
	set := func(bytes string) error {
		if !ofFilesystem {
			return f.cairn(ctx, "account", "quota", "root", "--bytes", bytes, "--file-bytes", bytes)
		}
		return errors.Join(f.cairn(ctx, "fs", "limit", Resource, "--data", bytes), f.cairn(ctx, "account", "quota", "root", "--bytes", bytes))
	}
	expected := workload.IsOverQuota
	if ofFilesystem {
		f.Say("the buckets and the filesystem may hold 1 KiB for %v", f.Hold)
		expected = func(err error) bool { return workload.IsOverQuota(err) || workload.IsNoSpace(err) }
	} else {
		f.Say("the account may hold 1 KiB for %v", f.Hold)
	}
	var err error
	if small := f.Clients.SmallFiles; small != nil {
		err = small.Interrupt(ctx, f.Rand.IntN(len(f.Clients.Mounts)), func(string) error { return set("1KiB") })
	} else {
		err = set("1KiB")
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
