package fusefs

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"syscall"
	"unsafe"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/store"
)

// The kinds of records that a server keeps in [Options.StateTable]. Lower numbers are the filesystem's.
const (
	recordFile      = 32 + iota // of a place: {inode, the filesystem's id, writable, released}
	recordOwner                 // of place and lock kind, and owner: see handle.owners
	recordDirectory             // of a node id: {parent, lookups, flags, opens}
)

func (h *handle) key() handover.Key { return handover.Key{Kind: recordFile, A: h.place} }

func (h *handle) ownerKey(o owner) handover.Key {
	return handover.Key{Kind: recordOwner, A: h.place<<2 | uint64(o.Kind), B: o.ID}
}

func (h *handle) record() {
	v := handover.Value{uint64(h.ino)}
	if f, ok := h.File.(interface{ ID() uint64 }); ok {
		v[1] = f.ID()
	}
	if h.writable {
		v[2] = 1
	}
	if h.closing.Load() {
		v[3] = 1
	}
	h.stateTable.Set(h.key(), v)
}

// Init returns what the server has agreed on with the kernel.
func (s *Server) Init() []byte { return s.kernel.init }

// Recover returns the state of a server that crashed, for [Adopt], and the ids that the filesystem
// had for its files. The kernel repeats the requests that were in flight: see [Requeue].
func Recover(init []byte, records handover.Records) (st *State, ids []uint64) {
	owners := make(map[uint64][]owner)
	for k := range records {
		if k.Kind == recordOwner {
			owners[k.A>>2] = append(owners[k.A>>2], owner{k.B, machine.LockKind(k.A & 3)})
		}
	}
	st = &State{Init: init}
	for k, v := range records {
		if k.Kind == recordDirectory {
			st.Directories = append(st.Directories, recordedDirectory(k.A, v))
		}
		if k.Kind == recordFile {
			st.Files = append(st.Files, OpenFile{Place: k.A, Ino: machine.Ino(v[0]), Owners: owners[k.A], writable: v[2] != 0, released: v[3] != 0})
		}
	}
	slices.SortFunc(st.Files, func(a, b OpenFile) int { return cmp.Compare(a.Place, b.Place) })
	for _, f := range st.Files {
		ids = append(ids, records[handover.Key{Kind: recordFile, A: f.Place}][1])
	}
	return st, ids
}

// Unmounted reports whether the kernel has let go of the filesystem of a device.
func Unmounted(device *os.File) bool {
	fds := []unix.PollFd{{Fd: int32(device.Fd())}}
	n, _ := unix.Poll(fds, 0)
	return n > 0 && fds[0].Revents&unix.POLLERR != 0
}

// Requeue sees to the requests that a dead process had read and not answered. Linux 6.9 and later
// queues them again; an older kernel fails them with ECONNABORTED. The result replaces the device.
func Requeue(device *os.File) (*os.File, error) {
	if Unmounted(device) {
		return nil, errors.New("the filesystem is no longer mounted")
	}
	notice := fuse.OutHeader{Length: uint32(answerSize), Status: -fuse.NOTIFY_RESEND}
	if _, err := device.Write(unsafe.Slice((*byte)(unsafe.Pointer(&notice)), answerSize)); err == nil {
		return device, nil
	}
	return abandon(device)
}

// iocClone is FUSE_DEV_IOC_CLONE.
const iocClone = 0x8004e500

// abandon replaces a device by a clone. The kernel fails the requests that were read through a
// device when it is closed, and keeps the mount and its queue as long as a clone is open.
func abandon(old *os.File) (*os.File, error) {
	fd, err := unix.Open(device, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	clone := os.NewFile(uintptr(fd), device)
	if err := unix.IoctlSetPointerInt(fd, iocClone, int(old.Fd())); err != nil {
		return nil, errors.Join(os.NewSyscallError("clone FUSE device", err), clone.Close())
	}
	return clone, old.Close()
}

// resent reports whether a process that crashed had read the request, and may have executed it.
func (m *message) resent() bool { return m.header().Unique>>63 != 0 }

// repeatable reports whether a second execution cannot harm: it would not append again, or act on
// whatever has a name by now.
func (m *message) repeatable() bool {
	in := unsafe.Pointer(m.header())
	switch m.header().Opcode {
	case opUnlink, opRmdir, opRename, opRename2, opRemovexattr:
		return false
	case opSetxattr:
		return (*fuse.SetXAttrIn)(in).Flags == 0
	case opWrite:
		return (*fuse.WriteIn)(in).Flags&syscall.O_APPEND == 0
	}
	return true
}

// repeat executes a resent request. It fails with EIO if the outcome cannot be known, which includes
// a creation that finds its name taken: that may be its own work.
func (c *connection) repeat(m *message) int {
	if m.repeatable() {
		if n := c.execute(m); n == 0 || m.answer().Status != -int32(syscall.EEXIST) {
			return n
		}
	}
	h := m.header()
	c.log.Error("a call was in flight during the crash and fails with EIO; it may have taken effect", "request", h.Opcode, "pid", h.Pid)
	return m.fail(fuse.EIO)
}

// lostFile stands in for an open file that did not survive a crash.
type lostFile struct{ writable bool }

var errLostFile = &store.Error{
	Op: "use file", Kind: store.KindPrecondition, Reason: mount.ReasonLost, Hint: "it was open when the mount process crashed; open it again",
}

func (lostFile) Read(context.Context, []byte, int64) (int, error)     { return 0, errLostFile }
func (lostFile) Write(context.Context, []byte, int64) (int, error)    { return 0, errLostFile }
func (lostFile) Allocate(context.Context, int64, int64, uint32) error { return errLostFile }
func (lostFile) Seek(context.Context, int64, int) (int64, error)      { return 0, errLostFile }
func (lostFile) Kept() bool                                           { return false }
func (lostFile) Close() error                                         { return nil }
func (f lostFile) Flush(ctx context.Context, _ uint64) error          { return f.Sync(ctx) }

func (lostFile) Copy(context.Context, mount.File, int64, int64, int64) (int64, error) {
	return 0, errLostFile
}

func (f lostFile) Sync(context.Context) error {
	if f.writable {
		return errLostFile
	}
	return nil
}

// finishReleases ends the files that a crashed process was closing, as an older kernel does not ask
// again. Their places stay taken, as a newer one does.
func (s *Server) finishReleases() {
	for _, h := range s.released {
		s.releasing.Go(func() { s.bridge.end(h) })
	}
	s.released = nil
}
