package oncrpc

import (
	"context"
	"errors"
	"net/netip"

	"github.com/buildbarn/go-xdr/pkg/protocols/rpcv2"

	"github.com/cairn-storage/cairn/fileapi/nfs/xdr"
	"github.com/cairn-storage/cairn/internal/arena"
)

// ErrGarbage is returned by a procedure that cannot decode its arguments.
var ErrGarbage = errors.New("malformed arguments")

const (
	// Version is that of the RPC protocol.
	Version = 2
	// nobody is the user and group of a call without credentials.
	nobody    = 65534
	maxGroups = 16
	maxHost   = 255
)

// User is who a client says makes a call.
type User struct {
	Host     string
	UID, GID uint32
	Groups   []uint32
}

// Call is a request with its reply. It belongs to the goroutine of its procedure.
type Call struct {
	Address netip.Addr // of the client
	User    User
	Size    int // of the record; if it exceeds [MaxRecord], Args is cut short
	Args    xdr.Reader
	Reply   xdr.Writer
	// Shared is the same for all calls of a connection; see [Config.NewShared].
	Shared any
	// HangUp closes the connection. Any goroutine may call it at any time.
	HangUp func(cause error)

	record   []byte
	charge   charge
	deferred []func()
}

// Reserve waits until there is memory for a reply of size bytes. Only the first large reservation of a call counts.
func (c *Call) Reserve(ctx context.Context, size int) error {
	if size <= SmallRecord || c.charge.held[largeReplies] > 0 {
		return nil
	}
	return c.charge.take(ctx, largeReplies, min(size, MaxRecord))
}

// Defer has f called when the reply is sent or dropped.
func (c *Call) Defer(f func()) { c.deferred = append(c.deferred, f) }

// ReleaseArgs frees the request's memory before the call ends. Slices of Args are invalid afterwards.
func (c *Call) ReleaseArgs() {
	if len(c.record) > SmallRecord {
		arena.Put(c.record)
	}
	c.record, c.Args.Rest = nil, nil
	c.charge.release(largeCalls)
}

func (c *Call) allocate(ctx context.Context, size int) error {
	if size <= SmallRecord {
		c.record = make([]byte, size)
		return nil
	}
	if err := c.charge.take(ctx, largeCalls, size); err != nil {
		return err
	}
	c.record = arena.Get(size)
	return nil
}

func (c *Call) finish() {
	for _, f := range c.deferred {
		f()
	}
	c.ReleaseArgs()
	c.charge.release(largeReplies)
	c.charge.release(smallCalls)
}

// dispatch checks a call's header, and runs its procedure or writes the refusal.
func dispatch(ctx context.Context, cfg *Config, c *Call) error {
	r, w := &c.Args, &c.Reply
	xid, kind, version := r.Uint32(), rpcv2.MsgType(r.Uint32()), r.Uint32()
	program, programVersion, procedure := r.Uint32(), r.Uint32(), r.Uint32()
	flavor, credential := rpcv2.AuthFlavor(r.Uint32()), r.Opaque()
	_, _ = r.Uint32(), r.Opaque() // the verifier
	if r.Bad || kind != rpcv2.CALL {
		return errors.New("the record is not an RPC call")
	}
	w.Uint32(xid, uint32(rpcv2.REPLY))
	if version != Version {
		w.Uint32(uint32(rpcv2.MSG_DENIED), uint32(rpcv2.RPC_MISMATCH), Version, Version)
		return nil
	}
	if !c.User.decode(flavor, credential) {
		w.Put(rpcv2.MSG_DENIED, rpcv2.AUTH_ERROR, rpcv2.AUTH_BADCRED)
		return nil
	}
	w.Uint32(uint32(rpcv2.MSG_ACCEPTED), uint32(rpcv2.AUTH_NONE), 0)
	switch {
	case program != cfg.Program:
		w.Put(rpcv2.PROG_UNAVAIL)
	case programVersion != cfg.Version:
		w.Uint32(uint32(rpcv2.PROG_MISMATCH), cfg.Version, cfg.Version)
	case int(procedure) >= len(cfg.Procedures):
		w.Put(rpcv2.PROC_UNAVAIL)
	default:
		status := w.Reserve() // SUCCESS
		if err := cfg.Procedures[procedure](ctx, c); !errors.Is(err, ErrGarbage) {
			return err
		}
		w.Rewind(status)
		w.Put(rpcv2.GARBAGE_ARGS)
	}
	return nil
}

func (u *User) decode(flavor rpcv2.AuthFlavor, credential []byte) bool {
	if flavor != rpcv2.AUTH_SYS {
		*u = User{UID: nobody, GID: nobody}
		return flavor == rpcv2.AUTH_NONE
	}
	r := xdr.Reader{Rest: credential}
	r.Uint32() // the stamp
	*u = User{Host: r.Text(), UID: r.Uint32(), GID: r.Uint32()}
	groups := r.Uint32()
	for range min(groups, maxGroups) {
		u.Groups = append(u.Groups, r.Uint32())
	}
	return !r.Bad && groups <= maxGroups && len(u.Host) <= maxHost
}
