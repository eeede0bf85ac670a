package journal

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxHolders is how many holders a segment has at most.
	maxHolders = 3
	// avoidFor is how long a holder that did not answer is avoided by this process,
	// before the cluster has made up its mind about it.
	avoidFor = 5 * time.Second
	// reportTime is how long nodes are waited for that have yet to report, because
	// they or the root's leader have only begun.
	reportTime = 5 * time.Second
	// segmentBytes is about what a new segment adds to a holder.
	segmentBytes = 64 << 20
)

// candidate is a disk that may hold a segment.
type candidate struct {
	id   placement.DiskID
	node placement.NodeID
	zone string
	hung bool    // it completes no writes
	far  int     // 0: this node, 1: its zone, 2: elsewhere
	load float64 // what is in its journal, in segments, and one more
	rank float64 // drawn anew for each segment
}

func (x candidate) local() bool { return x.far == 0 }

// Holders implements [store.Journals].
func (c *Client) Holders() []uint32 {
	var out []uint32
	for _, d := range c.view.Disks() {
		gone := placement.AdminState(d.Admin) == placement.DiskRetired || c.view.Node(placement.NodeID(d.Node)).GetRemoved()
		if !gone && placement.DiskClass(d.Class) != placement.DiskArchive {
			out = append(out, d.Id)
		}
	}
	return out
}

// Leaving implements [store.Journals]. Besides the disks that are being drained, it returns those
// whose journals have left already: the disk is marked out, retired or failed, or has no open journal.
func (c *Client) Leaving() (out []uint32) {
	// To move a journal uses it up, and after a restore a newer backup may need it.
	if c.view.Cluster().GetCollectionHeld() {
		return nil
	}
	plan := c.view.Plan()
	for _, d := range c.view.Disks() {
		id, state := placement.DiskID(d.Id), placement.AdminState(d.Admin)
		drained := state != placement.DiskIn && root.Leaves(plan, placement.NodeID(d.Node), id)
		beat := c.live.Disk(id)
		broken := beat != nil && (beat.Journal == nil || data.Health(beat.Health) == data.Failed)
		if drained || !state.Counted() || broken && placement.DiskClass(d.Class) != placement.DiskArchive {
			out = append(out, d.Id)
		}
	}
	return out
}

// Unsuitable implements [store.Journals]: the disks that hang and those of this node, as far as
// Place does without them.
func (c *Client) Unsuitable() (out []uint32) {
	if c.view.Cluster().GetCollectionHeld() { // see Leaving
		return nil
	}
	all, _ := c.candidates()
	preferred := c.preferred(all)
	for _, x := range all {
		if (x.hung || x.local()) && !slices.ContainsFunc(preferred, func(y candidate) bool { return y.id == x.id }) {
			out = append(out, uint32(x.id))
		}
	}
	return out
}

// Place implements [store.Journals].
func (c *Client) Place(n int) ([][]uint32, error) {
	all, full := c.candidates()
	all = c.preferred(all)
	// One node alone must not hold acknowledged writes just because the others are full.
	if len(full) > 0 && (len(all) == 0 || !several(all) && several(slices.Concat(all, full))) {
		return nil, &store.Error{Op: "place journal", Kind: store.KindNoSpace, Hint: "add disks or delete data"}
	}
	if len(all) == 0 {
		return nil, &store.Error{Op: "place journal", Kind: store.KindUnavailable, Hint: "no disk that is up has a journal; see `cairn status`"}
	}
	if c.awaits(all) {
		return nil, &store.Error{Op: "place journal", Kind: store.KindUnavailable, Hint: "wait a few seconds for the other nodes to report"}
	}
	apart := differ(all)
	out := make([][]uint32, n)
	for i := range out {
		out[i] = pick(all, apart)
	}
	return out, nil
}

// candidates returns the disks that answer and have room; full are those that
// answer and have none.
func (c *Client) candidates() (all, full []candidate) {
	self := c.fabric.Self()
	home := c.view.Node(self).GetZone()
	for _, d := range c.view.Disks() {
		x := candidate{id: placement.DiskID(d.Id), node: placement.NodeID(d.Node), zone: c.view.Node(placement.NodeID(d.Node)).GetZone(), far: 2}
		beat := c.live.Reachable(x.node, x.id)
		if placement.AdminState(d.Admin) != placement.DiskIn || beat == nil || beat.Journal == nil || data.Health(beat.Health) == data.Failed {
			continue
		}
		if beat.Journal.Full {
			full = append(full, x)
			continue
		}
		if x.node == self {
			x.far = 0
		} else if x.zone == home {
			x.far = 1
		}
		x.load = 1 + float64(beat.Journal.Live)/segmentBytes
		x.hung = beat.Hung
		all = append(all, x)
	}
	return all, full
}

