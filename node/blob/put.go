package blob

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// maxTries is how many groups a payload is offered to before the caller is told.
const maxTries = 4

// put offers a payload to a few groups. full reports that it failed, and that disks had no room.
func (c *Client) put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (_ store.Placed, full bool, _ error) {
	const op = "put blob"
	if len(payload) == 0 || len(payload) > store.MaxBlob || len(owner.Key) > maxOwnerKey && owner.NS != store.PackNS {
		return store.Placed{}, false, store.Errorf(store.KindInvalid, op, "payload of %d bytes, owner key of %d", len(payload), len(owner.Key))
	}
	if err := c.room.Acquire(ctx, int64(len(payload))); err != nil {
		return store.Placed{}, false, &store.Error{Op: op, Kind: store.KindOf(err), Err: err}
	}
	defer c.room.Release(int64(len(payload)))
	defer c.latencies.add(time.Now())
	var tried []placement.PGID
	var last error
	var refused diskSet
	reserve := capacity.UsesReserve(ctx)
	for began := time.Now(); ; {
		t, err := c.current()
		if err != nil {
			return store.Placed{}, false, err
		}
		policy, ok := t.selectPolicy(class, len(payload))
		if !ok {
			return store.Placed{}, false, &store.Error{Op: op, Kind: store.KindUnavailable, Hint: "the cluster is still forming; see `cairn status`"}
		}
		choices := t.choicesFor(policy, reserve, refused)
		pg, usable := choices.pick(tried)
		if pg == nil && t.unheard && time.Since(began) < firstBeats && retry.Sleep(ctx, tableLife/2) == nil {
			continue
		}
		if pg == nil || len(tried) == maxTries {
			err := t.refusal(policy, choices, last)
			return store.Placed{}, full || store.Is(err, store.KindNoSpace), err
		}
		tried = append(tried, pg.ID)
		w := &putJob{
			c: c, topo: t.topo, policy: policy, pg: pg, reserve: reserve,
			failed: policy.All() &^ usable, whole: usable == policy.All(), nearlyFull: t.nearlyFull.of(pg),
			ref: store.Ref{Blob: c.newID(pg.ID), Len: uint32(len(payload))},
		}
		if owner.NS == store.PackNS {
			if w.ref.Blob, err = c.newPackID(pg.ID, len(payload)); err != nil {
				return store.Placed{}, false, err
			}
		}
		placed, err := w.run(ctx, owner, payload)
		if err == nil || ctx.Err() != nil {
			return placed, false, err
		}
		if w.fenced {
			c.catchUp(ctx) // after a change of policy, all groups of the old one are
		}
		w.discard()
		last, refused, full = err, w.addFull(refused), full || w.full != 0
	}
}

// InClass implements [store.Classifier].
func (c *Client) InClass(ref store.Ref, class store.Class) bool {
	t, err := c.current()
	pg := c.view.PG(placement.PGID(ref.Blob.PG()))
	if err != nil || pg == nil {
		return false
	}
	size := int(ref.Len)
	if ref.Blob.IsMember() {
		_, size = ref.Blob.InPack()
	}
	p, ok := placement.Select(t.policies, class, size)
	return ok && p.ID == pg.Policy
}

// maxOwnerKey is the longest key that fits a shard's header, in bytes.
const maxOwnerKey = 1024

// cut splits a payload into its n shards. bufs are the arena buffers that they
// lie in, beside the payload's own; the caller frees them.
func (c *Client) cut(p placement.Policy, payload []byte) (shards, bufs [][]byte, err error) {
	n, k := p.N(), int(p.K)
	shards = make([][]byte, n)
	if k == 1 && !arena.Owns(payload) { // a late copy may still be read from it
		own := arena.Get(len(payload))
		copy(own, payload)
		payload, bufs = own, append(bufs, own)
	}
	if k == 1 {
		for i := range shards {
			shards[i] = payload
		}
		return shards, bufs, nil
	}
	size := shardLen(len(payload), k)
	if cap(payload) < k*size || !arena.Owns(payload) {
		own := arena.Get(k * size)
		copy(own, payload)
		payload, bufs = own[:len(payload)], append(bufs, own)
	}
	whole := payload[:k*size]
	clear(whole[len(payload):])
	parity := arena.Get(int(p.M) * size)
	bufs = append(bufs, parity)
	for i := range shards {
		if i < k {
			shards[i] = whole[i*size : (i+1)*size : (i+1)*size]
		} else {
			shards[i] = parity[(i-k)*size : (i-k+1)*size : (i-k+1)*size]
		}
	}
	enc, err := c.codes.get(p.K, p.M)
	if err == nil {
		err = enc.Encode(shards)
	}
	if err != nil {
		return nil, bufs, fmt.Errorf("encode blob: %w", err)
	}
	return shards, bufs, nil
}

// sum returns the crc32c of each shard and that of the payload, which the first k
// are cut from. Each byte is read once.
func sum(shards [][]byte, k, payload int) (sums []uint32, whole uint32) {
	sums = make([]uint32, len(shards))
	if k == 1 {
		whole = disk.CRC(shards[0])
		for i := range sums {
			sums[i] = whole
		}
		return sums, whole
	}
	for i, s := range shards {
		n := len(s) // of the payload; what is behind it is padding
		if i < k {
			n = min(max(payload-i*len(s), 0), len(s))
		}
		sums[i] = disk.CRC(s[:n])
		if i < k {
			whole = disk.JoinCRC(whole, sums[i], n)
		}
		if n < len(s) {
			sums[i] = disk.JoinCRC(sums[i], disk.CRC(s[n:]), len(s)-n)
		}
	}
	return sums, whole
}
