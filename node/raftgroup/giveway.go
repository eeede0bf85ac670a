package raftgroup

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
)

// Raft keeps a leader as long as its heartbeats pass. So a leader times its real work, the commits and
// the reads of its tables, and gives way when that is held up, whatever the cause.
//
// It first asks the other voters whether their own work is held up too, because then a new leader
// would do no better. It transfers the leadership to one that is fit. If the transfer fails, and the fit
// ones are a majority, it stops sending, so that they elect one of them.

// These count heartbeat timeouts.
const (
	// giveWayAfter is how long a leader's work may be held up.
	giveWayAfter = 5
	// lastToCampaign is how long a replica that gave way leaves the election to the others.
	lastToCampaign = 10
	// unfitFor is how long it declines to stand in for another leader that is held up.
	unfitFor = 30
	// reluctantFor is how long it is not given the group for balance. A follower cannot see every
	// cause, such as large packets that are lost only when it sends them.
	reluctantFor = 600
)

var errGaveWay = errors.New("this replica could not serve, and has given way to another")

// fitness is what a replica knows of its ability to lead.
type fitness struct {
	commits  delayClock // from the proposal until the entry is applied here
	applies  delayClock
	gaveWay  atomic.Pointer[time.Time] // when it last did
	silentIn atomic.Uint64             // the term in which it sends nothing more
	deciding atomic.Bool
}

// localDelay returns for how long this replica's disk or state machine has held its work up.
func (g *Group) localDelay() time.Duration {
	return max(g.h.guard.waiting.elapsed(), g.h.guard.reads.delay(), g.h.logWrites.delay(), g.fitness.applies.delay())
}

// heldUp reports whether this leader's commits or reads have been late for too long.
func (g *Group) heldUp() bool {
	return max(g.fitness.commits.delay(), g.h.guard.reads.delay()) > giveWayAfter*g.h.opts.HeartbeatTimeout
}

func (g *Group) noteGivingWay() { g.fitness.gaveWay.Store(new(time.Now())) }

func (g *Group) gaveWayWithin(beats time.Duration) bool {
	at := g.fitness.gaveWay.Load()
	return at != nil && time.Since(*at) < beats*g.h.opts.HeartbeatTimeout
}

// reluctant reports whether this replica should lead only if no other can.
func (g *Group) reluctant() bool { return g.gaveWayWithin(reluctantFor) }

// silenced reports whether this replica leads in a term in which it has stopped sending.
func (g *Group) silenced() bool {
	term := g.fitness.silentIn.Load()
	return term != 0 && g.leadsIn(term)
}

// serveFitness fails unless this replica could take over from a leader that is held up.
func serveFitness(_ context.Context, g *Group, _ raft.ServerID, _ *noFields) (coded, []byte, error) {
	err := g.usable()
	delayed := g.localDelay() > g.h.opts.HeartbeatTimeout/2
	if err == nil && (delayed || g.muted.Load() || g.gaveWayWithin(unfitFor)) {
		err = g.unavailable("this replica is not fit to lead")
	}
	return noFields{}, nil, err
}

// fitVoters asks the other voters, and returns those that could take over.
func (g *Group) fitVoters() (fit []Member, majority bool) {
	voters := slices.DeleteFunc(g.Members(), func(m Member) bool { return !m.Voter })
	answers := parallel.Map(len(voters), voters, func(m Member) bool {
		if m.Node == g.self.Node {
			return false
		}
		err := g.callMember(g.ctx, g.h.opts.HeartbeatTimeout, m, rpc.RaftFitness, noFields{}, noFields{}, nil)
		return err == nil || fabric.NotServed(err) // release 0.3.0 cannot say
	})
	for i, m := range voters {
		if answers[i] {
			fit = append(fit, m)
		}
	}
	return fit, 2*len(fit) > len(voters)
}

// giveWayIfHeldUp ends the leadership, in the background, if this leader cannot serve and another could.
func (g *Group) giveWayIfHeldUp() {
	term := g.raft.CurrentTerm()
	if !g.leadsIn(term) || !g.heldUp() || g.silenced() || g.fitness.deciding.Swap(true) {
		return
	}
	g.tasks.run(func() {
		defer g.fitness.deciding.Store(false)
		g.giveWay(term)
	})
}

func (g *Group) giveWay(term uint64) {
	fit, majority := g.fitVoters()
	successors := slices.DeleteFunc(g.successors(), func(m Member) bool { return !slices.Contains(fit, m) })
	if len(successors) == 0 && !majority || !g.heldUp() {
		return
	}
	g.log.Warn("this leader's commits or reads are held up; giving way to another replica", "local_delay", g.localDelay())
	g.noteGivingWay()
	transferred := len(successors) > 0 && g.transferTo(g.ctx, successors[0].serverID()) == nil
	if !transferred && majority {
		g.fitness.silentIn.Store(term)
	}
}

// eagerSuccessors returns the successors that are not reluctant, slow or about to stop.
func (g *Group) eagerSuccessors() []Member {
	return slices.DeleteFunc(g.successors(), func(m Member) bool {
		return g.trans.progress.get(m.serverID(), g.raft.LastIndex()).reluctant
	})
}

// condition is what this replica tells its leader.
func (g *Group) condition() condition {
	beat := g.h.opts.HeartbeatTimeout
	return condition{
		muted:     g.muted.Load(),
		full:      g.h.space.full.Load(),
		reluctant: g.h.leaving.Load() || g.reluctant() || g.localDelay() > beat,
		stalled:   g.h.guard.waiting.elapsed() > beat || g.scrub.quarantined.Load(),
	}
}
