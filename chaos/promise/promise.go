// Package promise turns what a cluster says that it survives into a loss of specific nodes.
// It does no I/O of its own, so that `cairn chaos` and the simulation in test/cluster share it.
//
// An oracle checks a promise in this order:
//
//  1. It notes which writes are acknowledged. The promise covers these and no later ones: a write
//     that overlaps the question may be stored with fewer shards than the answer knew of.
//  2. It calls [Ask], and kills the nodes of [Promise.Loss] at once.
//  3. It reads the noted writes through the survivors, and writes if [Promise.Writes] is set.
package promise

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
)

// Source is a command that makes promises.
type Source string

// The sources.
const (
	StatusLine  Source = "status"
	StatusJSON  Source = "status --json"
	PlanWithout Source = "plan --without"
	OKToStop    Source = "ok-to-stop"
)

// Sources lists all sources.
var Sources = []Source{StatusLine, PlanWithout, StatusJSON, OKToStop}

// Cluster responds to an operator's questions.
type Cluster interface {
	// StatusLine returns the first line of `cairn status`, and StatusJSON the output of `cairn status --json`.
	StatusLine(context.Context) (string, error)
	StatusJSON(context.Context) ([]byte, error)
	// Without returns the verdict of `cairn plan --without`.
	Without(ctx context.Context, nodes []string) (readable, writable bool, err error)
	// OKToStop returns the verdict of `cairn node ok-to-stop`.
	OKToStop(ctx context.Context, node string) (bool, error)
}

// Promise says that all acknowledged data can be read after a loss of nodes.
type Promise struct {
	Source Source
	Said   string   // in the source's words
	Loss   []string // never empty
	Writes bool     // writes work too
}

func (p *Promise) String() string {
	work := "reads"
	if p.Writes {
		work = "reads and writes"
	}
	return fmt.Sprintf("%s said %q, which promises %s without %s", p.Source, p.Said, work, strings.Join(p.Loss, " "))
}

// Ask reads a source and draws a loss that it promises to survive. It returns nil if the source
// promises nothing.
func Ask(ctx context.Context, c Cluster, source Source, nodes []Node, rng *rand.Rand) (*Promise, error) {
	switch source {
	case StatusLine:
		return askStatusLine(ctx, c, nodes, rng)
	case StatusJSON:
		return askStatusJSON(ctx, c, nodes, rng)
	case PlanWithout:
		return askPlan(ctx, c, nodes, rng)
	}
	return askOKToStop(ctx, c, nodes, rng)
}

func askStatusLine(ctx context.Context, c Cluster, nodes []Node, rng *rand.Rand) (*Promise, error) {
	line, err := c.StatusLine(ctx)
	if err != nil {
		return nil, err
	}
	t, err := parseLine(line)
	loss := t.drawWithin(nodes, rng)
	if err != nil || len(loss) == 0 {
		return nil, err
	}
	return &Promise{Source: StatusLine, Said: line, Loss: loss, Writes: !strings.Contains(line, "read-only")}, nil
}

func askStatusJSON(ctx context.Context, c Cluster, nodes []Node, rng *rand.Rand) (*Promise, error) {
	status, err := c.StatusJSON(ctx)
	if err != nil {
		return nil, err
	}
	t, err := parseJSON(status)
	loss := t.drawWithin(nodes, rng)
	if err != nil || len(loss) == 0 {
		return nil, err
	}
	said := fmt.Sprintf("all data and every Raft group survive %d zone(s) and %d node(s)", t.zones, t.nodes)
	return &Promise{Source: StatusJSON, Said: said, Loss: loss}, nil
}

// askPlan asks about ever smaller losses, until one is survived. Every second time it insists on writes.
func askPlan(ctx context.Context, c Cluster, nodes []Node, rng *rand.Rand) (*Promise, error) {
	wantWrites := rng.IntN(2) == 0
	for _, t := range []tolerance{{1, 1}, {0, 2}, {1, 0}, {0, 1}} {
		loss := t.draw(nodes, rng)
		if len(loss) == 0 {
			continue
		}
		readable, writable, err := c.Without(ctx, loss)
		if err != nil {
			return nil, err
		}
		if readable && (writable || !wantWrites || len(loss) == 1) {
			said := fmt.Sprintf("readable: true, writable: %t", writable)
			return &Promise{Source: PlanWithout, Said: said, Loss: loss, Writes: writable}, nil
		}
	}
	return nil, nil
}

// askOKToStop asks about one node after the other, until one may stop. The answer is that clients
// notice nothing, so it promises no writes in a cluster whose status shows no space for them.
func askOKToStop(ctx context.Context, c Cluster, nodes []Node, rng *rand.Rand) (*Promise, error) {
	status, err := c.StatusJSON(ctx)
	if err != nil {
		return nil, err
	}
	var s struct{ Space struct{ Usable *uint64 } }
	if json.Unmarshal(status, &s) != nil || s.Space.Usable == nil {
		return nil, fmt.Errorf("%w: it lacks space.usable", ErrWording)
	}
	for _, name := range (tolerance{nodes: len(nodes)}).draw(nodes, rng) {
		ok, err := c.OKToStop(ctx, name)
		if err != nil {
			return nil, err
		}
		if ok {
			return &Promise{Source: OKToStop, Said: name + " can stop now", Loss: []string{name}, Writes: *s.Space.Usable > 0}, nil
		}
	}
	return nil, nil
}
