package nemesis

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/chaos/experience"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// watchPause lies between two requests of a stream, and between two polls.
	watchPause = time.Second
	// hangTime is how long a request or a poll of readiness may take.
	hangTime = 5 * time.Second
	// statusTime is how long `cairn status` may take.
	statusTime = 15 * time.Second
)

// watch records what clients experience during a fault, and what the cluster says meanwhile.
// Package experience judges the record.
type watch struct {
	fault     *Fault
	gateways  []workload.Gateway
	sentinels []workload.Sentinel
	prefix    string // of their keys

	began  time.Time
	record experience.Record
	wrong  atomic.Pointer[error]
}

// watchTime is the length of a fault that the cluster must work around.
func (f *Fault) watchTime() time.Duration { return experience.Recovery + experience.Relapse + f.Hold }

// prepareWatch writes the objects that a watch reads. It comes before the fault.
func (f *Fault) prepareWatch(ctx context.Context) (*watch, error) {
	gateways, err := workload.NewGateways(f.Cluster, f.working(nil))
	if err != nil {
		return nil, err
	}
	var groups []uint32
	err = f.expectStatus(ctx, "list the metadata groups", func(s *testproc.Status) error {
		for _, g := range s.Metadata.Groups {
			if g.Name != "root" {
				groups = append(groups, g.ID)
			}
		}
		if len(groups) == 0 {
			return says(s)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	w := &watch{fault: f, gateways: gateways, prefix: f.sampleName()}
	return w, eventually(ctx, "write the objects to watch", func(ctx context.Context) (err error) {
		w.sentinels, err = gateways[0].WriteSentinels(ctx, groups, w.prefix+"/")
		return err
	})
}

// prepareWatchOfLeader is prepareWatch, and makes the leader of a metadata group the victim.
func (f *Fault) prepareWatchOfLeader(ctx context.Context) (*watch, error) {
	w, err := f.prepareWatch(ctx)
	if err != nil {
		return nil, err
	}
	return w, f.expectStatus(ctx, "find a leader", f.targetLeader)
}

// watchLongHold makes the fault's hold a watch, if it is long enough for a finding.
func (f *Fault) watchLongHold(ctx context.Context) error {
	if f.meanwhile != nil || f.Hold <= experience.Notice {
		return nil
	}
	w, err := f.prepareWatch(ctx)
	if err == nil {
		f.meanwhile = func(ctx context.Context) error { return w.run(ctx, f.Hold) }
	}
	return err
}

// run watches for a time, and returns the findings. The fault must have just begun.
func (w *watch) run(ctx context.Context, d time.Duration) error {
	watching, stop := context.WithTimeout(ctx, d)
	defer stop()
	w.began = time.Now()
	var running sync.WaitGroup
	for _, g := range w.gateways {
		for _, s := range w.sentinels {
			written := s.Object
			written.Key = "written/" + g.Node.Name + "/" + s.Kind
			running.Go(func() {
				stream := experience.Stream{Node: g.Node.Name, What: "GET of " + s.Kind}
				w.repeat(watching, stream, func(ctx context.Context) error { return g.Verify(ctx, s.Object) })
			})
			running.Go(func() {
				stream := experience.Stream{Node: g.Node.Name, What: "PUT of " + s.Kind, Writes: true}
				w.repeat(watching, stream, func(ctx context.Context) error { return g.Put(ctx, written) })
			})
		}
	}
	for _, clients := range w.fault.Clients.Mobile {
		running.Go(func() {
			stream := experience.Stream{What: "write of the workload " + clients.Name, Writes: true}
			w.repeat(watching, stream, func(ctx context.Context) error { return awaitWrite(ctx, clients) })
		})
	}
	running.Go(func() { w.pollReadiness(watching) })
	running.Go(func() { w.pollStatus(watching) })
	running.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	w.fault.Say("%s", w.record.Summary())
	err := errors.Join(w.record.Judge(), w.wrongData())
	if err != nil {
		w.fault.Cluster.SaveStacks() // while the fault lasts
	}
	return err
}

func (w *watch) now() time.Duration { return time.Since(w.began) }

// repeat sends the requests of a stream until ctx ends.
func (w *watch) repeat(ctx context.Context, stream experience.Stream, request func(context.Context) error) {
	for {
		began := w.now()
		limited, cancel := context.WithTimeout(ctx, hangTime)
		err := request(limited)
		cancel()
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, workload.ErrWrongData) {
			w.wrong.CompareAndSwap(nil, new(fmt.Errorf("%v: %w", stream, err)))
		}
		w.record.AddRequest(stream, began, err)
		if retry.Sleep(ctx, watchPause) != nil {
			return
		}
	}
}

// wrongData returns the first response that contradicted an acknowledged write.
func (w *watch) wrongData() error {
	err := w.wrong.Load()
	if err == nil {
		return nil
	}
	return *err
}

// awaitWrite waits until any client of a workload has a write acknowledged.
func awaitWrite(ctx context.Context, clients *workload.Workload) error {
	before := clients.Acknowledged()
	for clients.Acknowledged() == before {
		if retry.Sleep(ctx, 50*time.Millisecond) != nil {
			return fmt.Errorf("none was acknowledged within %v", hangTime)
		}
	}
	return nil
}

func (w *watch) pollReadiness(ctx context.Context) {
	for retry.Sleep(ctx, watchPause) == nil {
		poll := experience.Readiness{Span: experience.Span{Began: w.now()}, Codes: map[string]int{}}
		limited, cancel := context.WithTimeout(ctx, hangTime)
		codes := make([]int, len(w.gateways))
		var asking sync.WaitGroup
		for i, g := range w.gateways {
			asking.Go(func() { codes[i] = g.Node.AskReady(limited) })
		}
		asking.Wait()
		cancel()
		poll.Ended = w.now()
		for i, g := range w.gateways {
			poll.Codes[g.Node.Name] = codes[i]
		}
		w.record.AddReadiness(poll)
	}
}

// pollStatus asks the nodes in turn. One that gives no status claims nothing.
func (w *watch) pollStatus(ctx context.Context) {
	for turn := 0; retry.Sleep(ctx, watchPause) == nil; turn++ {
		node, began := w.gateways[turn%len(w.gateways)].Node, w.now()
		limited, cancel := context.WithTimeout(ctx, statusTime)
		s, err := node.Status(limited)
		cancel()
		if err == nil {
			w.record.AddStatus(experience.Status{
				Span: experience.Span{Began: began, Ended: w.now()}, Node: node.Name, Verdict: s.Verdict, Headline: s.Headline,
			})
		}
	}
}
