package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/retry"
)

// The faults of this file leave a node running and sending heartbeats, but unable to write.

// noticeTime is how long status may take to learn that a disk completes no writes.
const noticeTime = 15 * time.Second

func (f *Fault) hungMetaDisk(ctx context.Context) error {
	return f.withOwnDataDisk(ctx, func() error { return f.hang(ctx, "metadata", f.Victim.Dir) })
}

func (f *Fault) hungDataDisk(ctx context.Context) error {
	return f.withOwnDataDisk(ctx, func() error { return f.hang(ctx, "data", f.dataDir()) })
}

func (f *Fault) hang(ctx context.Context, disk, dir string) error {
	f.Say("the %s disk of %s completes no write", disk, f.Victim.Name)
	thaw, err := testproc.Freeze(dir)
	if err != nil {
		return err
	}
	err = f.checkWhileStarved(ctx, true)
	if err := errors.Join(err, thaw()); err != nil {
		return err
	}
	f.Say("the disk works again")
	return f.checkAfterStarved(ctx)
}

// fullDataDisk leaves too little room for shards on one disk. The node's metadata has room.
func (f *Fault) fullDataDisk(ctx context.Context) error {
	return f.withOwnDataDisk(ctx, func() error {
		f.Say("the data disk of %s has %d MiB free", f.Victim.Name, fullStages[0]>>20)
		ballast := filepath.Join(f.dataDir(), "ballast")
		err := growBallast(ballast, fullStages[0])
		if err == nil {
			err = f.checkWhileStarved(ctx, false)
		}
		if err := errors.Join(err, os.Remove(ballast)); err != nil {
			return err
		}
		f.Say("the disk has room again")
		return f.checkAfterStarved(ctx)
	})
}

// fewDescriptors lets a node open only a few more files and connections. It is restarted first,
// so that it has yet to open its segment files. It may exit, but must not blame its disk.
func (f *Fault) fewDescriptors(ctx context.Context) error {
	if err := errors.Join(f.Victim.Stop(), start(ctx, f.Victim)); err != nil {
		return err
	}
	pid := f.Victim.PID()
	open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	if err != nil {
		return err
	}
	var usual unix.Rlimit
	if err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &usual); err != nil {
		return os.NewSyscallError("prlimit", err)
	}
	few := unix.Rlimit{Cur: uint64(len(open) + f.Rand.IntN(8)), Max: usual.Max}
	f.Say("%s has %d descriptors open, and may have %d", f.Victim.Name, len(open), few.Cur)
	if err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, &few, nil); err != nil {
		return os.NewSyscallError("prlimit", err)
	}
	err = f.checkWhileStarved(ctx, false)
	if f.Victim.Running() && unix.Prlimit(pid, unix.RLIMIT_NOFILE, &usual, nil) == nil {
		f.Say("%s has its usual limit again", f.Victim.Name)
	} else {
		f.Say("%s has exited, and is restarted", f.Victim.Name)
		f.Victim.Kill()
		err = errors.Join(err, f.Victim.Start())
	}
	if err != nil {
		return err
	}
	return f.checkAfterStarved(ctx)
}

// checkWhileStarved checks two promises, once the cluster has had time to notice the fault.
func (f *Fault) checkWhileStarved(ctx context.Context, mustReport bool) error {
	impaired := nodes{f.Victim}
	noticed := time.Now().Add(noticeTime)
	if err := errors.Join(f.writeCanaries(ctx, impaired), retry.Sleep(ctx, time.Until(noticed))); err != nil {
		return err
	}
	s, err := f.witness().Status(ctx)
	if err != nil {
		return err
	}
	for range 2 {
		err = f.checkPromiseWithin(ctx, f.Hold/2, impaired)
		if err != nil {
			break
		}
	}
	if mustReport && s.Verdict == "healthy" {
		err = errors.Join(err, fmt.Errorf("status must report the disk within %v: %w", noticeTime, says(s)))
	}
	if err != nil {
		return err
	}
	return f.writeCanaries(ctx, impaired)
}

// checkAfterStarved checks a promise while backfill is due. The cluster must then become clean
// without a restart, and no disk may be marked as failed.
func (f *Fault) checkAfterStarved(ctx context.Context) error {
	if err := f.checkPromiseAfter(ctx, nodes{f.Victim}); err != nil {
		return err
	}
	s, err := f.witness().Status(ctx)
	if err != nil {
		return err
	}
	for _, c := range s.Conditions {
		if c.Name == "disk-failed" {
			return fmt.Errorf("a disk that had no I/O error is marked as failed: %s", c.What)
		}
	}
	if _, err := f.witness().WaitClean(ctx); err != nil {
		return fmt.Errorf("the cluster is not clean %w", err)
	}
	return nil
}

// withOwnDataDisk calls during while the victim's shards are on a filesystem of their own. Otherwise
// they share one with its metadata.
func (f *Fault) withOwnDataDisk(ctx context.Context, during func() error) (err error) {
	disk, err := testproc.NewExtraDisk(f.Victim.Dir + "-data")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disk.Remove()) }()
	f.Victim.Kill()
	if err := replaceDir(ctx, disk.Dir, f.dataDir()); err != nil {
		return err
	}
	uncover, err := disk.Cover(f.dataDir())
	if err != nil {
		return err
	}
	err = start(ctx, f.Victim)
	if err == nil {
		_, err = f.Victim.WaitClean(ctx)
	}
	if err == nil {
		err = f.writeCanaries(ctx, nil) // none may be acknowledged during the fault
	}
	if err == nil {
		err = during()
	}
	f.Victim.Kill()
	if failed := uncover(); failed != nil {
		return errors.Join(err, failed)
	}
	if failed := replaceDir(context.WithoutCancel(ctx), f.dataDir(), disk.Dir); failed != nil {
		return errors.Join(err, failed)
	}
	return errors.Join(err, f.Victim.Start())
}
