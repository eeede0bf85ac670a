package root

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// planned is a real root group and its planner. The test plays the nodes, which have two
// disks each: node n is in zone n mod 3.
type planned struct {
	*single
	p       *Planner
	minutes uint64
	down    []uint32           // nodes
	closed  []uint32           // disks
	slow    uint32             // a disk
	report  func(*pb.DiskBeat) // if set, changes each disk's heartbeat
}

func startPlanned(t *testing.T, nodes byte) *planned {
	t.Parallel()
	s := start(t)
	for n := byte(1); n <= nodes; n++ {
		s.must(register(fmt.Sprint("n", n), fmt.Sprint("z", n%3), 1, 2*n-1, 2*n), nil)
	}
	form, err := new(Planner).firstPlacement(s.view, 1)
	require.NoError(t, err)
	form.Groups[0].Members = []*pb.GroupMember{{Node: 1, Incarnation: s.view.Node(1).Incarnation}}
	s.must(&pb.RootCommand{Cmd: &pb.RootCommand_Form{Form: form}}, nil)
	return &planned{single: s, p: &Planner{
		client: s.Client, server: s.srv, log: slog.New(slog.DiscardHandler), downOut: DownOut, lostSince: map[placement.DiskID]time.Time{},
		silentSince: map[uint32]time.Time{},
	}}
}

// pass has the planner take a step in each of some minutes.
func (c *planned) pass(minutes int) {
	for range minutes {
		c.minutes++
		c.p.outliers.began = time.Time{}
		for d, since := range c.p.lostSince {
			c.p.lostSince[d] = since.Add(-time.Minute)
		}
		c.live.Set(c.heartbeats(), time.Now().Add(time.Hour)) // never stale
		for tries := 0; ; tries++ {                           // a step may run out of time
			err := c.p.step(c.t.Context())
			if err == nil {
				break
			}
			require.Less(c.t, tries, 5, err)
		}
	}
}

func (c *planned) heartbeats() *pb.HeartbeatReply {
	r := &pb.HeartbeatReply{}
	for _, d := range c.view.Disks() {
		state, beat := Up, &pb.DiskBeat{Disk: d.Id, Device: uint64(d.Id), Syncs: 100 * c.minutes, BusyUs: 200_000 * c.minutes}
		if slices.Contains(c.down, d.Node) {
			state = Down
		}
		if d.Id == c.slow {
			beat.BusyUs *= slowFactor
		}
		if c.report != nil {
			c.report(beat)
		}
		r.Nodes = append(r.Nodes, &pb.NodeLiveness{Node: d.Node, State: uint32(state)})
		if !slices.Contains(c.closed, d.Id) {
			r.Disks = append(r.Disks, beat)
		}
	}
	return r
}

func (c *planned) disks(state placement.AdminState) (ids []uint32) {
	for _, d := range c.view.Disks() {
		if placement.AdminState(d.Admin) == state {
			ids = append(ids, d.Id)
		}
	}
	return ids
}

func (c *planned) moving() []*placement.PG {
	return slices.DeleteFunc(slices.Clone(c.view.PGs()), func(pg *placement.PG) bool { return pg.Moving() == 0 })
}

// carryOut fills slots until the plan has ended.
func (c *planned) carryOut() {
	for round := 0; c.view.Plan().DoneMs == 0; round++ {
		require.Less(c.t, round, 100)
		var filled []*placement.PG
		for _, pg := range c.moving() {
			slot := slices.IndexFunc(pg.Prev, func(d placement.DiskID) bool { return d != 0 })
			next, err := pg.Done(slot, pg.Holders[slot])
			require.NoError(c.t, err)
			filled = append(filled, &next)
		}
		if len(filled) > 0 {
			require.NoError(c.t, c.setPGs(c.t.Context(), filled...))
		}
		c.pass(1)
	}
}

func (c *planned) holds(d placement.DiskID) bool {
	return slices.ContainsFunc(c.view.PGs(), func(pg *placement.PG) bool { return pg.Has(d) })
}

func TestSlowDiskIsAvoidedThenDrained(t *testing.T) {
	c := startPlanned(t, 6)
	c.slow = 3
	c.pass(drainStrikes)
	require.Equal(t, []uint32{3}, c.srv.beats.slow)
	require.Empty(t, c.disks(placement.DiskDraining))
	c.pass(1)
	require.Equal(t, SlowReason, c.view.Disk(3).Reason)
	c.carryOut()
	require.False(t, c.holds(3))

	c.slow = 5
	c.pass(2 * drainStrikes)
	require.Equal(t, []uint32{5}, c.srv.beats.slow)
	require.Equal(t, []uint32{3}, c.disks(placement.DiskDraining), "not one disk after the other")
}

func TestNodeThatIsBackInTimeMovesNothing(t *testing.T) {
	c := startPlanned(t, 9)
	before := c.view.PlacementEpoch()
	for range 2 {
		c.down = []uint32{2}
		c.pass(9)
		c.down = nil
		c.pass(1)
	}
	require.Equal(t, before, c.view.PlacementEpoch())
}

func TestAutoOutIsOfOneZoneAndAFifthOfTheDisks(t *testing.T) {
	c := startPlanned(t, 9)
	c.down = []uint32{2, 3, 5, 8}
	c.pass(15)
	require.Equal(t, []uint32{3, 4, 9}, c.disks(placement.DiskOut), "3 of 18, and none of node 3")
	require.NotEmpty(t, c.moving())
}

func TestUrgentRepairsHaveRoomOfTheirOwn(t *testing.T) {
	c := startPlanned(t, 9)
	c.down = []uint32{2}
	c.pass(20)
	require.GreaterOrEqual(t, len(c.moving()), maxMoving)
	var waiting []placement.PGID
	for _, pg := range c.view.PGs() {
		if pg.Moving() == 0 && c.lacking(pg) != 0 {
			require.Greater(t, c.Left(pg, 0), 1, "an urgent repair waits")
			waiting = append(waiting, pg.ID)
		}
	}

	before := len(c.moving())
	c.down = []uint32{2, 3, 4}
	c.pass(2)
	require.Greater(t, len(c.moving()), before)
	require.LessOrEqual(t, len(c.moving()), 2*maxMoving)
	for _, id := range waiting {
		if pg := c.view.PG(id); c.Left(pg, 0) > 1 {
			require.Zero(t, pg.Moving(), "it has taken the room of the urgent")
		}
	}
}

func TestNewDiskAndNewZoneGetTheirShare(t *testing.T) {
	c := startPlanned(t, 6)
	c.must(register("n2", "z2", 1, 3, 4, 13), nil)
	c.must(register("n7", "new", 1, 14, 15), nil)
	c.must(register("n8", "new", 1, 16, 17), nil)
	c.must(&pb.RootCommand{Cmd: &pb.RootCommand_ApplyPlan{ApplyPlan: &pb.ApplyPlan{Plan: &pb.PlanRow{Number: 1}}}}, nil)
	c.carryOut()
	for d := range placement.DiskID(17) {
		require.True(t, c.holds(d+1), "disk %d", d+1)
	}
}
