package blob

import (
	"context"
	"fmt"
	"math/bits"
	"time"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/stack"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const (
	// grace is how long a put that could be acknowledged waits for the shards
	// that are still missing.
	grace = 250 * time.Millisecond
	// patience is how long a put waits for the rule to be met before it goes to
	// another group, around those that have not answered.
	patience = 2 * time.Second
	// writeTimeout ends a shard write that nobody waits for any more.
	writeTimeout = 15 * time.Second
)

// putJob writes one blob to one placement group.
type putJob struct {
	c      *Client
	topo   *placement.Topology
	policy placement.Policy
	pg     *placement.PG
	whole  bool // all holders were usable when the group was picked
	ref    store.Ref

	reserve    bool   // its shards may use the disks' reserve
	nearlyFull uint16 // shards whose disks may have no space for them

	acked  uint16 // shards that are fsynced
	failed uint16 // shards that will not be, at first those whose disks are away
	full   uint16 // of these, those that were refused for lack of space
	fenced bool   // a holder knows a newer row
}

// result is the outcome of one shard write.
type result struct {
	shard int
	err   error
}

// run writes all shards and waits until the blob may be acknowledged.
func (j *putJob) run(ctx context.Context, owner store.Owner, payload []byte) (store.Placed, error) {
	shards, bufs, err := j.c.cut(j.policy, payload)
	defer func() {
		for _, b := range bufs {
			pinned.free(b)
		}
	}()
	if err != nil {
		return store.Placed{}, err
	}
	var sums []uint32
	sums, j.ref.CRC = sum(shards, int(j.policy.K), len(payload))
	j.c.killpoint.At("put/encoded")
	results := make(chan result, len(shards)) // room for all: late writers never block
	held := append([][]byte{payload}, bufs...)
	writes, cancel := context.WithTimeout(j.c.life, writeTimeout)
	defer j.finish(results, int64(len(payload)), cancel)
	for i := range shards {
		if j.failed&(1<<i) != 0 {
			continue // its disk is known to be away
		}
		for _, b := range held {
			pinned.hold(b, 1)
		}
		j.c.running.Go(func() {
			stack.Grow()
			err := j.write(writes, i, owner, shards[i], sums[i], len(payload))
			for _, b := range held {
				pinned.drop(b)
			}
			results <- result{i, err}
		})
	}
	return j.wait(ctx, results)
}

// finish lets the writes that outlive the put go on: a shard that comes late is one
// less to repair. They pin the blob's buffers, so those beyond maxLate are canceled.
func (j *putJob) finish(results <-chan result, size int64, cancel context.CancelFunc) {
	late := bits.OnesCount16(j.policy.All() &^ (j.acked | j.failed))
	if late == 0 || !j.c.late.TryAcquire(size) {
		cancel()
		return
	}
	j.c.running.Go(func() {
		defer cancel()
		defer j.c.late.Release(size)
		for range late {
			<-results
		}
	})
}

// write sends one shard.
func (j *putJob) write(ctx context.Context, shard int, owner store.Owner, body []byte, crc uint32, blobLen int) error {
	node, ok := j.topo.NodeOf(j.pg.Holders[shard])
	if !ok {
		return store.Errorf(store.KindUnavailable, "put shard", "disk %d is not in the map", j.pg.Holders[shard])
	}
	if j.reserve {
		ctx = capacity.WithReserve(ctx)
	}
	sh := disk.Shard{
		ShardID: disk.ShardID{Blob: j.ref.Blob, Index: j.pg.Encoding.Index(shard)},
		K:       j.policy.K, M: j.policy.M, BlobLen: uint32(blobLen), Owner: owner,
	}
	err := j.c.shards.Write(ctx, node.ID, j.pg.Holders[shard], sh, j.pg.Gen, body, crc)
	switch {
	case store.ReasonOf(err) == data.ReasonHung:
		j.c.peers.noteHung(j.pg.Holders[shard], j.c.clock())
	case notReached(err) && j.hung()&(1<<shard) == 0: // a hung disk says nothing about its node
		j.c.peers.failed(node.ID, j.c.clock())
	}
	return err
}

