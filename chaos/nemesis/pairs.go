package nemesis

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// half is one of two faults that overlap.
type half struct {
	name   string
	needs  Need
	inject func(*Fault, context.Context) error
}

// Any fault of firsts may overlap with any of seconds on another node. Together they damage
// the data of at most one node and stop at most one more, which is less than the zone and one
// more node that Cairn survives. A second fault must not wait for the cluster, which the first
// may keep from healing.
var (
	firsts = []half{
		{"kill", 0, (*Fault).kill},
		{"sigterm", 0, (*Fault).sigterm},
		{"bit-flip", 0, (*Fault).bitFlip},
		{"missing-disk", 0, (*Fault).missingDisk},
		{"clock-step", 0, (*Fault).clockStep},
		{"quota", 0, (*Fault).quota},
		{"cluster-full", Disks, (*Fault).clusterFull},
		{"mount-kill", Mounts, (*Fault).mountKill},
		{"mount-cut", MountNetwork, (*Fault).mountCut},
	}
	seconds = []half{
		{"kill", 0, (*Fault).kill},
		{"pause", 0, (*Fault).pause},
		{"cut", Network, (*Fault).isolate},
		{"power-loss", Disks, (*Fault).nodePowerLoss},
	}
)

// twoFaults has a second fault begin and end while the first one holds.
func (f *Fault) twoFaults(ctx context.Context) error {
	first := f.possible(firsts)
	second := f.possible(slices.DeleteFunc(slices.Clone(seconds), func(h half) bool {
		return first.name == "cluster-full" && h.name == "power-loss" // the ballast needs its disk mounted
	}))
	say := f.Say
	named := func(h half) func(string, ...any) {
		return func(format string, args ...any) { say(h.name+": "+format, args...) }
	}
	f.Say = named(first)
	f.meanwhile = func(ctx context.Context) error {
		other := *f
		other.Victim, other.Say = f.another(), named(second)
		return second.inject(&other, ctx)
	}
	return first.inject(f, ctx)
}

func (f *Fault) possible(halves []half) half {
	return oneOf(f, slices.DeleteFunc(slices.Clone(halves), func(h half) bool { return !f.Has(h.needs) })...)
}

// isolate cuts the victim alone from the other nodes.
func (f *Fault) isolate(ctx context.Context) error {
	return f.partition(ctx, nodes{f.Victim}, f.allBut(nodes{f.Victim}))
}

func (f *Fault) nodePowerLoss(ctx context.Context) error {
	if err := testproc.PowerCycle(nodes{f.Victim}); err != nil {
		return err
	}
	return f.kill(ctx)
}
