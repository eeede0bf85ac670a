package fusefs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/vfs"
	"github.com/cairn-storage/cairn/internal/handover"
)

// Options say how a filesystem is mounted.
type Options struct {
	// Source is what df and /proc/mounts say is mounted. The default is "cairn".
	Source string
	// Root is the directory that is mounted; 0 is the filesystem's own.
	Root machine.Ino
	// Grant is what the nodes allow the mount. One that is to change nothing is read-only; where
	// one user does everything, the nodes check permissions instead of the kernel.
	Grant guard.Grant
	// ReadOnly has the kernel refuse every change.
	ReadOnly bool
	// Flags are options of mount(8) that are the kernel's: suid, dev, noexec. Without them
	// the bits that make a program run as another user, and device files, do nothing.
	Flags []string
	// NotEmpty allows a directory that has something in it, which the mount hides.
	NotEmpty bool
	// Logger hears of requests that fail for no fault of the caller. The default is
	// slog.Default.
	Logger *slog.Logger
	// StateTable gets what [Recover] needs after a crash; nil: nothing is recorded.
	StateTable *handover.StateTable
}

func (o *Options) source() string { return cmp.Or(o.Source, subtype) }

// readOnly reports whether the kernel is to refuse changes.
func (o *Options) readOnly() bool { return o.ReadOnly || o.Grant.ReadOnly }

// Server is a mounted filesystem.
type Server struct {
	dir    string
	bridge *bridge
	kernel *connection
	left   chan struct{} // closed when another process goes on
	served chan struct{} // closed when there is nothing left to do

	released  []*handle // files that a crashed process was closing
	releasing sync.WaitGroup
}

// capabilities are those that go-fuse does not ask for by itself. The writeback cache is
// not among them: with it the kernel would not hear of what others write.
const capabilities = fuse.CAP_ATOMIC_O_TRUNC | fuse.CAP_HANDLE_KILLPRIV_V2 | fuse.CAP_DONT_MASK | fuse.CAP_ASYNC_DIO |
	fuse.CAP_READDIRPLUS_AUTO | fuse.CAP_HAS_EXPIRE_ONLY | fuse.CAP_DIRECT_IO_ALLOW_MMAP | fuse.CAP_POSIX_ACL

// Mount mounts a filesystem on a directory, and answers until it is unmounted. On return
// it can be used. The superuser mounts for everybody; for others fusermount3 does it, and
// only they see the files. What is left of a mount whose process has died is taken away;
// another mount there is [store.KindExists], and anything else in the directory
// [store.KindNotEmpty].
func Mount(dir string, fs vfs.Filesystem, o Options) (*Server, error) {
	dir, err := resolve(dir)
	if err != nil {
		return nil, cannot(dir, err, "create the directory: `mkdir -p "+dir+"`")
	}
	super := os.Geteuid() == 0
	err = Vacate(dir)
	if err == nil {
		err = mountable(dir, device, super)
	}
	if err == nil && !o.NotEmpty {
		err = empty(dir)
	}
	if err != nil {
		return nil, err
	}
	fd, err := attach(dir, &o, super)
	if err != nil {
		return nil, refused(dir, err)
	}
	s, err := newServer(dir, fs, &o, os.NewFile(uintptr(fd), device))
	if err != nil {
		return nil, errors.Join(cannot(dir, err, ""), unmount(dir, true))
	}
	err = s.kernel.greet()
	s.Resume()
	if err == nil {
		err = endPolling(dir)
	}
	if err != nil {
		return nil, errors.Join(cannot(dir, err, ""), s.Detach())
	}
	readAhead(dir)
	return s, nil
}

