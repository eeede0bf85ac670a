package workload

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/internal/durable"
)

// files writes as careful programs do: a new file, fsync, then rename, or link where the
// name must be free, then fsync of the directory.
type files struct {
	mixedSizes
	mounts  []*MountPoint
	threads [clients]thread
}

// Files returns clients that read, replace, create and remove the same files on several
// mounts of one filesystem. They end with ctx. No command may be started during the call.
func Files(ctx context.Context, mounts []*MountPoint, log *history.Log) (w *Workload, err error) {
	d := files{mounts: mounts}
	for i := range d.threads {
		if d.threads[i], err = startThread(ctx); err != nil {
			return nil, err
		}
	}
	return &Workload{Name: "fuse", driver: d, log: log}, nil
}

func (files) adapt(op *history.Op, _ *rand.Rand) { op.Expect = history.Absent }

func (d files) do(_ context.Context, op *history.Op) error {
	return d.mounts[op.Client%len(d.mounts)].use(d.threads[op.Client], func(dir string) error { return d.call(dir, op) })
}

func (d files) call(dir string, op *history.Op) (err error) {
	name := filepath.Join(dir, strconv.Itoa(op.Key))
	switch {
	case op.Kind == history.Read:
		b, err := os.ReadFile(name)
		if err == nil {
			op.Value = identify(d, b)
		}
		return unlessAbsent(err)
	case op.Value == history.Absent:
		err = unlessAbsent(op.Step(func() error { return os.NewSyscallError("unlink", syscall.Unlink(name)) }))
	default:
		err = d.publish(dir, name, op)
	}
	if err != nil || op.Refused {
		return err
	}
	return op.Step(func() error { return durable.Sync(dir) })
}

// draftDir returns where a client writes a new file. The [Reshaper] puts these directories into other ranges than the
// files' names. New ones keep coming, because those from before an upgrade cannot be split off.
func draftDir(client, key int) string {
	const keysEach, most = 8, 100
	if client%3 == 0 {
		return "."
	}
	return fmt.Sprintf("drafts%d-%d", client%3, max(key, 0)/keysEach%most)
}

func (d files) publish(dir, name string, op *history.Op) error {
	dir = filepath.Join(dir, draftDir(op.Client, op.Key))
	if err := op.Step(func() error { return os.MkdirAll(dir, 0o700) }); err != nil {
		return err
	}
	draft := filepath.Join(dir, fmt.Sprintf("%d.%d", op.Key, op.Value))
	written := op.Step(func() error { return os.WriteFile(draft, content(d, op.Value), 0o600) })
	synced := op.Step(func() error { return durable.Sync(draft) })
	if err := errors.Join(written, synced); err != nil {
		return err
	}
	if op.Kind == history.Write {
		return op.Step(func() error { return os.Rename(draft, name) })
	}
	defer op.Step(func() error { return os.Remove(draft) })
	err := op.Step(func() error { return os.Link(draft, name) })
	if op.Refused = errors.Is(err, fs.ErrExist); op.Refused {
		return nil
	}
	return err
}

func unlessAbsent(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
