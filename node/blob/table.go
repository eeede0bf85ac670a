package blob

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// tableLife is how long the sorted groups are used before liveness is looked at
// again.
const tableLife = 250 * time.Millisecond

// firstBeats is how long after its election the root's leader may not have passed on the
// heartbeat of a node that is up. A put that has no disks for that reason waits.
const firstBeats = 3 * root.BeatInterval

// table sorts the placement groups by what a writer may expect of them now.
type table struct {
	topo       *placement.Topology
	policies   []placement.Policy
	byPolicy   map[placement.PolicyID]*choices
	full       diskSet // at their reserve, by their last heartbeat
	nearlyFull diskSet // may reject a shard for lack of space
	unheard    bool    // the first heartbeat of some node may be on its way
	epoch      uint64  // of the placement
	change     uint64  // of the peers
	made       time.Time
}

// choices are the groups of one policy in order of preference.
type choices struct {
	rows             []*placement.PG // all of them
	usable           diskSet         // may take new shards
	full             diskSet         // rule out their groups
	normal, fallback []*placement.PG // all holders usable
	partial          []*placement.PG // some are not, the rest meets the rule at the partial level
	outOfDisks       bool            // so many disks are gone that its blobs are stored as copies
	reserve          *choices        // the same if full disks are usable; nil if none is full
}

type diskSet map[placement.DiskID]bool

// tableCache keeps the newest table.
type tableCache struct {
	mu  sync.Mutex
	cur *table
}

// current returns the table, made anew if the placement changed, a node could not
// be reached, or time passed.
func (c *Client) current() (*table, error) {
	c.table.mu.Lock()
	defer c.table.mu.Unlock()
	now := c.clock()
	t := c.table.cur
	epoch, change := c.view.PlacementEpoch(), c.peers.changes()
	if t != nil && t.epoch == epoch && t.change == change && now.Sub(t.made) < tableLife {
		return t, nil
	}
	t, err := c.newTable(t, epoch, now)
	if err != nil {
		return nil, err
	}
	t.change = change
	c.table.cur = t
	return t, nil
}

func (c *Client) newTable(old *table, epoch uint64, now time.Time) (*table, error) {
	t := &table{epoch: epoch, made: now, full: diskSet{}, nearlyFull: diskSet{}, byPolicy: map[placement.PolicyID]*choices{}}
	if old != nil && old.epoch == epoch {
		t.topo, t.policies = old.topo, old.policies
	} else {
		topo, err := c.view.Topology()
		if err != nil {
			return nil, err
		}
		t.topo, t.policies = topo, c.view.Policies()
	}
	writable, prompt, slow, working := diskSet{}, diskSet{}, diskSet{}, diskSet{}
	counted := diskSet{}
	for _, d := range t.topo.Disks() {
		counted[d.ID] = d.Admin.Counted()
		writable[d.ID], working[d.ID] = c.writable(d, now, data.Healthy), c.writable(d, now, data.Full)
		prompt[d.ID] = writable[d.ID] && !c.peers.slow(d.Node, now)
		if state, since := c.live.Node(d.Node); state == root.Unknown && (since.IsZero() || now.Sub(since) < firstBeats) {
			t.unheard = true
		}
		if c.live.Disk(d.ID).GetSlow() {
			slow[d.ID] = true
		}
		t.noteSpace(d, c.live, old)
	}
	rows := map[placement.PolicyID][]*placement.PG{}
	for _, pg := range c.view.PGs() {
		rows[pg.Policy] = append(rows[pg.Policy], pg)
	}
	for _, p := range t.policies {
		ch := t.choose(p, rows[p.ID], prompt, t.full)
		if ch.empty() {
			ch = t.choose(p, rows[p.ID], writable, t.full) // better slow than not at all
		}
		remaining := counted
		if p.YieldsToCopies() {
			remaining = working
		}
		ch.outOfDisks = ch.empty() && t.choose(p, rows[p.ID], remaining, nil).empty()
		ch.avoid(slow)
		if len(t.full) > 0 {
			ch.reserve = t.choose(p, rows[p.ID], working, t.full.without(working))
		}
		t.byPolicy[p.ID] = ch
	}
	return t, nil
}

