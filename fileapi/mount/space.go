package mount

import (
	"context"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func refuse(kind store.ErrKind, reason, format string, args ...any) error {
	return &store.Error{Op: "use file", Kind: kind, Reason: reason, Resource: fmt.Sprintf(format, args...)}
}

func badStretch(off, n int64) error {
	return refuse(store.KindInvalid, machine.ReasonArgument, "%d bytes from %d on", n, off)
}

func tooBig(n machine.Ino) error { return refuse(store.KindTooLarge, machine.ReasonSize, "%v", n) }

// settled returns when the file can be changed in its rows: all that was written is there.
func (h *handle) settled(ctx context.Context) error {
	if err := h.usable(ctx); err != nil {
		return err
	}
	return h.n.sync(ctx)
}

func (h *handle) Allocate(ctx context.Context, off, n int64, mode uint32) error {
	if off < 0 || n <= 0 {
		return badStretch(off, n)
	}
	if err := h.settled(ctx); err != nil {
		return err
	}
	keep := mode&unix.FALLOC_FL_KEEP_SIZE != 0
	at, size := uint64(off), uint64(n)
	c := h.fs.leases.change(h.n.no, data)
	defer func() { c.end(nil) }()
	var err error
	switch mode &^ unix.FALLOC_FL_KEEP_SIZE {
	case 0:
		if keep {
			return nil
		}
		_, err = do(ctx, h.fs, true, func(ctx context.Context, s machine.SessionID) (*machine.Written, error) {
			return h.fs.rows.Write(ctx, &machine.Write{Caller: h.as(s), Ino: h.n.no, Size: at + size})
		})
	case unix.FALLOC_FL_PUNCH_HOLE, unix.FALLOC_FL_ZERO_RANGE:
		_, err = do(ctx, h.fs, true, func(ctx context.Context, s machine.SessionID) (*machine.Attr, error) {
			return h.fs.rows.Punch(ctx, &machine.Punch{Caller: h.as(s), Ino: h.n.no, Off: at, Len: size, Extend: !keep})
		})
	case unix.FALLOC_FL_COLLAPSE_RANGE, unix.FALLOC_FL_INSERT_RANGE:
		_, err = do(ctx, h.fs, false, func(ctx context.Context, s machine.SessionID) (*machine.Attr, error) {
			return h.fs.rows.Shift(ctx, &machine.Shift{
				Caller: h.as(s), Ino: h.n.no, Off: at, Len: size, Insert: mode&unix.FALLOC_FL_INSERT_RANGE != 0,
			})
		})
	default:
		return refuse(store.KindInvalid, machine.ReasonSupport, "fallocate mode %#x", mode)
	}
	h.n.committed()
	return err
}

// as returns who has opened the file, in a session.
func (h *handle) as(s machine.SessionID) machine.Caller {
	who := h.who
	who.Session = s
	return who
}

func (h *handle) Seek(ctx context.Context, off int64, whence int) (int64, error) {
	if off < 0 {
		return 0, refuse(store.KindNotFound, machine.ReasonEnd, "offset %d", off)
	}
	if whence != unix.SEEK_DATA && whence != unix.SEEK_HOLE {
		return 0, refuse(store.KindInvalid, machine.ReasonArgument, "whence %d", whence)
	}
	if err := h.settled(ctx); err != nil {
		return 0, err
	}
	at, err := ask(ctx, func(ctx context.Context) (uint64, error) {
		return h.fs.rows.Seek(ctx, h.n.no, uint64(off), whence == unix.SEEK_HOLE)
	})
	return int64(at), err
}

func (h *handle) Copy(ctx context.Context, to File, from, at, n int64) (int64, error) {
	t, ok := to.(*handle)
	if !ok || t.fs != h.fs {
		return 0, refuse(store.KindInvalid, machine.ReasonSupport, "a copy to another filesystem")
	}
	if from < 0 || at < 0 || n < 0 {
		return 0, badStretch(min(from, at), n)
	}
	for _, f := range []*handle{h, t} {
		if err := f.settled(ctx); err != nil {
			return 0, err
		}
	}
	defer t.n.committed()
	c := h.fs.leases.change(t.n.no, data)
	defer func() { c.end(nil) }()
	done := int64(0)
	for done < n {
		r, err := do(ctx, h.fs, true, func(ctx context.Context, s machine.SessionID) (*machine.Copied, error) {
			return h.fs.rows.Copy(ctx, &machine.Copy{
				Caller: t.as(s), From: h.n.no, FromOff: uint64(from + done), To: t.n.no, ToOff: uint64(at + done), Len: uint64(n - done),
			})
		})
		if err != nil && done > 0 {
			return done, nil
		}
		if store.ReasonOf(err) == machine.ReasonExtents {
			return 0, refuse(store.KindInvalid, machine.ReasonSupport, "%v is too fragmented to be copied by reference", h.n.no)
		}
		if err != nil || r.Len == 0 {
			return done, err
		}
		done += int64(r.Len)
	}
	return done, nil
}
