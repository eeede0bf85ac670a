package nfs

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"

	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/fileapi/nfs/oncrpc"
	"github.com/cairn-storage/cairn/internal/retry"
)

// session is a request's place in its NFS session.
type session struct {
	client         *clients.Client
	id             clients.SessionID
	slot, sequence uint32
	slots          uint32
	maxReply       int
	tooBig         nfserr.Status // for a longer reply
}

func sequence(ctx context.Context, c *compound) error {
	var args nfsv4.Sequence4args
	if !c.args.Get(&args) {
		return nfserr.BadXDR
	}
	client, s, err := c.clients.Find(ctx, args.SaSessionid)
	switch {
	case err != nil:
		return err
	case c.call.Size > int(s.MaxRequest):
		return nfserr.ReqTooBig
	case c.count > s.MaxOperations:
		return nfserr.TooManyOps
	}
	if err := client.Sequence(s, args.SaSlotid, args.SaSequenceid); err != nil {
		return err
	}
	keepLeases(ctx, c, client)
	c.session = &session{
		client: client, id: s.ID, slot: args.SaSlotid, sequence: args.SaSequenceid, slots: s.Slots, maxReply: int(s.MaxResponse), tooBig: nfserr.RepTooBig,
	}
	if args.SaCachethis && s.MaxCached < s.MaxResponse {
		c.session.maxReply, c.session.tooBig = int(s.MaxCached), nfserr.RepTooBigToCache
	}
	// No status flag reports a lost lease, because Linux would give up its locks in all other exports too.
	result := nfsv4.Sequence4resok{
		SrSessionid: s.ID, SrSequenceid: args.SaSequenceid, SrSlotid: args.SaSlotid, SrHighestSlotid: s.Slots - 1, SrTargetHighestSlotid: s.Slots - 1,
	}
	c.repeated = c.call.Shared.(*connection).note(c.session)
	c.out.Put(&result)
	return ctx.Err()
}

// slowRequest is how often a request that is still running looks after its client's leases.
const slowRequest = 2 * time.Second

// keepLeases renews a client's leases when that is due, now and for as long as the request runs: a client
// whose slots all wait cannot renew them itself. Only a request that does nothing else waits for that.
func keepLeases(ctx context.Context, c *compound, client *clients.Client) {
	r := &renewer{client: client, call: c.call}
	due := client.RenewalDue()
	if due && c.count == 1 {
		r.renew(ctx)
	} else if due {
		c.tasks.start(r.renew)
	}
	slow := time.AfterFunc(slowRequest, func() { c.tasks.start(r.untilAnswered) })
	c.call.Defer(func() {
		r.answered.Store(true)
		slow.Stop()
	})
}

// renewer renews leases on behalf of one request.
type renewer struct {
	client   *clients.Client
	call     *oncrpc.Call
	answered atomic.Bool
}

func (r *renewer) untilAnswered(ctx context.Context) {
	for ctx.Err() == nil && !r.answered.Load() {
		if r.client.RenewalDue() {
			r.renew(ctx)
		}
		_ = retry.Sleep(ctx, slowRequest)
	}
}

// renew closes the connection if it fails, because clients retransmit only on a new one.
func (r *renewer) renew(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, cutOffTime)
	defer cancel()
	err := withRetries(ctx, func() error { return r.client.Renew(ctx, r.call.Address) })
	if nfserr.Transient(err) {
		r.call.HangUp(fmt.Errorf("renew leases: %w", err))
	}
}
