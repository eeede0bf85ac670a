package fusefs

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// delegated returns a directory of a mount that holds its delegation. before sees each command.
func delegated(t *testing.T, before func(cmd []byte) error) string {
	mem, ns := memstore.New(fsm.New()), store.MakeNS(store.KindFile, 7)
	_, err := machine.NewClient(mem, ns).Format(t.Context(), &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	var commits atomic.Int64
	s := &memstore.Faulty{Store: mem, BeforeDo: func(_ context.Context, _, cmd []byte) error {
		if sent, err := machine.ReadCommand(cmd); err == nil && sent.Commit() != nil {
			commits.Add(1)
		}
		return before(cmd)
	}}
	fs, err := mount.Open(t.Context(), mount.Config{Store: s, FS: ns, Host: "test", Lease: 10 * time.Minute})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, fs.Close(context.Background())) })
	dir := filepath.Join(mounted(t, fs), "dir")
	require.NoError(t, os.Mkdir(dir, 0o777))
	for i := 0; commits.Load() == 0; i++ {
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprint("first", i)), nil, 0o666))
		time.Sleep(20 * time.Millisecond)
	}
	return dir
}

// The calls are those of tar.
func TestUnpackedFileIsOneCommand(t *testing.T) {
	var commands atomic.Int64
	dir := delegated(t, func([]byte) error { commands.Add(1); return nil })
	const files = 50
	before := commands.Load()
	for i := range files {
		f, err := os.OpenFile(filepath.Join(dir, fmt.Sprint(i)), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		require.NoError(t, err)
		_, err = f.WriteString("data")
		require.NoError(t, err)
		require.NoError(t, unix.Futimes(int(f.Fd()), make([]unix.Timeval, 2)))
		require.NoError(t, f.Chown(os.Getuid(), os.Getgid()))
		require.NoError(t, f.Chmod(0o644))
		require.NoError(t, f.Close())
	}
	require.GreaterOrEqual(t, commands.Load()-before, int64(files))
	require.Less(t, commands.Load()-before, int64(files+files/2), "a few are for leases and numbers")
}

func TestCloseAndFsyncReportARejection(t *testing.T) {
	dir := delegated(t, func(cmd []byte) error {
		if bytes.Contains(cmd, []byte("rejected")) {
			return &store.Error{Op: "test", Kind: store.KindNoSpace, Reason: machine.ReasonQuota}
		}
		return nil
	})
	d, err := os.Open(dir)
	require.NoError(t, err)
	defer d.Close()
	f, err := os.Create(filepath.Join(dir, "rejected"))
	require.NoError(t, err)
	require.ErrorIs(t, d.Sync(), syscall.EDQUOT)
	require.ErrorIs(t, f.Sync(), syscall.EDQUOT)
	require.ErrorIs(t, f.Close(), syscall.EDQUOT)
	require.ErrorIs(t, os.WriteFile(filepath.Join(dir, "f"), []byte("rejected"), 0o666), syscall.EDQUOT)
	require.ErrorIs(t, os.Rename(filepath.Join(dir, "f"), filepath.Join(dir, "rejected")), syscall.EDQUOT)
}
