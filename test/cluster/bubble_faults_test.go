package cluster

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// mishap is what befalls the node that passes a point.
type mishap string

const (
	powerLoss   mishap = "loses its power"
	blackout    mishap = "and every other node loses its power"
	halfOff     mishap = "loses its power with its zone and one more node"
	stepStalls  mishap = "stalls in one goroutine"
	callsStall  mishap = "has its calls held up"
	nodeCut     mishap = "is cut off"
	zoneCut     mishap = "is cut off with its zone"
	requestsCut mishap = "hears no requests"
	repliesCut  mishap = "has its answers lost"
)

// fault is one step of a schedule.
type fault struct {
	point string
	pass  int32 // counted from 1, over all nodes
	what  mishap
	lasts time.Duration
	other string // the data node that suffers to provoke it, if one must
}

func (f fault) String() string {
	return fmt.Sprintf("\n\tpass %d of %s: the node %s for %v (other node: %s)", f.pass, f.point, f.what, f.lasts, f.other)
}

// schedule draws the faults of a seed. The points take turns to have the first one, which
// is a loss of power. A fill costs as much as all the rest, so it comes only in its turn,
// as do a re-encoding, a change of voters and a recovery.
func schedule(seed int, points []string) []fault {
	rng := rand.New(rand.NewPCG(uint64(seed), 0))
	draw := func(point string, of ...mishap) fault {
		return fault{
			point: point, pass: 1 + rng.Int32N(3), what: of[rng.IntN(len(of))],
			lasts: time.Duration(rng.IntN(5000)) * time.Millisecond,
			other: fmt.Sprintf("%c%d", 'a'+rng.IntN(3), 2+rng.IntN(2)),
		}
	}
	faults := []fault{draw(points[seed%len(points)], powerLoss, powerLoss, blackout)}
	if path.Dir(faults[0].point) == "recover" {
		faults[0].pass = 1 // it happens once
	}
	cheap := slices.DeleteFunc(slices.Clone(points), func(p string) bool {
		return slices.Contains([]string{"fill", "reencode", "voters", "recover"}, path.Dir(p))
	})
	for range 3 {
		faults = append(faults, draw(cheap[rng.IntN(len(cheap))],
			powerLoss, powerLoss, blackout, halfOff, stepStalls, callsStall, nodeCut, zoneCut, requestsCut, repliesCut))
	}
	if rng.IntN(8) == 0 {
		faults[rng.IntN(len(faults))].lasts = 20 * time.Second // its disks are given up, and come back
	}
	return faults
}

// trap is a fault that waits for its point.
type trap struct {
	fault
	passes atomic.Int32
	sprung chan struct{}
}

// inflict leads the cluster to the point of a fault, and ends the fault after its time.
func (b *bubble) inflict(f fault) {
	b.logf("waiting for %s", f.point)
	tr := &trap{fault: f, sprung: make(chan struct{})}
	b.trap.Store(tr)
	for round := 0; round < 15 && !isReady(tr.sprung); round++ {
		b.provoke(f, round)
		select {
		case <-tr.sprung:
		case <-time.After(3 * time.Second):
		}
	}
	if b.trap.Swap(nil) == nil {
		<-tr.sprung
	}
	if path.Dir(f.point) == "reencode" && f.pass == 2 {
		b.replaceDisk(f.other) // a target, and perhaps a holder, is lost midway
	}
	if f.what == halfOff {
		f.lasts += 5 * time.Second // for reads without a majority
	}
	b.powerOn(f.lasts)
	b.Net.SetFaults(nil)
	b.backups.Wait()
}

// provoke makes the protocol of a point run. The clients see to put, commit, move, range and intent.
func (b *bubble) provoke(f fault, round int) {
	switch path.Dir(f.point) {
	case "leader":
		b.reboot(leaderOf(b.Cluster, b.history.ns))
	case "backup":
		b.startBackup(f.other)
	case "debt":
		b.reboot(f.other)
	case "fill":
		if round == 0 {
			b.replaceDisk(f.other)
		}
	case "reencode":
		if round == 0 {
			b.grow()
		}
	case "voters":
		b.loseVoter(f.other[0])
	case "recover":
		if round == 0 {
			b.loseZoneAndNode()
		}
	case "pack":
		b.burst(f.other)
	case "repack":
		b.thin(f.other, b.burst(f.other))
		b.skip(16 * time.Minute)
		if f.point == "repack/dead" {
			time.Sleep(3 * time.Second)
			b.skip(31 * time.Hour)
		}
	case "delete":
		b.skip(16 * time.Minute)
	case "orphan":
		b.through(f.other, func(st store.Store) {
			_, _ = b.history.putBlob(b.t.Context(), st, "never", []byte("orphan")) // or in the next round
		})
		b.skip(25 * time.Hour)
	}
}

func (b *bubble) reboot(name string) {
	b.logf("%s is switched off", name)
	b.boot(name).powerOff()
	b.powerOn(time.Second)
}

// skip moves the clocks on between requests: none of them takes that long.
func (b *bubble) skip(d time.Duration) {
	require.NoError(b.t, b.requests.Acquire(b.t.Context(), bubbleClients))
	defer b.requests.Release(bubbleClients)
	b.logf("%v pass", d)
	b.Advance(d)
}

// pass is called by a node at each point.
func (b *bubble) pass(name, point string) {
	tr := b.trap.Load()
	if tr == nil || tr.point != point || tr.passes.Add(1) != tr.pass || !b.trap.CompareAndSwap(tr, nil) {
		return
	}
	switch tr.what {
	case powerLoss:
		b.boot(name).powerOff()
	case blackout:
		for _, name := range b.Names() {
			b.boot(name).powerOff()
		}
	case halfOff:
		for _, other := range b.Names() {
			if other[0] == name[0] || other == tr.other {
				b.boot(other).powerOff()
			}
		}
	case stepStalls:
		defer time.Sleep(tr.lasts)
	default:
		b.partition(name, tr.fault)
	}
	b.logf("%s %s at %s", name, tr.what, point)
	close(tr.sprung)
}

// partition disturbs the calls between a node, or its zone, and the rest.
func (b *bubble) partition(name string, f fault) {
	inside, end := map[placement.NodeID]bool{}, time.Now().Add(f.lasts)
	for _, other := range b.Names() {
		inside[b.boot(other).Self()] = other == name || f.what == zoneCut && other[0] == name[0]
	}
	b.Net.SetFaults(func(from, to placement.NodeID, _ fabric.Method) fabric.Fault {
		switch {
		case inside[from] == inside[to]:
			return fabric.Fault{}
		case f.what == callsStall:
			return fabric.Fault{Delay: time.Until(end)}
		case f.what == repliesCut:
			return fabric.Fault{DropReply: inside[to]}
		}
		return fabric.Fault{DropRequest: inside[to] || f.what != requestsCut}
	})
}