// selectPolicy returns the policy for a new blob. While the cluster has too few disks left for its
// erasure code, as after a recovery or on one machine with a disk missing, blobs are stored as copies.
func (t *table) selectPolicy(class store.Class, size int) (placement.Policy, bool) {
	p, ok := placement.Select(t.policies, class, size)
	if ok && t.byPolicy[p.ID].outOfDisks {
		if copies, _ := placement.Select(t.policies, class, 1); !t.byPolicy[copies.ID].outOfDisks {
			return copies, true
		}
	}
	return p, ok
}

// writable reports whether new shards may go to a disk. One that drains takes those
// of the groups it still has, or their blobs would be written a shard short.
func (c *Client) writable(d placement.Disk, now time.Time, worst data.Health) bool {
	if !d.Admin.Counted() || c.peers.avoided(d.Node, now) || c.peers.hangs(d.ID, now) {
		return false
	}
	beat := c.live.Reachable(d.Node, d.ID)
	return beat != nil && !beat.Starved && !beat.Hung && data.Health(beat.Health) <= worst
}

// choose sorts the open groups of a policy by what the usable disks make of them.
func (t *table) choose(p placement.Policy, rows []*placement.PG, usable, full diskSet) *choices {
	ch := &choices{rows: rows, usable: usable, full: full}
	if !hasRoom(rows, full) {
		return ch
	}
	for _, pg := range rows {
		mask := usable.of(pg)
		switch {
		case !takesBlobs(pg), len(full) > 0 && full.of(pg) != 0:
		case mask != p.All():
			if p.AckedAt(p.PartialLevel(), pg, t.topo, mask) {
				ch.partial = append(ch.partial, pg)
			}
		case pg.Class == placement.PGFallback:
			ch.fallback = append(ch.fallback, pg)
		default:
			ch.normal = append(ch.normal, pg)
		}
	}
	return ch
}

// avoid drops the normal groups that have a slow disk, if a quarter remains to share the load.
// A disk may be slow for weeks: that is no reason to write where data survives less.
func (ch *choices) avoid(slow diskSet) {
	if len(slow) == 0 {
		return
	}
	rest := slices.DeleteFunc(slices.Clone(ch.normal), func(pg *placement.PG) bool { return slow.of(pg) != 0 })
	if 4*len(rest) >= len(ch.normal) {
		ch.normal = rest
	}
}

func (ch *choices) empty() bool { return len(ch.normal)+len(ch.fallback)+len(ch.partial) == 0 }

// of has a bit for each slot of a group whose disk is in the set.
func (s diskSet) of(pg *placement.PG) (mask uint16) {
	for i, d := range pg.Holders {
		if s[d] {
			mask |= 1 << i
		}
	}
	return mask
}

// choicesFor returns the groups for a new blob. refused are the disks that had no space for it.
// With reserve, full disks count as usable once no normal group is left without them.
func (t *table) choicesFor(p placement.Policy, reserve bool, refused diskSet) *choices {
	ch := t.byPolicy[p.ID]
	if reserve && ch.reserve != nil && (len(ch.normal) == 0 || len(refused) > 0) {
		ch = ch.reserve
	}
	if len(refused) == 0 {
		return ch
	}
	return t.choose(p, ch.rows, ch.usable, ch.full.with(refused))
}

// pick returns a group for a new blob, none of tried, and the slots whose disks
// may be written. A nil group means that there is none left.
func (ch *choices) pick(tried []placement.PGID) (pg *placement.PG, usable uint16) {
	for _, list := range [][]*placement.PG{ch.normal, ch.fallback, ch.partial} {
		if pg := random(list, tried); pg != nil {
			return pg, ch.usable.of(pg)
		}
	}
	return nil, 0
}

// random returns a group of the list at random that was not tried yet.
func random(list []*placement.PG, tried []placement.PGID) *placement.PG {
	if len(list) == 0 {
		return nil
	}
	at := rand.IntN(len(list))
	for i := range list {
		pg := list[(at+i)%len(list)]
		if !slices.Contains(tried, pg.ID) {
			return pg
		}
	}
	return nil
}

func takesBlobs(pg *placement.PG) bool { return pg.State == placement.StateOpen && pg.Target == nil }
