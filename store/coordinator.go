package store

import (
	"context"
	"math/rand/v2"
)

// Coordinator is a [Splitter] whose requests may need the rows of several ranges. [Rows] hand it each
// request on the node that sends it, and it takes the steps that the request needs.
type Coordinator interface {
	Splitter

	// Do runs a command, and Ask answers a query, with the guarantees of [Rows].
	Do(ctx context.Context, call Call, cmd []byte) (reply []byte, err error)
	Ask(ctx context.Context, call Call, query []byte) (reply []byte, err error)

	// SplitKey returns the key nearest to key at which the range of rd can be split to advantage, or nil.
	SplitKey(rd Reader, key []byte) ([]byte, error)
}

// Call is a request that a [Coordinator] was handed.
type Call struct {
	NS  NS
	Key []byte
	// Send sends a message to the range of a key in the request's place. A command gets the request's name and
	// receipts, so of all that are sent, only one takes effect.
	Send func(ctx context.Context, key, msg []byte) (reply []byte, err error)
	// Rows take all other steps, and hand them to the Coordinator too.
	Rows Rows
	// Tasks let other nodes find out that a request has left its work unfinished.
	Tasks Tasks
	// Killpoint is told of the steps at which tests interrupt a protocol.
	Killpoint interface{ At(point string) }
}

// Tasks number the work of coordinators, and tell on any node whether a piece of it has ended.
type Tasks interface {
	// Begin returns a number that is not 0 and that no other task has.
	Begin() (task uint64)
	End(task uint64)
	// State asks the task's node. The answer is a hint: nothing may depend on it for safety.
	State(ctx context.Context, task uint64) TaskState
	// Background runs cleanup that no reply depends on, and may skip it. Its context has the values
	// of ctx, and ends when the node stops.
	Background(ctx context.Context, cleanup func(context.Context))
}

// TaskState is what one node can tell of another's task.
type TaskState uint8

const (
	// TaskRunning says that the task runs, or that its node cannot be asked.
	TaskRunning TaskState = iota
	// TaskSilent says that its node was asked and did not answer.
	TaskSilent
	// TaskEnded says that there is evidence that the task, or its process, has ended.
	TaskEnded
)

// UntrackedTasks are the [Tasks] of a store that cannot outlive its coordinators.
type UntrackedTasks struct{}

// Begin implements [Tasks].
func (UntrackedTasks) Begin() uint64 { return rand.Uint64() | 1 }

// End implements [Tasks].
func (UntrackedTasks) End(uint64) {}

// State implements [Tasks].
func (UntrackedTasks) State(context.Context, uint64) TaskState { return TaskRunning }

// Background implements [Tasks]. It returns after the cleanup.
func (UntrackedTasks) Background(ctx context.Context, cleanup func(context.Context)) {
	cleanup(context.WithoutCancel(ctx))
}
