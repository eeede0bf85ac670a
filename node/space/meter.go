package space

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// A measurement is recent for maxAge, or for agePerNode times the number of nodes
	// if that is longer. This bounds the calls that a node sends and answers.
	maxAge     = time.Second
	agePerNode = 30 * time.Millisecond
	// surveysPerAge bounds how often callers that want a current figure cause a survey.
	surveysPerAge = 8
	// briefWait is how long a hot path waits for a survey.
	briefWait = 250 * time.Millisecond
)

// Meter surveys the cluster for one node. It is safe for concurrent use.
type Meter struct {
	fabric fabric.Fabric
	view   *root.View
	live   *root.Live

	last atomic.Pointer[survey]
	put  atomic.Uint64 // payload bytes that this node has stored

	life    context.Context
	stop    context.CancelFunc
	surveys sync.WaitGroup

	mu      sync.Mutex
	running *run // nil: none
}

// survey is a measurement.
type survey struct {
	Figure
	began  time.Time
	maxAge time.Duration
	put    uint64 // Meter.put when it began
}

// run is a survey in progress.
type run struct {
	began time.Time
	done  chan struct{}
}

var _ capacity.Meter = (*Meter)(nil)

// NewMeter returns a meter. Close it.
func NewMeter(f fabric.Fabric, view *root.View, live *root.Live) *Meter {
	m := &Meter{fabric: f, view: view, live: live}
	m.life, m.stop = context.WithCancel(context.Background())
	m.last.Store(&survey{maxAge: maxAge})
	return m
}

// Close ends a running survey and waits for it.
func (m *Meter) Close() {
	m.mu.Lock()
	m.stop()
	m.mu.Unlock()
	m.surveys.Wait()
}

// Stored takes n bytes off the figure until the next survey sees them.
func (m *Meter) Stored(n int) { m.put.Add(uint64(n)) }

// Space implements [capacity.Meter].
func (m *Meter) Space(ctx context.Context, ns store.NS, f capacity.Freshness) capacity.Space {
	now, s := time.Now(), m.last.Load()
	switch age := now.Sub(s.began); {
	case f == capacity.Current:
		s = m.await(ctx, now)
	case age <= s.maxAge:
	case f == capacity.Recent:
		s = m.await(ctx, now.Add(-s.maxAge))
	default:
		// Only the first moments of a survey are waited for: a node that hangs must not
		// slow down every write.
		if r := m.start(); r != nil && age > 2*s.maxAge {
			brief, cancel := context.WithDeadline(ctx, r.began.Add(briefWait))
			s = m.await(brief, r.began)
			cancel()
		}
	}
	out := s.Space
	stored := m.put.Load() - s.put
	out.Writable -= min(stored, out.Writable)
	out.WithReserve -= min(stored, out.WithReserve)
	if len(s.fullGroups) > 0 {
		ranges := m.view.Ranges(ns)
		if len(ranges) > 0 && !slices.ContainsFunc(ranges, func(r *pb.RangeRow) bool { return !s.fullGroups[r.Group] }) {
			out = withFullMetadata(out)
		}
	}
	return out
}

// await returns a survey that began at since or later, or the last one when ctx ends.
func (m *Meter) await(ctx context.Context, since time.Time) *survey {
	for {
		s := m.last.Load()
		if !s.began.Before(since) || ctx.Err() != nil {
			return s
		}
		r := m.start()
		if r == nil {
			return s
		}
		select {
		case <-r.done:
		case <-ctx.Done():
		}
	}
}

// start returns the survey in progress, starting one if needed; nil once the meter is closed.
func (m *Meter) start() *run {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.life.Err() != nil {
		return nil
	}
	if m.running == nil {
		r := &run{began: time.Now(), done: make(chan struct{})}
		m.running = r
		m.surveys.Go(func() {
			m.survey()
			m.mu.Lock()
			defer m.mu.Unlock()
			m.running = nil
			close(r.done)
		})
	}
	return m.running
}

func (m *Meter) survey() {
	last := m.last.Load()
	if wait := last.maxAge/surveysPerAge - time.Since(last.began); wait > 0 {
		retry.Sleep(m.life, wait)
	}
	nodes := m.nodes()
	s := &survey{began: time.Now(), put: m.put.Load(), maxAge: max(maxAge, agePerNode*time.Duration(len(nodes)))}
	reports := Ask(m.life, m.fabric, nodes)
	if topo, err := m.view.Topology(); err == nil { // else the figure is not known
		s.Figure = Compute(Cluster{
			Topology: topo, Policies: m.view.Policies(), PGs: m.view.PGs(), Groups: m.view.Groups(),
			Reports: reports, Beat: m.live.Disk,
		})
	}
	m.last.Store(s)
}

// nodes returns the nodes that are not known to be down.
func (m *Meter) nodes() (out []placement.NodeID) {
	for _, row := range m.view.Nodes() {
		id := placement.NodeID(row.Id)
		state, since := m.live.Node(id)
		gone := state == root.Down || state == root.Unknown && !since.IsZero() && clustertime.Since(since) > unheardFor
		if !gone || id == m.fabric.Self() {
			out = append(out, id)
		}
	}
	return out
}

// unheardFor is after how long a node that the root's leader has never heard counts as down.
const unheardFor = 10 * time.Second
