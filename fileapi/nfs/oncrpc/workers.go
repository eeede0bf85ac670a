package oncrpc

import (
	"context"

	"github.com/cairn-storage/cairn/internal/stack"
)

// keptWorkers is how many goroutines wait for calls. Growing the stack of a new one costs a tenth of a small read.
const keptWorkers = 16

// workers hands work to the goroutines that are idle in [workers.serve].
type workers chan func()

func (w workers) serve(ctx context.Context) {
	for {
		select {
		case f := <-w:
			f()
		case <-ctx.Done():
			return
		}
	}
}

// start runs f concurrently, and never waits.
func (w workers) start(f func()) {
	select {
	case w <- f:
	default:
		go func() {
			stack.Grow()
			f()
		}()
	}
}