// newServer returns a server that is paused. It takes over the device, also if it fails.
func newServer(dir string, fs vfs.Filesystem, o *Options, device *os.File) (*Server, error) {
	b := &bridge{
		RawFileSystem: fuse.NewDefaultRawFileSystem(), fs: fs, root: cmp.Or(o.Root, o.Grant.Root, machine.Root), grant: o.Grant,
		log: cmp.Or(o.Logger, slog.Default()),
	}
	b.open.stateTable = o.StateTable
	b.locks, _ = fs.(vfs.Locks)
	b.open.holders = holders{locks: b.locks, inodes: make(map[machine.Ino]*lockedInode)}
	kernel, err := newConnection(b, device, b.protocol(o))
	if err != nil {
		return nil, err
	}
	b.kernel = kernel
	b.pages.shared, _ = fs.(Shared)
	b.pages.kernel, b.pages.files = kernel, make(map[machine.Ino]*cachedFile)
	b.pages.dir = dir
	b.pages.device = sync.OnceValue(func() uint64 {
		dev, _ := deviceOf(dir)
		return dev
	})
	if _, ok := fs.(vfs.Numbering); !ok {
		b.dirs = newFollower(b, dir, newDirectories(o.StateTable, kernel.cached))
	}
	fs.OnChange(kernel.forget(b))
	s := &Server{dir: dir, bridge: b, kernel: kernel, left: make(chan struct{}), served: make(chan struct{})}
	go s.end()
	return s, nil
}

// end waits until the filesystem is unmounted, and closes what is open still: the kernel does not
// wait for its last RELEASEs.
func (s *Server) end() {
	defer close(s.served)
	defer s.kernel.close()
	select {
	case <-s.left:
		return
	case <-s.kernel.cut:
	}
	_ = s.bridge.dirs.stop(context.Background())                                  // it fails only with its context
	_ = s.kernel.drain(context.Background(), func(*message) bool { return true }) // nobody waits for answers
	for _, h := range s.bridge.open.takeAll() {
		s.bridge.end(h)
	}
}

// readAhead has the kernel ask for 1 MiB at once when a file is read from front to back,
// instead of 128 KiB. Only the superuser may say so, and not in every container: then reading
// costs more.
func readAhead(dir string) {
	var s unix.Stat_t
	if err := unix.Stat(dir, &s); err == nil {
		_ = os.WriteFile(fmt.Sprintf("/sys/class/bdi/%d:%d/read_ahead_kb", unix.Major(s.Dev), unix.Minor(s.Dev)), []byte("1024"), 0)
	}
}

// Dir returns where the filesystem is mounted.
func (s *Server) Dir() string { return s.dir }

// protocol returns what the kernel is told when it asks first.
func (b *bridge) protocol(o *Options) *fuse.MountOptions {
	local, extra := o.Grant.User == nil, uint64(capabilities)
	if !local {
		extra &^= fuse.CAP_POSIX_ACL // it would have the kernel check permissions
	}
	if _, ok := b.fs.(vfs.Numbering); !ok {
		extra |= fuse.CAP_EXPORT_SUPPORT // a number leads to its inode as long as that is there
	}
	return &fuse.MountOptions{
		MaxWrite: maxTransfer, MaxBackground: 128, EnableLocks: b.locks != nil, EnableAcl: local, ExtraCapabilities: extra,
		EnableSymlinkCaching: true, // targets never change
		Logger:               slog.NewLogLogger(b.log.Handler(), slog.LevelWarn),
	}
}

// Wait returns when the filesystem has been unmounted, by whomever, every request is
// answered, and every file closed; or behind Leave.
func (s *Server) Wait() { <-s.served }

// Unmount unmounts the filesystem and waits. While a file or a directory in it is in use,
// it is refused with [store.KindConflict].
func (s *Server) Unmount() error {
	select {
	case <-s.served:
	default:
		// The follower's lookups keep the mount busy. One that outlasts this is left to the retries.
		ctx, cancel := context.WithTimeout(context.Background(), 20*moveTime)
		defer cancel()
		_ = s.bridge.dirs.stop(ctx)
		if err := unmount(s.dir, false); err != nil {
			s.bridge.dirs.start()
			return err
		}
	}
	s.Wait()
	return nil
}

// Detach takes the filesystem from its directory at once. Who uses it may go on; see Wait.
func (s *Server) Detach() error { return unmount(s.dir, true) }
