package root

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Limits of what the planner gives up by itself: a partition must not start a
// storm of copying.
const (
	maxAutoOutShare = 0.20
	maxAutoOutZones = 1
)

// The reasons for which the planner gives a disk up, and by which it knows that it may
// take it in again. One that was draining goes on with that.
const (
	silentReason   = "it was silent too long"
	failedReason   = "it failed"
	replacedReason = "it was replaced"
	whileDraining  = " while it was draining"
)

// failedOut is how long a disk may report that it has failed before its shards are
// rebuilt elsewhere. Nothing but a disk that hangs for a moment is worth waiting for.
const failedOut = time.Minute

// setDisks gives up the disks that have failed or are silent too long, and takes those
// back that have returned. A new leader begins to count anew.
func (p *Planner) setDisks(ctx context.Context) error {
	named := p.named()
	out := p.autoOut(named)
	for _, d := range p.client.view.Disks() {
		next, why := p.nextState(d, named, out)
		if next == placement.AdminState(d.Admin) {
			continue
		}
		if err := p.setDisk(ctx, d, next, why); err != nil {
			return err
		}
	}
	return nil
}

// nextState decides on one disk. What an operator took out is the operator's.
func (p *Planner) nextState(d *pb.DiskRow, named map[placement.DiskID]bool, out *given) (next placement.AdminState, why string) {
	id, admin := placement.DiskID(d.Id), placement.AdminState(d.Admin)
	ours := strings.HasPrefix(d.Reason, silentReason) || strings.HasPrefix(d.Reason, failedReason) || d.Reason == replacedReason
	if !p.silent(id) && !p.failed(id) {
		delete(p.lostSince, id)
		if ours && !admin.Counted() && !p.stillReplaced(d) {
			return before(d), "it is back"
		}
		return admin, ""
	}
	if _, ok := p.lostSince[id]; !ok {
		p.lostSince[id] = time.Now()
	}
	switch {
	case admin.Counted():
		if why := p.giveUp(d, out); why != "" {
			return placement.DiskOut, why
		}
	case admin != placement.DiskOut || named[id]:
	case d.Reason == RemovedReason || ours && p.unplugged(d) && !p.awaited(d) && p.mayRetire(d):
		// It was replaced, and all it had is elsewhere: nothing is left to be done
		// about it.
		return placement.DiskRetired, d.Reason
	}
	return admin, ""
}

// giveUp returns why a disk is not waited for any more, nothing if it is.
func (p *Planner) giveUp(d *pb.DiskRow, out *given) (why string) {
	id := placement.DiskID(d.Id)
	lost := time.Since(p.lostSince[id])
	switch {
	case p.failed(id) && lost > min(failedOut, p.downOut):
		why = failedReason
	case lost > p.downOut && (p.unplugged(d) || out.mayAdd(p.client.view, d)):
		why = silentReason
	default:
		return ""
	}
	if placement.AdminState(d.Admin) == placement.DiskDraining {
		why += whileDraining
	}
	return why
}

// before returns the state that the planner took a disk out of.
func before(d *pb.DiskRow) placement.AdminState {
	if strings.HasSuffix(d.Reason, whileDraining) {
		return placement.DiskDraining
	}
	return placement.DiskIn
}

func (p *Planner) setDisk(ctx context.Context, d *pb.DiskRow, s placement.AdminState, why string) error {
	p.log.Info("disk changes state", "disk", d.Id, "node", d.Node, "state", s.String(), "why", why)
	return p.client.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{
		SetDisk: &pb.SetDisk{Disk: d.Id, Admin: uint32(s), Reason: why},
	}}, nil)
}

// given counts what the planner gave up because it was silent. Disks that say
// themselves that they failed are no sign of a partition.
type given struct {
	disks, total int
	zones        map[string]bool
}

// named returns the disks that placement groups name.
func (p *Planner) named() map[placement.DiskID]bool {
	named := map[placement.DiskID]bool{}
	for _, pg := range p.client.view.PGs() {
		for _, d := range slices.Concat(pg.Holders, pg.Sources()) {
			named[d] = true
		}
	}
	return named
}

// autoOut counts what is given up. A disk that no placement group names any more
// is history: its shards are elsewhere, and it must not keep the next one from
// being given up.
func (p *Planner) autoOut(named map[placement.DiskID]bool) *given {
	g := &given{zones: map[string]bool{}}
	for _, d := range p.client.view.Disks() {
		if placement.AdminState(d.Admin) == placement.DiskRetired {
			continue
		}
		g.total++
		if placement.AdminState(d.Admin) == placement.DiskOut && strings.HasPrefix(d.Reason, silentReason) && named[placement.DiskID(d.Id)] {
			g.add(p.client.view, d)
		}
	}
	return g
}

func (g *given) add(v *View, d *pb.DiskRow) {
	g.disks++
	g.zones[v.Node(placement.NodeID(d.Node)).GetZone()] = true
}

// mayAdd reports whether one more disk can be given up within the limits, and
// counts it. One disk always can.
func (g *given) mayAdd(v *View, d *pb.DiskRow) bool {
	zone := v.Node(placement.NodeID(d.Node)).GetZone()
	if g.disks > 0 && float64(g.disks+1) > maxAutoOutShare*float64(g.total) ||
		!g.zones[zone] && len(g.zones) >= maxAutoOutZones {
		return false
	}
	g.add(v, d)
	return true
}

// silent reports whether a disk's node does not answer, answers without it, or says that
// it hangs.
func (p *Planner) silent(d placement.DiskID) bool {
	state, _ := p.client.live.Node(placement.NodeID(p.client.view.Disk(d).GetNode()))
	beat := p.client.live.Disk(d)
	return state == Down || state == Unknown || beat == nil || beat.Hung
}

// failed reports whether a disk's node says that it cannot be vouched for. It may still
// be read, and what it has is copied from it.
func (p *Planner) failed(d placement.DiskID) bool {
	return data.Health(p.client.live.Disk(d).GetHealth()) == data.Failed || p.readOnly(d)
}

// unplugged reports whether the node of a disk answers and does not have it. The
// limits are there for partitions, and this is none: two disks that were replaced
// must both be given up before the groups they share can be whole again. A disk that the host
// keeps closed is not unplugged: one shortage may hit all disks of many nodes.
func (p *Planner) unplugged(d *pb.DiskRow) bool {
	state, _ := p.client.live.Node(placement.NodeID(d.Node))
	return state == Up && p.client.live.Disk(placement.DiskID(d.Id)) == nil && !p.server.beats.blocked(d)
}
