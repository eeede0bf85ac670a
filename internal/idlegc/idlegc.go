// Package idlegc spares an idle process the garbage collection that Go forces every two minutes.
//
// A collection marks the whole heap, so its cost grows with the cluster's resources even if none is
// used. The runtime forces none while GOGC is off. A memory limit then starts the next collection
// where GOGC would have, and that collection brings the usual settings back.
package idlegc

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// After two pauses of this length between collections, the garbage of earlier load is gone.
	quiet = time.Minute
	// minScanned is the least memory with pointers for which a collection is worth postponing.
	minScanned = 16 << 20
)

// postponing guards the settings of the collector, which belong to the whole process.
var postponing sync.Mutex

// Run works until ctx ends.
func Run(ctx context.Context) {
	for range retry.Ticks(ctx, quiet/2) {
		var stats debug.GCStats
		debug.ReadGCStats(&stats)
		ends := stats.PauseEnd
		if len(ends) > 1 && time.Since(ends[0]) > quiet && ends[0].Sub(ends[1]) > quiet && read("/gc/scan/heap:bytes") > minScanned {
			postpone(ctx)
		}
	}
}

// postpone returns after the next collection, which only the growth of the heap starts.
func postpone(ctx context.Context) {
	if !postponing.TryLock() {
		return
	}
	defer postponing.Unlock()
	if read("/gc/gogc:percent") < 0 {
		return
	}
	used := read("/memory/classes/total:bytes") - read("/memory/classes/heap/released:bytes") - read("/memory/classes/heap/free:bytes")
	room := max(read("/gc/heap/goal:bytes")-read("/memory/classes/heap/objects:bytes"), 0)
	limit := debug.SetMemoryLimit(-1)
	debug.SetMemoryLimit(min(limit, used+room))
	defer debug.SetMemoryLimit(limit)
	percent := debug.SetGCPercent(-1)
	defer debug.SetGCPercent(percent)

	ctx, collected := context.WithCancel(ctx)
	defer collected()
	runtime.AddCleanup(new(*byte), func(struct{}) { collected() }, struct{}{})
	<-ctx.Done()
}

func read(metric string) int64 {
	sample := []metrics.Sample{{Name: metric}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}
