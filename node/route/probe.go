package route

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// probeEvery separates two probes of working links, and two checks of one link.
	probeEvery = time.Second
	// A probe has four times as long as a ping, so that a slow link or peer fails both.
	probeTimeout = 2 * time.Second
	pingTimeout  = probeTimeout / 4
	// relaysTried is how many peers one check tries as a way around a link.
	relaysTried = 3
	// passesToReturn is how many probes in a row must pass before calls leave the way around a link.
	passesToReturn = 10
)

// probePayload is larger than a jumbo frame.
var probePayload = make([]byte, 16<<10)

// Run probes the links until ctx ends.
func (r *Router) Run(ctx context.Context) {
	var checks sync.WaitGroup
	defer checks.Wait()
	tick := time.NewTicker(probeEvery)
	defer tick.Stop()
	for turn := int(r.Self()); ; {
		ticked := false
		select {
		case <-ctx.Done():
			return
		case <-r.doubts:
		case <-tick.C:
			turn++
			ticked = true
		}
		peers := r.peers()
		for i, peer := range peers {
			l := r.link(peer)
			due := ticked && i == turn%len(peers) || l.doubtful.Load()
			if due && !l.checking.Swap(true) {
				checks.Go(func() { r.watch(ctx, peer, l) })
			}
		}
	}
}

// watch checks a link until it works, or the peer's host says that the peer is not running.
func (r *Router) watch(ctx context.Context, peer placement.NodeID, l *link) {
	defer l.checking.Store(false)
	for !r.removed(peer) {
		began := time.Now()
		doubted := l.doubtful.Swap(false)
		fault, away := r.check(ctx, peer, l)
		l.fault.Store(fault)
		l.away.Store(away)
		settled := fault == nil && !away
		if settled && !doubted {
			return
		}
		if retry.Sleep(ctx, probeEvery-time.Since(began)) != nil || settled {
			return
		}
	}
}

// check returns what is wrong with a link. It takes two failed probes to change how calls are sent.
func (r *Router) check(ctx context.Context, peer placement.NodeID, l *link) (_ *Fault, away bool) {
	was := l.fault.Load()
	err := r.probe(ctx, peer)
	if passed(err) {
		if !l.works.Swap(true) {
			r.ping(ctx, peer) // its connection could not be opened later, when large packets are lost
		}
		return r.afterPass(ctx, was), false
	}
	fault := Fault{Peer: peer, Since: time.Now()}
	if was != nil {
		fault.Via, fault.Since = was.Via, was.Since
	}
	fault.Via = r.findRelay(ctx, peer, fault.Via)
	l.works.Store(fault.Via != 0)
	refused := store.ReasonOf(err) == store.ReasonRefused
	pinged, peerHasMajority := r.ping(ctx, peer)
	fault.SmallPass = pinged && (store.Is(err, store.KindTimeout) || was != nil && was.SmallPass)
	if fault.Via == 0 && !fault.SmallPass {
		return nil, !refused && !pinged
	}
	// If neither end has a majority, no node could take over, and small requests are better than none.
	fault.Closed = fault.Via == 0 && (peerHasMajority || r.hasMajority())
	// The peer may have started, or this process may have been paused, since the first probe.
	if !fault.is(was) && passed(r.probe(ctx, peer)) {
		l.works.Store(true)
		return nil, false
	}
	return &fault, fault.Via == 0 && peerHasMajority
}

// afterPass returns what is left of a fault, which may be nil, after a probe has passed. A link that loses
// only some packets passes now and then, so calls keep to a way around it that works.
func (r *Router) afterPass(ctx context.Context, was *Fault) *Fault {
	if was == nil || was.Via == 0 || was.passes+1 >= passesToReturn || r.firstToRelay(ctx, was.Peer, was.Via) == 0 {
		return nil
	}
	fault := *was
	fault.passes++
	return &fault
}

// is reports whether calls are treated as under another fault, which may be nil.
func (f *Fault) is(other *Fault) bool {
	return other != nil && (f.Via == 0) == (other.Via == 0) && f.Closed == other.Closed
}

// passed reports whether a probe got a reply. A peer of release 0.3.0 replies with an error.
func passed(err error) bool { return err == nil || fabric.NotServed(err) }

func (r *Router) probe(ctx context.Context, peer placement.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, err := rpc.RouteProbe.Call(ctx, r.Fabric, peer, probePayload)
	return err
}

func (r *Router) ping(ctx context.Context, peer placement.NodeID) (answered, hasMajority bool) {
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	reply, err := rpc.RoutePing.Call(ctx, r.Fabric, peer, nil)
	return passed(err), slices.Equal(reply, []byte{1})
}

func (r *Router) servePing(context.Context, fabric.Peer, *pb.Empty) ([]byte, error) {
	if r.hasMajority() {
		return []byte{1}, nil
	}
	return []byte{0}, nil
}

// findRelay returns a peer through which a probe reaches the target, or 0. It keeps the current one if it can.
func (r *Router) findRelay(ctx context.Context, target, current placement.NodeID) placement.NodeID {
	usable := slices.DeleteFunc(r.peers(), func(p placement.NodeID) bool { return p == target || r.link(p).fault.Load() != nil })
	if slices.Contains(usable, current) && r.firstToRelay(ctx, target, current) != 0 {
		return current
	}
	usable = slices.DeleteFunc(usable, func(p placement.NodeID) bool { return p == current })
	rand.Shuffle(len(usable), func(i, j int) { usable[i], usable[j] = usable[j], usable[i] })
	return r.firstToRelay(ctx, target, usable[:min(len(usable), relaysTried)]...)
}

// firstToRelay sends a probe through each of the peers, and returns the one that replies first, or 0.
func (r *Router) firstToRelay(ctx context.Context, target placement.NodeID, peers ...placement.NodeID) (first placement.NodeID) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var once sync.Once
	var probes sync.WaitGroup
	for _, via := range peers {
		probes.Go(func() {
			reply, err := r.callVia(ctx, via, target, rpc.RouteProbe.Number, &fabric.Message{Head: probePayload})
			if err == nil {
				reply.Release()
				once.Do(func() { first = via })
				cancel()
			}
		})
	}
	probes.Wait()
	return first
}
