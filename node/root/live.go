package root

import (
	"math/bits"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Live is a node's copy of the liveness of all.
type Live struct {
	mu    sync.RWMutex
	at    time.Time
	reply *pb.HeartbeatReply
	nodes map[placement.NodeID]*pb.NodeLiveness
	disks map[placement.DiskID]*pb.DiskBeat

	records map[placement.NodeID]NodeRecord // outlast a change of leader
}

// Set takes over a new picture.
func (l *Live) Set(r *pb.HeartbeatReply, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.at, l.reply = now, r
	l.nodes = make(map[placement.NodeID]*pb.NodeLiveness, len(r.Nodes))
	for _, n := range r.Nodes {
		l.nodes[placement.NodeID(n.Node)] = n
	}
	l.disks = make(map[placement.DiskID]*pb.DiskBeat, len(r.Disks))
	for _, d := range r.Disks {
		l.disks[placement.DiskID(d.Disk)] = d
	}
	l.recordLocked()
}

// Node returns the state of a node and since when it is in it. A node that the
// leader has not heard of is Unknown since the leader began.
func (l *Live) Node(id placement.NodeID) (Liveness, time.Time) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if n := l.nodes[id]; n != nil {
		return Liveness(n.State), time.UnixMilli(n.SinceMs)
	}
	if l.reply == nil {
		return Unknown, time.Time{}
	}
	return Unknown, time.UnixMilli(l.reply.BeganMs)
}

// Disk returns the newest report on a disk; nil if its node has not reported it
// since it started, or since this leader began.
func (l *Live) Disk(id placement.DiskID) *pb.DiskBeat {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.disks[id]
}

// ReadHorizon returns a time before which no read began that still runs: the
// start of the oldest one, or, if the picture knows of none, now less the age of
// the picture. Without a picture it is the beginning of time.
func (l *Live) ReadHorizon(now time.Time) time.Time {
	l.mu.RLock()
	defer l.mu.RUnlock()
	switch {
	case l.reply == nil:
		return time.Time{}
	case l.reply.ReadHorizonMs == 0:
		return now.Add(-time.Since(l.at))
	}
	return time.UnixMilli(l.reply.ReadHorizonMs)
}

// Age returns how old the picture is; it grows while the root has no leader.
func (l *Live) Age(now time.Time) time.Duration {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return now.Sub(l.at)
}

// Slowdown returns the p99 of the cluster's clients in percent of the usual one; 0 if
// there are none, or the picture is old.
func (l *Live) Slowdown() uint32 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if time.Since(l.at) > downAfter {
		return 0
	}
	return l.reply.GetSlowdown()
}

// Left returns how many more shards a blob of the group can lose, given the slots that it
// misses anyway. It is 0 if the group or its policy is not in the map.
func (c *Client) Left(pg *placement.PG, missing uint16) int {
	if pg == nil {
		return 0
	}
	p := c.view.Policy(pg.Policy)
	if p == nil {
		return 0
	}
	return int(p.M) - bits.OnesCount16(missing|c.lacking(pg))
}

// lacking has a bit for each slot of a group that cannot be relied on now: its disk, or
// the one it is leaving, is given up, hung or on a node that is down.
func (c *Client) lacking(pg *placement.PG) (slots uint16) {
	for i, d := range pg.Holders {
		if c.away(d) || slices.ContainsFunc(pg.SourcesOf(i), c.away) {
			slots |= 1 << i
		}
	}
	return slots
}

func (c *Client) away(d placement.DiskID) bool {
	row := c.view.Disk(d)
	if row == nil {
		return false
	}
	if c.live.Disk(d).GetHung() {
		return true
	}
	state, since := c.live.Node(placement.NodeID(row.Node))
	return !placement.AdminState(row.Admin).Counted() || state == Down || state == Unknown && clustertime.Since(since) > downAfter
}
