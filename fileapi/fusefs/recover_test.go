package fusefs

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"unsafe"

	"github.com/hanwen/go-fuse/v2/fuse"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// crashIn runs a call, and has the server die when it has executed the request with an opcode and
// not answered it. Then another server goes on.
func (s *succession) crashIn(opcode uint32, repair func(*os.File) (*os.File, error), call func() error) error {
	s.pause()
	c := s.server.kernel
	fd, err := unix.FcntlInt(c.device.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	require.NoError(s.t, err)
	s.fs.Resume()
	done := make(chan error, 1)
	go func() { done <- call() }()
	for {
		b := new(buffer)
		n, err := unix.Read(fd, b[:])
		if err == unix.EINTR {
			continue
		}
		require.NoError(s.t, err)
		m := newMessage(b, n)
		if m.header().Opcode == opcode {
			c.execute(m)
			break
		}
		c.serve(m)
	}
	kernel, engine := s.pause()
	// Unlike Pause, Recover keeps the places of files whose release was not answered.
	var released []OpenFile
	for _, h := range s.server.bridge.open.list {
		if h != nil && h.closing.Load() {
			released = append(released, OpenFile{Place: h.place, Ino: h.ino, released: true})
		}
	}
	s.server.Leave()
	s.fs.Leave()
	device, err := repair(os.NewFile(uintptr(fd), device))
	require.NoError(s.t, err)
	fs, files := mount.Continue(s.cfg, engine)
	kernel.Files = append(kernel.Files, released...)
	files = append(files, make([]mount.File, len(released))...)
	s.server, err = Adopt(s.server.Dir(), fs, s.o, kernel, files, device)
	require.NoError(s.t, err)
	s.fs = fs
	s.server.Resume()
	fs.Resume()
	return <-done
}

func TestRequestsInFlightDuringACrash(t *testing.T) {
	const opLookup, opMkdir = 1, 9
	mem, ns := memstore.New(fsm.New()), store.MakeNS(store.KindFile, 7)
	_, err := machine.NewClient(mem, ns).Format(t.Context(), &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	s := newSuccession(t, mount.Config{Store: mem, FS: ns})
	dir := s.server.Dir() // calls in flight must not read s.server, which crashIn replaces
	path := func(name string) string { return filepath.Join(dir, name) }
	for _, name := range []string{"a", "b"} {
		require.NoError(t, os.WriteFile(path(name), []byte(name), 0o666))
	}
	stat := func() error { return unix.Stat(path("a"), new(unix.Stat_t)) }

	// As on a kernel that cannot resend.
	require.ErrorIs(t, s.crashIn(opMkdir, abandon, func() error { return os.Mkdir(path("old"), 0o777) }), syscall.ECONNABORTED)
	require.NoError(t, stat())

	notice := fuse.OutHeader{Length: uint32(answerSize), Status: -fuse.NOTIFY_RESEND}
	if s.server.kernel.write(unsafe.Slice((*byte)(unsafe.Pointer(&notice)), answerSize)) != nil {
		t.Skip("the rest needs Linux 6.9")
	}
	require.NoError(t, s.crashIn(opLookup, Requeue, stat))
	require.ErrorIs(t, s.crashIn(opRename2, Requeue, func() error {
		return unix.Renameat2(unix.AT_FDCWD, path("a"), unix.AT_FDCWD, path("b"), unix.RENAME_EXCHANGE)
	}), syscall.EIO)
	require.Equal(t, "b", readFile(t, path("a")), "they were exchanged once")
	require.ErrorIs(t, s.crashIn(opMkdir, Requeue, func() error { return os.Mkdir(path("dir"), 0o777) }), syscall.EIO)
	require.ErrorIs(t, s.crashIn(opUnlink, Requeue, func() error { return unix.Unlink(path("b")) }), syscall.EIO)

	f, err := os.OpenFile(path("a"), os.O_WRONLY|os.O_APPEND, 0)
	require.NoError(t, err)
	require.ErrorIs(t, s.crashIn(opWrite, Requeue, func() error { _, err := f.WriteString("c"); return err }), syscall.EIO)
	require.NoError(t, s.crashIn(opRelease, Requeue, f.Close))
	require.Equal(t, "bc", readFile(t, path("a")), "it was appended once")
}
