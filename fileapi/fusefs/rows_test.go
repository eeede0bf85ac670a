package fusefs

import (
	"context"
	"sync"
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

// rows is a filesystem without any caches: the real machine, whose commands carry the
// bytes. Changes that a test makes with it directly are those of another mount.
type rows struct {
	*machine.Client
	session machine.SessionID
	tell    func(mount.Change)
	closed  chan machine.Ino // each open file that has ended

	mu    sync.Mutex
	freed chan struct{} // closed when a lock was given back
	waits chan struct{} // somebody waits for a lock
}

func newRows(t *testing.T) *rows {
	ctx := t.Context()
	c := machine.NewClient(memstore.New(fsm.New()), store.MakeNS(store.KindFile, 7))
	_, err := c.Format(ctx, &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	s, err := c.OpenSession(ctx, &machine.OpenSession{Host: "test", Lease: machine.MaxLease})
	require.NoError(t, err)
	return &rows{
		Client: c, session: s.Session, closed: make(chan machine.Ino, 1<<16),
		freed: make(chan struct{}), waits: make(chan struct{}, 1<<10),
	}
}

func (r *rows) Make(ctx context.Context, x *machine.Make) (*machine.Made, error) {
	x.Session = r.session
	return r.Client.Make(ctx, x)
}

func (r *rows) Link(ctx context.Context, x *machine.Link) (*machine.Attr, error) {
	x.Session = r.session
	return r.Client.Link(ctx, x)
}

// Remove leaves inodes without names as long as the session lasts.
func (r *rows) Remove(ctx context.Context, x *machine.Remove) (*machine.Removed, error) {
	x.Session, x.Open = r.session, !x.Directory
	return r.Client.Remove(ctx, x)
}

func (r *rows) Rename(ctx context.Context, x *machine.Rename) (*machine.Renamed, error) {
	x.Session, x.Open = r.session, true
	return r.Client.Rename(ctx, x)
}

func (r *rows) SetAttr(ctx context.Context, x *machine.SetAttr) (*machine.Attr, error) {
	x.Session = r.session
	return r.Client.SetAttr(ctx, x)
}

func (r *rows) SetXattr(ctx context.Context, x *machine.SetXattr) (*machine.Attr, error) {
	x.Session = r.session
	return r.Client.SetXattr(ctx, x)
}

func (r *rows) ReadLink(ctx context.Context, n machine.Ino) (string, error) {
	a, err := r.Attr(ctx, n)
	return a.Target, err
}

func (r *rows) TestLock(ctx context.Context, n machine.Ino, l machine.Lock) (*machine.Locked, error) {
	l.Session = r.session
	return r.Client.TestLock(ctx, n, l)
}

func (r *rows) Sync(context.Context) error { return nil }

func (r *rows) Fresh(machine.Ino, uint32) time.Duration { return 0 }

func (r *rows) OnChange(f func(mount.Change)) { r.tell = f }

func (r *rows) SetLock(ctx context.Context, x *machine.SetLock) error {
	c := *x
	c.Lock.Session, c.Wait = r.session, false
	for {
		r.mu.Lock()
		l, err := r.Client.SetLock(ctx, &c)
		freed := r.freed
		if x.Unlock {
			close(r.freed)
			r.freed = make(chan struct{})
		}
		r.mu.Unlock()
		switch {
		case err != nil || l.Granted:
			return err
		case !x.Wait:
			return store.Errorf(store.KindConflict, "lock", "%v", x.Ino)
		}
		r.waits <- struct{}{}
		select {
		case <-freed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (r *rows) Open(ctx context.Context, who *machine.Caller, n machine.Ino, flags uint32) (mount.File, error) {
	want := [...]machine.Access{machine.MayRead, machine.MayWrite, machine.MayRead | machine.MayWrite}
	if _, err := r.Access(ctx, who, n, want[flags&unix.O_ACCMODE]); err != nil {
		return nil, err
	}
	f := &file{r, *who, n}
	if flags&unix.O_TRUNC == 0 {
		return f, nil
	}
	_, err := r.SetAttr(ctx, &machine.SetAttr{Caller: *who, Ino: n, Set: machine.SetSize, Opened: true})
	return f, err
}

func (r *rows) Create(ctx context.Context, x *machine.Make, flags uint32) (*machine.Made, mount.File, error) {
	m, err := r.Make(ctx, x)
	if err != nil || !m.Existed {
		return m, &file{r, x.Caller, m.Ino}, err
	}
	f, err := r.Open(ctx, &x.Caller, m.Ino, flags)
	return m, f, err
}

// file is an open file.
type file struct {
	*rows
	who machine.Caller
	n   machine.Ino
}

func (f *file) as() machine.Caller {
	return machine.Caller{Session: f.session, UID: f.who.UID, GID: f.who.GID}
}

func (f *file) Read(ctx context.Context, p []byte, off int64) (int, error) {
	clear(p)
	for at, end := uint64(off), uint64(off)+uint64(len(p)); ; {
		m, err := f.Map(ctx, f.n, at, end-at)
		if err != nil {
			return 0, err
		}
		for _, c := range m.Chunks {
			for _, e := range c.Extents {
				skip := max(0, off-int64(e.Off))
				copy(p[int64(e.Off)+skip-off:], e.Data[skip:])
			}
		}
		if at = m.Next; at >= min(end, m.Size) {
			return int(max(0, min(end, m.Size)-min(uint64(off), m.Size))), nil
		}
	}
}

func (f *file) Write(ctx context.Context, p []byte, off int64) (int, error) {
	x := &machine.Write{Caller: f.as(), Ino: f.n, Append: off < 0}
	for at := 0; at < len(p); at += machine.MaxInline {
		s := machine.Slice{Data: p[at:min(at+machine.MaxInline, len(p))]}
		if !x.Append {
			s.Off = uint64(off) + uint64(at)
		}
		x.Slices = append(x.Slices, s)
	}
	if _, err := f.Client.Write(ctx, x); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (f *file) Flush(ctx context.Context, id uint64) error {
	return f.SetLock(ctx, &machine.SetLock{Ino: f.n, Unlock: true, Lock: machine.Lock{Owner: id, Kind: machine.LockPOSIX, End: machine.LockEnd}})
}

func (f *file) Kept() bool { return false }

func (f *file) Sync(context.Context) error { return nil }

func (f *file) Allocate(ctx context.Context, off, n int64, mode uint32) error {
	if mode != 0 {
		return nil
	}
	_, err := f.Client.Write(ctx, &machine.Write{Caller: f.as(), Ino: f.n, Size: uint64(off + n)})
	return err
}

func (f *file) Seek(ctx context.Context, off int64, whence int) (int64, error) {
	at, err := f.Client.Seek(ctx, f.n, uint64(off), whence == unix.SEEK_HOLE)
	return int64(at), err
}

func (f *file) Copy(ctx context.Context, to mount.File, from, at, n int64) (int64, error) {
	r, err := f.Client.Copy(ctx, &machine.Copy{Caller: f.as(), From: f.n, FromOff: uint64(from), To: to.(*file).n, ToOff: uint64(at), Len: uint64(n)})
	return int64(r.Len), err
}

func (f *file) Close() error {
	f.closed <- f.n
	return nil
}

// put makes a file with some bytes, or replaces the bytes.
func (r *rows) put(t *testing.T, name, data string) machine.Ino {
	m, err := r.Make(t.Context(), &machine.Make{Dir: machine.Root, Name: name, Type: machine.TypeFile, Mode: 0o666})
	require.NoError(t, err)
	_, err = r.SetAttr(t.Context(), &machine.SetAttr{Ino: m.Ino, Set: machine.SetSize})
	require.NoError(t, err)
	_, err = (&file{rows: r, n: m.Ino}).Write(t.Context(), []byte(data), 0)
	require.NoError(t, err)
	return m.Ino
}
