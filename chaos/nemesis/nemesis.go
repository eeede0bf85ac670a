// Package nemesis has the faults of a chaos run. Each happens to a clean cluster, stays
// within what Cairn promises to survive, and takes its cause away before it returns; to
// repair the damage is left to the cluster. Some also check what the cluster does and reports
// during the fault, and return an error if that is wrong. One that returns an error may leave
// nodes dead or cut off, but nothing that outlives the cluster.
package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/retry"
)

// Need is something that not every host has.
type Need int

// What nemeses need.
const (
	Disks        Need = iota + 1 // testproc.Options.Power
	Network                      // testproc.Options.Network
	Throttle                     // Disks, and see CanThrottle
	Mounts                       // FUSE
	MountNetwork                 // Mounts and Network
	Filter                       // Network and nftables
	Previous                     // testproc.Options.Previous; such a nemesis comes first, and only once
)

// Nemesis is a kind of fault.
type Nemesis struct {
	Name   string
	Needs  Need // 0: nothing
	Inject func(*Fault, context.Context) error
	// Seamless is set if no NBD or FUSE client may see an error.
	Seamless bool
	// Prompt is set if no client may stall for longer than Fault.MaxStall.
	Prompt bool
	// Promises is set if it checks promises, and so needs Clients.Oracle.
	Promises bool
	// Extra is how many more times it comes in each round of a run that has a duration.
	Extra int
}

var all = []Nemesis{
	{Name: "kill", Inject: (*Fault).kill},
	{Name: "pause", Inject: (*Fault).pause},
	{Name: "power-loss", Needs: Disks, Inject: (*Fault).powerLoss},
	{Name: "bit-flip", Inject: (*Fault).bitFlip},
	{Name: "truncate", Inject: (*Fault).truncate},
	{Name: "disk-full", Needs: Disks, Inject: (*Fault).diskFull},
	{Name: "slow-disk", Needs: Throttle, Inject: (*Fault).slowDisk},
	{Name: "cut", Needs: Network, Inject: (*Fault).cut},
	{Name: "one-way-cut", Needs: Network, Inject: (*Fault).oneWayCut},
	{Name: "link-cut", Needs: Network, Inject: (*Fault).linkCut},
	{Name: "one-way-link-cut", Needs: Network, Inject: (*Fault).oneWayLinkCut},
	{Name: "packet-size", Needs: Filter, Inject: (*Fault).packetSize},
	{Name: "link-packet-size", Needs: Filter, Inject: (*Fault).linkPacketSize},
	{Name: "leader-rot", Inject: (*Fault).leaderRot},
	{Name: "zone-loss", Inject: (*Fault).zoneLoss},
	{Name: "zone-plus-one", Inject: (*Fault).zonePlusOne},
	{Name: "wipe", Inject: (*Fault).wipe},
	{Name: "stale-image", Inject: (*Fault).staleImage},
	{Name: "rolling-restart", Inject: (*Fault).rollingRestart, Seamless: true},
	{Name: "membership", Inject: (*Fault).membership},
	{Name: "mount-kill", Needs: Mounts, Inject: (*Fault).mountKill},
	{Name: "mount-cut", Needs: MountNetwork, Inject: (*Fault).mountCut},
	{Name: "contention", Needs: Mounts, Inject: (*Fault).contention, Seamless: true},
	{Name: "quota", Inject: (*Fault).quota},
	{Name: "cluster-full", Needs: Disks, Inject: (*Fault).clusterFull},
	{Name: "missing-disk", Inject: (*Fault).missingDisk},
	{Name: "clone", Inject: (*Fault).clone, Seamless: true},
	{Name: "duplicate-name", Inject: (*Fault).duplicateName, Seamless: true},
	{Name: "stale-node", Inject: (*Fault).staleNode},
	{Name: "clock-step", Inject: (*Fault).clockStep},
	{Name: "sigterm", Inject: (*Fault).sigterm, Seamless: true},
	{Name: "upgrade", Needs: Previous, Inject: (*Fault).upgrade, Seamless: true, Prompt: true},
	{Name: "two-faults", Inject: (*Fault).twoFaults, Extra: 3},
	{Name: "promise", Inject: (*Fault).promises, Promises: true, Extra: 2},
	{Name: "hung-meta-disk", Needs: Disks, Inject: (*Fault).hungMetaDisk, Promises: true},
	{Name: "hung-data-disk", Needs: Disks, Inject: (*Fault).hungDataDisk, Promises: true},
	{Name: "full-data-disk", Needs: Disks, Inject: (*Fault).fullDataDisk, Promises: true},
	{Name: "few-descriptors", Inject: (*Fault).fewDescriptors, Promises: true},
	{Name: "recover-loss", Inject: (*Fault).recoverWithLoss},
}

// Names returns the names of all nemeses.
func Names() (names []string) {
	for _, n := range all {
		names = append(names, n.Name)
	}
	return names
}

// Choose returns the named nemeses, each once, in the order of [Names].
func Choose(names []string) ([]Nemesis, error) {
	for _, name := range names {
		if !slices.Contains(Names(), name) {
			return nil, fmt.Errorf("unknown nemesis %q: choose from %s", name, strings.Join(Names(), ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(n Nemesis) bool { return !slices.Contains(names, n.Name) }), nil
}

// Fault is one appearance of a nemesis.
type Fault struct {
	Cluster *testproc.Cluster
	// Victim is the node that it happens to, or to whose zone.
	Victim *testproc.Node
	// Hold is how long the cause lasts.
	Hold     time.Duration
	MaxStall time.Duration
	// HealTimeout is how long the fault may take beyond its hold.
	HealTimeout time.Duration
	Rand        *rand.Rand
	// Say tells what is being done.
	Say func(format string, args ...any)
	// Clients are those of the run.
	Clients *Clients
	// Has tells whether the host meets a need.
	Has func(Need) bool

	// meanwhile is a second fault, which the first call of hold runs; see twoFaults.
	meanwhile func(context.Context) error
}

type nodes []*testproc.Node

func (ns nodes) String() string {
	var names []string
	for _, n := range ns {
		names = append(names, n.Name)
	}
	return strings.Join(names, " ")
}

// hold lets the fault last.
func (f *Fault) hold(ctx context.Context) error {
	if second := f.meanwhile; second != nil {
		f.meanwhile = nil
		return second(ctx)
	}
	return retry.Sleep(ctx, f.Hold)
}

func (f *Fault) zone() nodes {
	return slices.DeleteFunc(f.allBut(nil), func(n *testproc.Node) bool { return n.Zone != f.Victim.Zone })
}

func (f *Fault) allBut(some nodes) nodes {
	return slices.DeleteFunc(slices.Clone(f.Cluster.Nodes()), func(n *testproc.Node) bool { return slices.Contains(some, n) })
}

// another returns a node other than the victim, and no spare.
func (f *Fault) another() *testproc.Node {
	return oneOf(f, slices.DeleteFunc(f.allBut(nodes{f.Victim}), isSpare)...)
}

func oneOf[T any](f *Fault, choices ...T) T { return choices[f.Rand.IntN(len(choices))] }