// preferred leaves out the candidates that hang or did not answer this process lately. It also leaves
// out this node, if the others can hold all replicas: a takeover needs two of three, so an owner
// that is also a replica would leave no margin for another failure.
func (c *Client) preferred(all []candidate) []candidate {
	all = avoiding(all, func(x candidate) bool { return x.hung })
	all = avoiding(all, func(x candidate) bool { return c.avoids(x.id) })
	others := slices.DeleteFunc(slices.Clone(all), candidate.local)
	if len(pick(others, differ(all))) == maxHolders {
		return others
	}
	return all
}

// avoiding returns the candidates that are not bad. It returns all if that would leave none, or
// one node of several: acknowledged writes would be nowhere else.
func avoiding(all []candidate, bad func(candidate) bool) []candidate {
	good := slices.DeleteFunc(slices.Clone(all), bad)
	if len(good) > 0 && (several(good) || !several(all)) {
		return good
	}
	return all
}

// several reports whether the candidates are on several nodes.
func several(all []candidate) bool {
	return slices.ContainsFunc(all, func(x candidate) bool { return x.node != all[0].node })
}

// awaits reports whether all candidates are on one node, and others may follow at
// any moment. With that node alone, acknowledged writes would be lost.
func (c *Client) awaits(all []candidate) bool {
	if several(all) {
		return false
	}
	return slices.ContainsFunc(c.view.Disks(), func(d *pb.DiskRow) bool {
		state, since := c.live.Node(placement.NodeID(d.Node))
		silent := state == root.Unknown || state == root.Up && c.live.Disk(placement.DiskID(d.Id)) == nil
		return silent && placement.AdminState(d.Admin) == placement.DiskIn && clustertime.Since(since) < reportTime
	})
}

// differ returns by what the holders of a segment must differ: their zones, if
// there are two at least, else their nodes, else the disks.
func differ(all []candidate) (apart func(a, b candidate) bool) {
	zones := func(a, b candidate) bool { return a.zone != b.zone }
	nodes := func(a, b candidate) bool { return a.node != b.node }
	for _, apart := range []func(a, b candidate) bool{zones, nodes} {
		if slices.ContainsFunc(all, func(x candidate) bool { return apart(x, all[0]) }) {
			return apart
		}
	}
	return func(a, b candidate) bool { return a.id != b.id }
}

// pick returns holders for one segment, the nearest first. Among equals, one with
// half the load is drawn twice as often: what is known of the load is a second
// old, and many may be placing.
func pick(all []candidate, apart func(a, b candidate) bool) (out []uint32) {
	for i := range all {
		all[i].rank = rand.ExpFloat64() * all[i].load
	}
	slices.SortFunc(all, func(a, b candidate) int { return cmp.Or(cmp.Compare(a.far, b.far), cmp.Compare(a.rank, b.rank)) })
	var chosen []candidate
	for _, x := range all {
		if len(chosen) < maxHolders && !slices.ContainsFunc(chosen, func(y candidate) bool { return !apart(x, y) }) {
			chosen, out = append(chosen, x), append(out, uint32(x.id))
		}
	}
	return out
}

// failed notes a holder that did not do what it was asked to: with all others of
// its node if that could not be reached.
func (c *Client) failed(id uint32, node placement.NodeID, err error) {
	kind := store.KindOf(err)
	if kind != store.KindUnavailable && kind != store.KindTimeout && kind != store.KindNoSpace {
		return
	}
	until := time.Now().Add(avoidFor)
	reason := store.ReasonOf(err)
	alone := kind == store.KindNoSpace || reason != "" && reason != store.ReasonRefused
	c.mu.Lock()
	defer c.mu.Unlock()
	c.avoided[placement.DiskID(id)] = until
	for _, d := range c.view.Disks() {
		if !alone && placement.NodeID(d.Node) == node {
			c.avoided[placement.DiskID(d.Id)] = until
		}
	}
}

func (c *Client) avoids(id placement.DiskID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Now().Before(c.avoided[id])
}
