package nemesis

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/retry"
)

// DownOut is the cluster's setting down_out: how long a disk is waited for until it is marked out.
const DownOut = 20 * time.Second

// missingDisk starts the victim without its disk, whose mount point is empty or absent, and
// brings the disk back later: in half of the cases after it was marked out.
func (f *Fault) missingDisk(ctx context.Context) error {
	disk, away := f.dataDir(), f.dataDir()+".away"
	empty := f.Rand.IntN(3) > 0
	longer := oneOf(f, 0, DownOut+5*time.Second)
	f.Say("%s starts without %s for %v", f.Victim.Name, disk, f.Hold+longer)
	err := f.offline(ctx, func() error {
		if err := os.Rename(disk, away); err != nil || !empty {
			return err
		}
		return os.Mkdir(disk, 0o700)
	})
	if err != nil {
		return err
	}
	namesPath := func(s *testproc.Status) error {
		for _, c := range s.Conditions {
			if s.Verdict != "healthy" && strings.Contains(c.What, disk) {
				return nil
			}
		}
		return says(s)
	}
	check := func() error {
		return errors.Join(f.expectStatus(ctx, "status must name the missing disk "+disk, namesPath), untouched(disk))
	}
	if err := check(); err != nil {
		return err
	}
	if err := errors.Join(f.hold(ctx), retry.Sleep(ctx, longer), check()); err != nil {
		return err
	}
	bringBack := func() error {
		// unix.Rename replaces an empty directory, which os.Rename refuses to.
		// The rename is made durable: a later loss of power is another fault.
		return errors.Join(untouched(disk), unix.Rename(away, disk), durable.Sync(f.Victim.Dir))
	}
	if oneOf(f, true, false) {
		f.Say("the disk is back, and %s keeps running", f.Victim.Name)
		return bringBack()
	}
	f.Say("%s starts again with its disk", f.Victim.Name)
	return f.offline(ctx, bringBack)
}

// untouched returns an error if the mount point of a missing disk has anything in it.
func untouched(dir string) error {
	entries, err := os.ReadDir(dir)
	if len(entries) > 0 {
		return fmt.Errorf("the node wrote %d entries, such as %s, into the mount point of its missing disk", len(entries), entries[0].Name())
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// replaceDisk has the victim's empty data directory formatted. A build without the command
// has done that by itself.
func (f *Fault) replaceDisk(ctx context.Context) error {
	if help, err := f.Victim.Cairn(ctx, "disk", "replace", "--help"); err != nil || !strings.Contains(string(help), "disk replace") {
		return ctx.Err()
	}
	if err := os.MkdirAll(f.dataDir(), 0o700); err != nil {
		return err
	}
	f.Say("cairn disk replace %s %s", f.Victim.Name, f.dataDir())
	return f.cairn(ctx, "disk", "replace", f.Victim.Name, f.dataDir())
}
