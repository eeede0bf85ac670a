package handover

import (
	"context"
	"encoding/json"
	"os"
	"sync"
)

// Worker is a supervised process's connection to its [Supervisor].
type Worker struct {
	// Inherited is the checkpoint of a worker that crashed; nil in the first one.
	Inherited *Checkpoint

	c  *Conn
	mu sync.Mutex // orders checkpoints
	// stopping is the context that Supervised returned.
	stopping context.Context
}

// Supervised is called by a process that a supervisor has started. The context ends with ctx, or
// when the supervisor is told to stop. From then on the process is not restarted.
func Supervised(ctx context.Context) (*Worker, context.Context, error) {
	c, err := connOf(os.NewFile(3, "supervisor"))
	if err != nil {
		return nil, nil, err
	}
	w := &Worker{c: c}
	w.Inherited, err = c.receiveCheckpoint()
	if err != nil {
		return nil, nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	w.stopping = ctx
	go func(stop func()) {
		if c.Receive(new(bool)) == nil {
			stop()
		}
	}(stop)
	context.AfterFunc(ctx, w.Release)
	return w, ctx, nil
}

// Keep replaces the checkpoint. If the process ends before Release, another one is started with it.
// The file and the state table may both be nil.
func (w *Worker) Keep(state any, file *os.File, stateTable *StateTable) error {
	b, err := json.Marshal(state)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopping.Err() != nil {
		return nil
	}
	k := &Checkpoint{State: b, File: file}
	if file != nil {
		k.StateTable = stateTable.File()
	}
	return w.c.sendCheckpoint(k)
}

// Release withdraws the checkpoint. The supervisor learns of that even if the process dies at once.
func (w *Worker) Release() {
	w.mu.Lock()
	defer w.mu.Unlock()
	_ = w.c.sendCheckpoint(nil) // it fails if there is no supervisor any more
}
