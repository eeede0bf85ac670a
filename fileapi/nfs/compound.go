package nfs

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/fattr"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/fileapi/nfs/oncrpc"
	"github.com/cairn-storage/cairn/fileapi/nfs/xdr"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxOperations bounds the operations of a compound.
	maxOperations = 32
	maxTag        = 1024

	// cutOffTime is how long a node tries to reach a client's record and leases. After that it takes itself to be
	// cut off, and closes the connection.
	cutOffTime = 10 * time.Second
	// retryTime is how long an operation is repeated after transient errors.
	retryTime = 30 * time.Second
)

// compound is a request at work.
type compound struct {
	*Server
	call *oncrpc.Call
	args *xdr.Reader
	out  *xdr.Writer

	count, index uint32 // of its operations, and of the one that runs
	op           running
	main         nfsv4.NfsOpnum4 // the operation that metrics name

	session        *session // nil before SEQUENCE
	current, saved *file    // nil: there is none
	repeated       bool     // some of its commands may have been sent before
	unpaced        []payment
}

// running is the current operation of a compound.
type running struct {
	number   nfsv4.NfsOpnum4
	args     []byte         // the request, from its arguments on
	commands uint32         // that this attempt has named
	staged   *machine.Write // by an earlier attempt at a WRITE
}

// compound runs the procedure COMPOUND.
func (s *Server) compound(ctx context.Context, call *oncrpc.Call) error {
	began := time.Now()
	c := &compound{Server: s, call: call, args: &call.Args, out: &call.Reply, main: nfsv4.OP_SEQUENCE}
	tag, minor := c.args.Opaque(), c.args.Uint32()
	c.count = c.args.Uint32()
	if c.args.Bad || len(tag) > maxTag {
		return oncrpc.ErrGarbage
	}
	overall := c.out.Reserve()
	c.out.Opaque(tag)
	results := c.out.Reserve()
	status := nfserr.OK
	if minor != minorVersion {
		status = nfserr.MinorVersMismatch
	}
	for ; c.index < c.count && status == nfserr.OK; c.index++ {
		var err error
		status, err = c.next(ctx)
		if err != nil {
			return err
		}
	}
	c.out.Set(overall, uint32(status))
	c.out.Set(results, c.index)
	settle(ctx, c)
	s.metrics.observe(c.main, began)
	return nil
}

// next runs an operation and writes its result. An error means that the request must get no reply.
func (c *compound) next(ctx context.Context) (nfserr.Status, error) {
	number := nfsv4.NfsOpnum4(c.args.Uint32())
	if number < nfsv4.OP_ACCESS || int(number) >= len(operations) {
		number = nfsv4.OP_ILLEGAL
	}
	c.out.Uint32(uint32(number))
	result := c.out.Reserve()
	ctx, counted := c.cfg.Tally.Begin(ctx, c.subject(number))
	err := c.run(ctx, number)
	counted.End(err)
	if repeatable(err) {
		if !errors.Is(context.Cause(ctx), io.EOF) {
			c.metrics.failed.Inc()
		}
		return 0, err
	}
	status := c.statusOf(err)
	if status == nfserr.OK || status == nfserr.Denied { // these have a body
		c.out.Set(result, uint32(status))
		return status, nil
	}
	c.out.Rewind(result)
	c.out.Uint32(uint32(status))
	if number == nfsv4.OP_SETATTR {
		fattr.Mask{}.Encode(c.out)
	}
	return status, nil
}

// subject returns what an operation counts as.
func (c *compound) subject(number nfsv4.NfsOpnum4) served.Subject {
	of := served.Subject{Kind: store.KindFile, Write: int(number) < len(operations) && operations[number].needs == writing}
	if c.current != nil && c.current.export != nil && c.current.export.Mount != nil { // a revoked export has none
		of.Name = c.current.export.Mount.Filesystem
	}
	return of
}

func (c *compound) run(ctx context.Context, number nfsv4.NfsOpnum4) error {
	if c.args.Bad {
		return nfserr.BadXDR
	}
	op, err := admit(c, number)
	if err != nil {
		return err
	}
	if operations[c.main].helper {
		c.main = number
	}
	if c.session == nil { // afterwards, renewals notice that the node is cut off
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, cutOffTime)
		defer cancel()
	}
	c.op = running{number: number, args: c.args.Rest}
	start := c.out.Mark()
	err = withRetries(ctx, func() error {
		c.args.Rest = c.op.args
		c.op.commands = 0
		c.out.Rewind(start)
		err := op.handler(ctx, c)
		c.repeated = c.repeated || repeatable(err)
		if s := c.session; repeatable(err) && s != nil && s.client.Abandoned(s.id, s.slot, s.sequence) {
			return nfserr.SeqMisordered // nobody reads it
		}
		return err
	})
	if err != nil {
		return err
	}
	_, err = c.reserve(ctx, 0)
	return err
}

// reserve waits for the memory to add up to n bytes to the reply, and returns how many the session allows.
func (c *compound) reserve(ctx context.Context, n int) (int, error) {
	if c.session == nil {
		return n, nil
	}
	room := c.session.maxReply - c.out.Len()
	if room < 0 {
		return 0, c.session.tooBig
	}
	n = min(n, room)
	size := c.out.Len() + n
	if size > oncrpc.SmallRecord && !c.last() { // it cannot reserve again
		size = c.session.maxReply
	}
	return n, c.call.Reserve(ctx, size)
}

func (c *compound) last() bool { return c.index == c.count-1 }

// statusOf returns the status of an error, and logs it if it is the cluster's fault.
func (c *compound) statusOf(err error) nfserr.Status {
	status := nfserr.Of(err)
	if (status == nfserr.IO || status == nfserr.ServerFault) && !errors.Is(err, status) {
		c.metrics.failed.Inc()
		c.cfg.Logger.Error("an NFS operation failed", "client", c.call.Address, "err", err)
	}
	return status
}

func repeatable(err error) bool { return nfserr.Transient(err) || store.Is(err, store.KindConflict) }

// withRetries calls f until it has a definite result, or for retryTime.
func withRetries(ctx context.Context, f func() error) error {
	backoff := retry.Jittered(10*time.Millisecond, 500*time.Millisecond, 0.5)
	for began := time.Now(); ; {
		err := f()
		if err != nil && ctx.Err() != nil { // whatever the store has made of that
			return ctx.Err()
		}
		if !repeatable(err) || time.Since(began) > retryTime || backoff.Wait(ctx) != nil {
			return err
		}
	}
}
