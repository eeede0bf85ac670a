package root

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// DownOut is how long a node may be silent before its shards are rebuilt
// elsewhere.
const DownOut = 10 * time.Minute

// planInterval is how often the planner looks; maxMoving bounds the placement
// groups that are being rebuilt at a time.
const (
	planInterval = time.Second
	formInterval = 100 * time.Millisecond
	maxMoving    = 64
)

// Planner does what the cluster does by itself: it forms it, and repairs its
// placement. One runs on every root replica and acts on the leader's only.
type Planner struct {
	client  *Client
	server  *Server
	fabric  fabric.Fabric
	log     *slog.Logger
	downOut time.Duration
	oneZone string

	// Owned by run.
	lostSince   map[placement.DiskID]time.Time // when a disk was silent or failed first
	silentSince map[uint32]time.Time           // by node
	calm        calm
	outliers    outliers
	intakes     map[placement.DiskID]intake

	journals journalGuard

	life   context.Context // ends with Close
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// StartPlanner starts the planner of a root replica. downOut is normally
// [DownOut]. oneZone, if not empty, is where a cluster that forms keeps the one-zone class.
func StartPlanner(c *Client, s *Server, downOut time.Duration, oneZone string, journals JournalCheck, log *slog.Logger, retries store.Retries) *Planner {
	ctx, cancel := context.WithCancel(context.Background())
	p := &Planner{client: c, server: s, fabric: c.fabric, log: log, downOut: downOut, oneZone: oneZone, cancel: cancel, lostSince: map[placement.DiskID]time.Time{}}
	p.silentSince = map[uint32]time.Time{}
	p.life = ctx
	p.journals.check = journals
	p.done.Go(func() { p.run(ctx, retry.Track(retries, "placement", "")) })
	return p
}

// Close ends the planner.
func (p *Planner) Close() {
	p.cancel()
	p.done.Wait()
}

func (p *Planner) run(ctx context.Context, task retry.Task) {
	defer task.Done()
	for ctx.Err() == nil {
		next := planInterval
		if !p.client.view.Cluster().Formed {
			next = formInterval
		}
		retry.Sleep(ctx, next)
		if !p.server.leads() {
			clear(p.lostSince)
			clear(p.silentSince)
			p.outliers = outliers{}
			clear(p.intakes)
			task.Done()
			continue
		}
		err := p.step(ctx)
		task.Note(err)
		if err != nil && ctx.Err() == nil {
			p.log.Warn("planner", "err", err)
		}
	}
}

// step does what there is to do now. Every change is a conditional command, so
// a planner that acts on an old view changes nothing.
func (p *Planner) step(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	view := p.client.view
	if !view.Cluster().Formed {
		return p.form(ctx)
	}
	if fabric.Starved(p.fabric) { // the silent nodes may be calling
		clear(p.lostSince)
		clear(p.silentSince)
	}
	if p.client.live.Age(time.Now()) > 3*BeatInterval {
		return nil // a stale picture is no ground to give anything up
	}
	if err := errors.Join(p.setVoters(ctx), p.recordFallbacks(ctx)); err != nil {
		return err
	}
	p.findSlow()
	if err := p.setDisks(ctx); err != nil {
		return err
	}
	if err := p.setDraining(ctx); err != nil {
		return err
	}
	if err := p.repair(ctx); err != nil {
		return err
	}
	topo, err := view.Topology()
	if err != nil || !p.whole() {
		return err
	}
	if err := p.rehome(ctx, topo); err != nil {
		return err
	}
	if busy, err := p.carryOut(ctx, topo); busy || err != nil {
		return err
	}
	if err := p.respread(ctx, topo); err != nil {
		return err
	}
	return p.drainSlow(ctx, topo)
}

// repair gives the slots of lost disks to others. The new holders see it in
// their map and fill themselves.
func (p *Planner) repair(ctx context.Context) error {
	view := p.client.view
	topo, err := view.Topology()
	if err != nil {
		return err
	}
	if err := p.leaveFullDisks(ctx, topo, copyRows(view)); err != nil {
		return err
	}
	moves, err := placement.Replace(topo.Avoiding(p.takesNoRepair), view.Policies(), copyRows(view))
	if err == nil {
		err = p.reverseMoves(ctx, topo, moves)
	}
	if err != nil || len(moves) == 0 {
		return err
	}
	room := p.room(topo)
	if room <= 0 {
		// The fills that run may be held back for long: the urgent have as much room again.
		moves = slices.DeleteFunc(moves, func(m placement.Move) bool { return p.client.Left(view.PG(m.PG), 0) > 1 })
		room = max(room+maxMoving, 0)
	}
	return p.begin(ctx, view, moves[:min(len(moves), room)])
}

func copyRows(view *View) (rows []placement.PG) {
	for _, pg := range view.PGs() {
		rows = append(rows, *pg)
	}
	return rows
}

// room returns how many more groups may be filled at the same time; it may be negative.
func (p *Planner) room(topo *placement.Topology) int {
	moving := 0
	for _, pg := range p.client.view.PGs() {
		if p.fills(topo, pg) && !p.withoutSources(topo, pg) {
			moving++
		}
	}
	return maxMoving - moving
}

// fills reports whether a slot of the group is on its way to a disk that still
// counts. One whose target was lost does not run: it must not use up the room
// that its own new start needs. Nor does one whose target is full.
func (p *Planner) fills(topo *placement.Topology, pg *placement.PG) bool {
	for i, d := range pg.Holders {
		if pg.PrevOf(i) != 0 && topo.Counted(d) && !p.full(d) {
			return true
		}
	}
	return false
}

// noTarget reports whether a disk cannot be filled now.
func (p *Planner) noTarget(d placement.DiskID) bool {
	return p.silent(d) || p.client.live.Disk(d).GetHealth() != 0
}

// begin starts moves, each in its own command: one that lost its race takes
// none with it.
func (p *Planner) begin(ctx context.Context, view *View, moves []placement.Move) error {
	for _, m := range moves {
		pg := view.PG(m.PG)
		next, err := pg.Begin(m)
		if err == nil {
			p.log.Info("placement group moves", "why", m.Why.String(), "pg", m.PG, "slot", m.Slot, "from", m.From, "to", m.To)
			err = p.client.SetPG(ctx, &next)
		}
		if err != nil && !store.Is(err, store.KindConflict) {
			return err
		}
	}
	return nil
}

// SetPG replaces the row of a placement group by compare-and-swap on its
// generation: the row's must be one more than the stored one's.
func (c *Client) SetPG(ctx context.Context, pg *placement.PG) error {
	return c.setPGs(ctx, pg)
}

// setPGs replaces or adds several rows in one command: all of them or none.
func (c *Client) setPGs(ctx context.Context, rows ...*placement.PG) error {
	set := &pb.SetPGs{}
	for _, pg := range rows {
		set.Pgs = append(set.Pgs, &pb.PGRow{Pg: uint32(pg.ID), Row: placement.AppendPG(nil, pg)})
	}
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_SetPgs{SetPgs: set}}, nil)
}
