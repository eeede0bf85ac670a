// Package nemesis has the faults of a chaos run. Each happens to a clean cluster, stays
// within what Cairn promises to survive, and takes its cause away before it returns; to
// repair the damage is left to the cluster. One that returns an error may leave nodes dead
// or cut off, but nothing that outlives the cluster.
package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"cairn/internal/testproc"
)

// Need is something that not every host has.
type Need int

// What nemeses need.
const (
	Disks    Need = iota + 1 // testproc.Options.Power
	Network                  // testproc.Options.Network
	Throttle                 // Disks, and see CanThrottle
)

// Nemesis is a kind of fault.
type Nemesis struct {
	Name   string
	Needs  Need // 0: nothing
	Inject func(*Fault, context.Context) error
}

var all = []Nemesis{
	{"kill", 0, (*Fault).kill},
	{"pause", 0, (*Fault).pause},
	{"power-loss", Disks, (*Fault).powerLoss},
	{"bit-flip", 0, (*Fault).bitFlip},
	{"truncate", 0, (*Fault).truncate},
	{"disk-full", Disks, (*Fault).diskFull},
	{"slow-disk", Throttle, (*Fault).slowDisk},
	{"cut", Network, (*Fault).cut},
	{"one-way-cut", Network, (*Fault).oneWayCut},
	{"zone-loss", 0, (*Fault).zoneLoss},
	{"zone-plus-one", 0, (*Fault).zonePlusOne},
	{"wipe", 0, (*Fault).wipe},
	{"stale-image", 0, (*Fault).staleImage},
	{"rolling-restart", 0, (*Fault).rollingRestart},
	{"membership", 0, (*Fault).membership},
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
			return nil, fmt.Errorf("there is no nemesis %q: choose from %s", name, strings.Join(Names(), ", "))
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
	Hold time.Duration
	Rand *rand.Rand
	// Say tells what is being done.
	Say func(format string, args ...any)
}

type nodes []*testproc.Node

func (ns nodes) String() string {
	var names []string
	for _, n := range ns {
		names = append(names, n.Name)
	}
	return strings.Join(names, " ")
}

func (f *Fault) hold(ctx context.Context) error {
	select {
	case <-time.After(f.Hold):
	case <-ctx.Done():
	}
	return ctx.Err()
}

func (f *Fault) zone() nodes {
	return slices.DeleteFunc(f.allBut(nil), func(n *testproc.Node) bool { return n.Zone != f.Victim.Zone })
}

func (f *Fault) allBut(some nodes) nodes {
	return slices.DeleteFunc(slices.Clone(f.Cluster.Nodes()), func(n *testproc.Node) bool { return slices.Contains(some, n) })
}

func oneOf[T any](f *Fault, choices ...T) T { return choices[f.Rand.IntN(len(choices))] }
