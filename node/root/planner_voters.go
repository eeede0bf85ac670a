package root

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// setVoters moves the row of each Raft group one step towards its best voters. The group's
// leader then brings the Raft configuration to the row. Each step starts from the voters that
// the leader reports, so a row never drops more than one of them, and clients that know only the
// row still find the group.
func (p *Planner) setVoters(ctx context.Context) error {
	view := p.client.view
	p.noteSilence()
	e := &Electorate{Nodes: view.Nodes(), Plan: view.Plan(), Up: p.up, Gone: p.gone}
	e.Count(view.Groups()...)
	reported := p.server.beats.voters(time.Now())
	for _, row := range view.Groups() {
		voters := reported[row.Id].GetVoters()
		if len(voters) == 0 {
			continue // it has no leader
		}
		listed := MemberIDs(row)
		next := p.nextVoters(row, voters, e.Best(row, voters))
		if len(next) == 0 || len(next) == len(listed) && len(Without(next, listed)) == 0 {
			continue
		}
		p.log.Info("Raft group changes voters", "group", row.Id, "from", voters, "to", next)
		set := &pb.SetGroup{Group: movedGroup(row.Id, next)}
		if err := p.client.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_SetGroup{SetGroup: set}}, nil); err != nil {
			return err
		}
	}
	return nil
}

// nextVoters returns the next row on the way from voters to best, or nil to wait.
func (p *Planner) nextVoters(row *pb.GroupRow, voters, best []uint32) []uint32 {
	leaving := Without(voters, best)
	if len(leaving) == 0 || len(best) == 0 {
		return best
	}
	listed := MemberIDs(row)
	urgency := func(node uint32) int {
		switch {
		case !slices.Contains(listed, node): // its change is under way
			return 0
		case !p.up(node):
			return 1
		}
		return 2
	}
	first := slices.MinFunc(leaving, func(a, b uint32) int { return cmp.Compare(urgency(a), urgency(b)) })
	next := Without(voters, []uint32{first})
	joining := Without(best, voters)
	// A successor from the same zone goes first, so that no step moves the majority by accident.
	zone := func(node uint32) string { return p.client.view.Node(placement.NodeID(node)).GetZone() }
	if i := slices.IndexFunc(joining, func(node uint32) bool { return zone(node) == zone(first) }); i > 0 {
		joining[0], joining[i] = joining[i], joining[0]
	}
	next = append(next, joining[:min(len(joining), max(len(best)-len(next), 0))]...)
	if urgency(first) == 2 && slices.ContainsFunc(next, func(node uint32) bool { return !p.up(node) }) {
		return nil // a working voter stays while another one is down
	}
	return next
}

func (p *Planner) up(node uint32) bool {
	state, _ := p.client.live.Node(placement.NodeID(node))
	return state == Up
}

// gone reports whether this leader has not heard a node for down_out.
func (p *Planner) gone(node uint32) bool {
	since, silent := p.silentSince[node]
	return silent && time.Since(since) > max(p.downOut, downAfter)
}

func (p *Planner) noteSilence() {
	for _, n := range p.client.view.Nodes() {
		if state, _ := p.client.live.Node(placement.NodeID(n.Id)); state == Up || state == Suspect {
			delete(p.silentSince, n.Id)
		} else if _, ok := p.silentSince[n.Id]; !ok {
			p.silentSince[n.Id] = time.Now()
		}
	}
}

// voters returns what the latest leader of each group has just reported.
func (b *beats) voters(now time.Time) map[uint32]*pb.LedGroup {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := map[uint32]*pb.LedGroup{}
	for _, n := range b.nodes {
		for _, g := range n.led {
			if now.Sub(n.heard) < suspectAfter && g.Term > out[g.Group].GetTerm() {
				out[g.Group] = g
			}
		}
	}
	return out
}

// PreferredLeaders returns the voter that should lead each metadata group, so that all nodes lead
// equally many. It depends on the rows alone, so all nodes agree and an outage moves no other
// leader.
func PreferredLeaders(groups []*pb.GroupRow) map[uint32]uint32 {
	preferred, led := map[uint32]uint32{}, map[uint32]int{}
	for _, g := range groups {
		if g.Id == uint32(Group) || len(g.Members) == 0 {
			continue
		}
		node := slices.MinFunc(MemberIDs(g), func(a, b uint32) int { return cmp.Or(cmp.Compare(led[a], led[b]), cmp.Compare(a, b)) })
		preferred[g.Id] = node
		led[node]++
	}
	return preferred
}
