package blockdev

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// The transmission flags that the kernel is given. Without that for FLUSH, it treats the device
// as having no volatile cache.
const (
	flagHasFlags    = 1 << 0
	flagReadOnly    = 1 << 1
	flagTrim        = 1 << 5
	flagWriteZeroes = 1 << 6
)

// orphanSeconds is how long requests wait for a process to resume the device.
const orphanSeconds = 7 * 24 * 60 * 60

func createNBD(name string, disk Disk, readOnly bool) (*Server, error) {
	flags := uint64(flagHasFlags | flagTrim | flagWriteZeroes)
	if readOnly {
		flags = flagHasFlags | flagReadOnly
	}
	s := &Server{Device: Device{Name: name, Driver: NBD}, disk: disk}
	reply, err := s.connect(nbdConnect, readOnly, func(e *netlink.AttributeEncoder) {
		e.Uint64(attrSize, uint64(disk.Size()))
		e.Uint64(attrBlockSize, 512)
		e.Uint64(attrServerFlags, flags)
		e.Uint64(attrTimeout, 0) // a slow request never ends the connection
		e.Uint64(attrDeadTimeout, orphanSeconds)
		e.String(attrBackend, prefix+name)
	})
	if err == nil && len(reply[attrIndex]) != 4 {
		err = errors.New("the kernel did not name it")
	}
	if err != nil {
		return nil, fmt.Errorf("create an NBD device: %w", err)
	}
	s.Path = fmt.Sprintf("/dev/nbd%d", binary.NativeEndian.Uint32(reply[attrIndex]))
	if s.attribute("backend") != prefix+name { // the kernel cannot keep the name
		return nil, errors.Join(errNoNBD, removeNBD(s.Device))
	}
	return s, nil
}

func resumeNBD(d Device, disk Disk) (*Server, error) {
	s := &Server{Device: d, disk: disk}
	// The size is set later: that may wait for the requests that need this socket.
	if _, err := s.connect(nbdReconfigure, d.ReadOnly(), d.identify); err != nil {
		return nil, fmt.Errorf("reconnect %s: %w (if it was unmapped by force, unmount it first)", d.Path, err)
	}
	return s, nil
}

// connect serves one end of a socket pair, and sends a command that gives the kernel the other.
func (s *Server) connect(command uint8, readOnly bool, fill func(*netlink.AttributeEncoder)) (map[uint16][]byte, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(pair[1])
	ours := os.NewFile(uintptr(pair[0]), "nbd")
	defer ours.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		return nil, err
	}
	done := make(chan error, 1)
	s.Done = done
	go func() { done <- nbd.ServeAttached(conn, export{s.disk, readOnly}) }()
	return nbdCommand(command, func(e *netlink.AttributeEncoder) {
		fill(e)
		e.Nested(attrSockets, func(e *netlink.AttributeEncoder) error {
			e.Nested(attrSocketItem, func(e *netlink.AttributeEncoder) error {
				e.Uint32(attrSocketFD, uint32(pair[1]))
				return nil
			})
			return nil
		})
	})
}

func (d Device) identify(e *netlink.AttributeEncoder) {
	index, _ := strconv.ParseUint(strings.TrimPrefix(d.Path, "/dev/nbd"), 10, 32) // the kernel chose the path
	e.Uint32(attrIndex, uint32(index))
	e.String(attrBackend, prefix+d.Name)
}

func resizeNBD(d Device, size int64) error {
	_, err := nbdCommand(nbdReconfigure, func(e *netlink.AttributeEncoder) {
		d.identify(e)
		e.Uint64(attrSize, uint64(size))
	})
	return err
}

func removeNBD(d Device) error {
	_, err := nbdCommand(nbdDisconnect, d.identify)
	return err
}

// export is a disk as the NBD server needs it.
type export struct {
	Disk
	readOnly bool
}

// kinds are the errors that NBD can report apart from EIO.
var kinds = map[unix.Errno]store.ErrKind{unix.ENOSPC: store.KindNoSpace, unix.EPERM: store.KindDenied}

func (export) result(err error) error {
	if kind, ok := kinds[errnoOf(err)]; ok {
		return &store.Error{Op: "use volume", Kind: kind}
	}
	return err
}

func (e export) Info() nbd.Info { return nbd.Info{Size: e.Size(), ReadOnly: e.readOnly} }

func (e export) Read(ctx context.Context, p []byte, off int64, _ *nbd.Holes) error {
	return e.result(e.Disk.Read(ctx, p, off))
}

func (e export) Write(ctx context.Context, p []byte, off int64, _ bool) error {
	defer arena.Put(p)
	return e.result(e.Disk.Write(ctx, p, off))
}

func (e export) Trim(ctx context.Context, off, n int64, _ bool) error {
	return e.result(e.Disk.Trim(ctx, off, n))
}

func (e export) Zero(ctx context.Context, off, n int64, _ nbd.ZeroMode) error {
	return e.result(e.Disk.Zero(ctx, off, n))
}

func (export) Flush(context.Context) error               { return nil }
func (export) Cache(context.Context, int64, int64) error { return nil }
func (export) Detach()                                   {}

// Extents reports everything as allocated. The kernel never asks.
func (export) Extents(_ context.Context, _ nbd.MetaContext, _, n int64) iter.Seq2[nbd.Extent, error] {
	return func(yield func(nbd.Extent, error) bool) { yield(nbd.Extent{Length: n}, nil) }
}
