package nfs

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"
	"github.com/cespare/xxhash/v2"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// recallTime is how long an operation waits for mounts to return their leases. Then the client is told
// to try again, which frees the request's slot and memory.
const recallTime = 5 * time.Second

// nextName names the next command of the current operation. Every node derives the same name from the
// same request. A slot is a client of the metadata groups: its next request makes them forget this one's replies.
func nextName(c *compound) store.CommandName {
	s := c.session
	slot := xxhash.Sum64(binary.BigEndian.AppendUint32(s.id[:], s.slot))
	request := uint64(s.sequence) << 32
	c.op.commands++
	return store.CommandName{
		Client: slot>>2 | 1<<62, // among the numbers of mounts, which are random too
		Seq:    request | uint64(fingerprint(c)+c.op.commands),
		Low:    request,
	}
}

// fingerprint identifies the current operation, whose arguments have been read. Old Linux clients reuse the
// sequence number of an interrupted request for another one, which must not get its reply.
func fingerprint(c *compound) uint32 {
	args := c.op.args[:len(c.op.args)-len(c.args.Rest)]
	if c.op.number == nfsv4.OP_WRITE { // a mapped page may change between two transmissions
		args = args[:writeHeader]
	}
	b := machine.BE64(uint64(c.index), uint64(c.op.number), uint64(c.call.User.UID), xxhash.Sum64(args))
	for _, f := range []*file{c.current, c.saved} {
		if f != nil {
			b = append(b, machine.BE64(uint64(f.handle().FS), uint64(f.ino))...)
		}
	}
	return uint32(xxhash.Sum64(b))
}

// namedRows sends all commands under one name.
type namedRows struct {
	store.NamedRows
	name store.CommandName
}

func (r namedRows) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	return r.DoNamed(ctx, r.name, ns, key, cmd, placed...)
}

// apply runs a command exactly once, in the export of f and as its user. Unless the error is transient,
// every copy of the request has the same result.
func apply(ctx context.Context, c *compound, f *file, x *machine.NFS) (*machine.Outcome, error) {
	return applyUnless(ctx, c, f, x, nil)
}

// applyUnless is apply for a command whose preparation may have failed. That failure counts only if no
// earlier copy of the request has succeeded.
func applyUnless(ctx context.Context, c *compound, f *file, x *machine.NFS, err error) (out *machine.Outcome, _ error) {
	named := machine.NewClient(namedRows{c.cfg.Store, nextName(c)}, f.export.Key.FS)
	*x.Op.Sender() = f.who
	c.current.forgetAttr()
	c.saved.forgetAttr()
	if err == nil && acquires(x.Op) {
		err = c.session.client.Acquire(ctx, f.lease)
	}
	if err == nil {
		out, err = send(ctx, named, f.rows, x)
	}
	err = checkLease(ctx, c, f, err)
	if errors.Is(err, nfserr.Expired) && x.State.Number == 0 {
		err = nfserr.Delay // it relies on nothing that was lost, and the next request gets a new lease
	}
	if err != nil && !nfserr.Transient(err) {
		out, err = named.NFS(ctx, &machine.NFS{Op: &machine.NFSReject{Route: x.Route(), Status: uint32(c.statusOf(err))}})
	}
	if err == nil && out.Rejected != 0 {
		return nil, nfserr.Status(out.Rejected)
	}
	return out, err
}

// acquires reports whether an operation may add an open or a lock.
func acquires(op machine.NFSOp) bool {
	switch op := op.(type) {
	case *machine.NFSOpen:
		return true
	case *machine.NFSCreate:
		return op.Open.Access != 0
	case *machine.NFSLock:
		return !op.Unlock && !op.Dequeue
	}
	return false
}

// send sends a command, and recalls the leases that are in its way.
func send(ctx context.Context, named, rows *machine.Client, x *machine.NFS) (*machine.Outcome, error) {
	backoff := retry.Exponential(machine.FirstPause, 200*time.Millisecond)
	for began := time.Now(); ; {
		out, err := named.NFS(ctx, x)
		if store.ReasonOf(err) != machine.ReasonRecall {
			return out, err
		}
		rows.RecallFor(ctx, x)
		if time.Since(began) > recallTime {
			return nil, nfserr.Delay
		}
		if err := backoff.Wait(ctx); err != nil {
			return nil, err
		}
	}
}

// checkLease passes on the error of a command or query. If it says that the lease has expired, the client
// loses that lease.
func checkLease(ctx context.Context, c *compound, f *file, err error) error {
	if store.ReasonOf(err) != machine.ReasonSession {
		return err
	}
	if err := c.session.client.Detach(ctx, f.lease); err != nil {
		return err
	}
	return nfserr.Expired
}