// wait collects results until all shards are there, or the rule is met and
// either nothing more can come or the grace is over.
func (j *putJob) wait(ctx context.Context, results <-chan result) (store.Placed, error) {
	all := j.policy.All()
	var late <-chan time.Time
	var firstErr error
	stuck := time.NewTimer(patience)
	defer stuck.Stop()
	for {
		select {
		case r := <-results:
			if r.err == nil {
				j.acked |= 1 << r.shard
				j.c.killpoint.At("put/shard-acknowledged")
			} else {
				j.failed |= 1 << r.shard
				if store.Is(r.err, store.KindNoSpace) {
					j.full |= 1 << r.shard
				}
				j.fenced = j.fenced || store.Is(r.err, store.KindStaleMap)
				firstErr = first(firstErr, r.err)
			}
		case <-late:
			if !j.enough() {
				return store.Placed{}, j.tooFew(firstErr)
			}
			j.avoidLaggards()
			return j.placed(), nil
		case <-stuck.C:
			j.nearlyFull = 0 // a disk that is silent for so long counts as down
			if !j.enough() && (j.goAround() || j.needsHungDisk()) {
				j.avoidLaggards()
				return store.Placed{}, j.tooFew(firstErr)
			}
			stuck.Reset(patience)
		case <-ctx.Done():
			return store.Placed{}, &store.Error{Op: "put blob", Kind: store.KindOf(ctx.Err()), Err: ctx.Err()}
		}
		switch {
		case j.acked == all:
			return j.placed(), nil
		case j.acked|j.failed == all && j.enough():
			return j.placed(), nil
		case j.acked|j.failed == all, !j.possible() && j.full == 0:
			return store.Placed{}, j.tooFew(firstErr)
		case late == nil && (j.enough() && !j.awaitsSpace() || !j.possible()): // in the latter case, to learn which disks are full
			t := time.NewTimer(grace)
			defer t.Stop()
			late = t.C
		}
	}
}

// awaitsSpace reports whether a nearly full disk has yet to respond. It gets no grace period but
// all of patience: if its late response were "no space", the shard could never be backfilled.
func (j *putJob) awaitsSpace() bool { return j.nearlyFull&^(j.acked|j.failed) != 0 }

// goAround reports whether the disks that have answered could take a blob alone.
// If not, too many are slow for it to be their own fault, and waiting is best.
func (j *putJob) goAround() bool {
	return j.policy.AckedAt(placement.LevelNode, j.pg, j.topo, j.acked)
}

// hung has a bit for each shard whose disk is known to hang.
func (j *putJob) hung() (shards uint16) {
	for i, d := range j.pg.Holders {
		if j.c.live.Disk(d).GetHung() {
			shards |= 1 << i
		}
	}
	return shards
}

// needsHungDisk reports whether the rule cannot be met until a hung disk responds.
func (j *putJob) needsHungDisk() bool {
	return !j.meets(j.acked | j.policy.All()&^(j.failed|j.hung()))
}

// avoidLaggards steers the next puts around nodes that made this one wait.
func (j *putJob) avoidLaggards() {
	hung := j.hung()
	for i, d := range j.pg.Holders {
		if hung&(1<<i) != 0 {
			j.c.peers.noteHung(d, j.c.clock()) // the table may be older than the heartbeat
		} else if node, ok := j.topo.NodeOf(d); ok && (j.acked|j.failed)&(1<<i) == 0 {
			j.c.peers.lagged(node.ID, j.c.clock())
		}
	}
}

func first(a, b error) error {
	if a != nil {
		return a
	}
	return b
}

// enough applies the acknowledgement rule. A group that was picked although
// some of its holders are away, because no other group is left, is held to the
// rule at node level, or at disk level on one machine: better two copies of three than an error.
func (j *putJob) enough() bool { return j.meets(j.acked) }

// possible reports whether the shards still under way could meet the rule.
func (j *putJob) possible() bool { return j.meets(j.policy.All() &^ j.failed) }

func (j *putJob) meets(mask uint16) bool {
	if j.full != 0 {
		return false
	}
	if j.whole {
		return j.policy.Acked(j.pg, j.topo, mask)
	}
	return j.policy.AckedAt(j.policy.PartialLevel(), j.pg, j.topo, mask)
}

// placed is the receipt.
func (j *putJob) placed() store.Placed {
	j.c.killpoint.At("put/placed")
	return store.Placed{Ref: j.ref, Gen: j.pg.Gen, Missing: j.policy.All() &^ j.acked}
}

// addFull adds the disks that had no space for their shard to a set, which may be nil.
func (j *putJob) addFull(set diskSet) diskSet {
	if set == nil {
		set = diskSet{}
	}
	for i, d := range j.pg.Holders {
		if j.full&(1<<i) != 0 {
			set[d] = true
		}
	}
	return set
}

// tooFew is the error of a group that could not take the blob safely. That there is no
// space cannot be told from one group; see [table.refusal].
func (j *putJob) tooFew(cause error) error {
	return &store.Error{
		Op: "put blob", Kind: store.KindUnavailable, Resource: fmt.Sprintf("placement group %d", j.pg.ID), Err: cause,
		Hint: "too few shards were written to survive a failure; see `cairn status`",
	}
}
