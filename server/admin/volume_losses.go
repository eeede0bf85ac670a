package admin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/peers"
	"github.com/cairn-storage/cairn/store"
)

const (
	// lossWait is how long a status waits for a scan of the volumes before it uses the last one.
	lossWait = time.Second
	// impairedWait is how long a status may take to see which impaired volumes were checked since the scan.
	impairedWait = 250 * time.Millisecond
	// lossTimeout bounds a scan.
	lossTimeout = 5 * time.Minute
	// lossRest is how many times its own duration the result of a scan is reused.
	lossRest = 10
	// calmRest is how long a scan is reused that found no journal at risk while every node reported.
	calmRest = 10 * time.Minute
)

// lossScanner finds the volumes that have lost writes with disks, and the journals that no node
// reports. A scan reads a row of every volume, so callers share it.
type lossScanner struct {
	mu      sync.Mutex
	last    health.VolumeLosses
	state   string        // of the cluster at the last scan; see volumeState
	next    time.Time     // no scan of the same state begins before
	running chan struct{} // closed when the current scan ends; nil: there is none
	cancel  context.CancelFunc
}

// lossScan scans the volumes. It is calm if the result holds until the state of the cluster changes.
type lossScan func(context.Context) (found health.VolumeLosses, calm bool, err error)

// collect gathers the facts of a status.
func (s surveyor) collect(ctx context.Context, n *node.Node) *health.Facts {
	f := health.Collect(ctx, n.Fabric(), n.Root())
	switch v := s.volumes; {
	case f.Names["volumes"] == 0:
	case v == nil:
		f.Volumes.Unknown = true
	default:
		facts := *f // the scan may outlive this call
		f.Volumes = s.cache.losses.get(ctx, volumeState(f), func(ctx context.Context) (health.VolumeLosses, bool, error) {
			return scanVolumes(ctx, v, n.Journals(), &facts)
		})
		rereading, cancel := context.WithTimeout(ctx, impairedWait)
		defer cancel()
		f.Volumes.Impaired = v.StillImpaired(rereading, f.Volumes.Impaired)
	}
	return f
}

// volumeState describes the inputs of a scan other than the volumes' rows.
func volumeState(f *health.Facts) string {
	var b strings.Builder
	fmt.Fprint(&b, f.LostDisks(), f.Cluster.GetCollectionHeld())
	for _, n := range f.Nodes {
		r := f.ReportOf(n.Id)
		fmt.Fprintln(&b, n.Id, r.GetStartedMs(), r.GetVolumes().GetProcess(), r.GetVolumes().GetAbandoned())
	}
	return b.String()
}

func scanVolumes(ctx context.Context, volumes *control.Service, logs store.Journals, f *health.Facts) (l health.VolumeLosses, calm bool, err error) {
	reports := volumeReports(f)
	journals, impaired, err := volumes.UnreportedJournals(ctx, func(v *control.Volume) bool { return hasOpen(reports[v.Owner], v.ID) })
	if err != nil {
		return l, false, err
	}
	l.Impaired = impaired
	l.Waiting = health.VolumeJournals{}
	for _, j := range journals {
		if _, onNode := peers.NodeOf(j.Volume.Owner); !onNode && j.Volume.Owner != "" && len(reports) == 0 {
			l.Standalone = append(l.Standalone, j.Segments...)
			continue
		}
		l.Unreported = append(l.Unreported, j.Segments...)
		if reports[j.Volume.Owner] != nil || !mayBeRunning(f, j.Volume.Owner) {
			l.Unowned = append(l.Unowned, j.Volume.ID.String())
			l.Waiting[j.Volume.ID.String()] = j.Segments
		}
	}
	reading, cancel := context.WithTimeout(ctx, statusReadTime)
	defer cancel()
	checks := unreadableWrites(reading, volumes, logs, f, l.Unowned)
	l.Blocked = checks.blocked
	l.Unchecked = slices.Sorted(maps.Keys(checks.unchecked))
	l.Unreported = distinctSets(l.Unreported)
	l.Standalone = distinctSets(l.Standalone)
	if lost := f.LostDisks(); len(lost) > 0 {
		l.Unreadable, l.Impaired, err = volumes.LostJournals(ctx, lost)
	}
	return l, len(reports) == len(f.Nodes) && len(journals)+len(l.Unreadable) == 0, err
}

func distinctSets(sets [][]uint32) [][]uint32 {
	return slices.CompactFunc(slices.SortedFunc(slices.Values(sets), slices.Compare), slices.Equal)
}

// mayBeRunning reports whether an owner that sent no report on its volumes may serve them all the
// same: its node responds without naming a process, as it does while it starts, or it is a dev cluster.
func mayBeRunning(f *health.Facts, owner string) bool {
	n, ok := peers.NodeOf(owner)
	if !ok {
		return owner != ""
	}
	r := f.ReportOf(uint32(n))
	return r != nil && r.Volumes == nil
}

// get returns the newest result for a state of the cluster, or that there is none. A scan that fails
// leaves the one before.
func (l *lossScanner) get(ctx context.Context, state string, scan lossScan) health.VolumeLosses {
	ctx, cancel := context.WithTimeout(ctx, lossWait)
	defer cancel()
	for range 2 { // the scan that is running may be of another state
		if done := l.begin(state, scan); done != nil {
			select {
			case <-done:
			case <-ctx.Done():
			}
		}
		if found := l.result(state); !found.Unknown {
			return found
		}
	}
	return l.result(state)
}

func (l *lossScanner) result(state string) health.VolumeLosses {
	l.mu.Lock()
	defer l.mu.Unlock()
	found := l.last
	found.Unknown = l.state != state
	return found
}

// begin starts a scan if one is due, and returns a channel to wait on if a newer result is needed.
func (l *lossScanner) begin(state string, scan lossScan) <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	began := time.Now()
	switch {
	case state == l.state && (l.running != nil || began.Before(l.next)):
		return nil
	case l.running != nil:
		return l.running
	}
	ctx, cancel := context.WithTimeout(context.Background(), lossTimeout)
	done := make(chan struct{})
	l.running, l.cancel = done, cancel
	go func() {
		defer close(done)
		defer cancel()
		found, calm, err := scan(ctx)
		rest := min(lossRest*time.Since(began), time.Minute)
		if calm {
			rest = calmRest
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.running = nil
		if err == nil {
			l.last, l.state, l.next = found, state, time.Now().Add(rest)
		}
	}()
	return done
}

// stop ends the current scan.
func (l *lossScanner) stop() {
	l.mu.Lock()
	done, cancel := l.running, l.cancel
	l.mu.Unlock()
	if done != nil {
		cancel()
		<-done
	}
}
