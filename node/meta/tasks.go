package meta

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// A task's number is its node's, followed by counterBits of a counter that begins at random in each process.
	counterBits = 32
	// maxTaskNode is the highest node of a generation that is asked, counted from the generation's start.
	// Locks that releases before 0.3.0 left have random task numbers, which are mostly above it.
	maxTaskNode = 1<<16 - 1
	// taskTimeout is how long a node gets to say whether it runs a task.
	taskTimeout = time.Second
)

// Tasks are the [store.Tasks] of a node's process.
type Tasks struct {
	fabric fabric.Fabric

	open     context.Context // ends with Close
	close    context.CancelFunc
	cleanups sync.WaitGroup

	mu      sync.Mutex
	counter uint64
	running map[uint64]bool
}

// NewTasks begins to answer other nodes. Call it early: until then, they wait for the locks of the previous process.
func NewTasks(f fabric.Fabric) *Tasks {
	t := &Tasks{fabric: f, counter: rand.Uint64(), running: map[uint64]bool{}}
	t.open, t.close = context.WithCancel(context.Background())
	rpc.MetaTaskState.Handle(f, t.serve)
	return t
}

// Close cancels the cleanups, and waits for them.
func (t *Tasks) Close() {
	t.mu.Lock()
	t.close()
	t.mu.Unlock()
	t.cleanups.Wait()
}

// Background implements [store.Tasks].
func (t *Tasks) Background(ctx context.Context, cleanup func(context.Context)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open.Err() != nil {
		return
	}
	t.cleanups.Go(func() {
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		defer cancel()
		stop := context.AfterFunc(t.open, cancel)
		defer stop()
		cleanup(ctx)
	})
}

// Begin implements [store.Tasks].
func (t *Tasks) Begin() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counter++
	task := uint64(t.fabric.Self())<<counterBits | t.counter%(1<<counterBits)
	t.running[task] = true
	return task
}

// End implements [store.Tasks].
func (t *Tasks) End(task uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.running, task)
}

// State implements [store.Tasks]. A host that refuses connections has no process that could run the task.
func (t *Tasks) State(ctx context.Context, task uint64) store.TaskState {
	node := task >> counterBits
	if node-store.EraOf(node).First() > maxTaskNode {
		return store.TaskRunning
	}
	ctx, cancel := context.WithTimeout(ctx, taskTimeout)
	defer cancel()
	reply, err := rpc.MetaTaskState.Call(ctx, t.fabric, placement.NodeID(node), &pb.MetaTask{Task: task})
	switch {
	case reply.GetEnded(), store.ReasonOf(err) == store.ReasonRefused:
		return store.TaskEnded
	case err != nil:
		return store.TaskSilent
	}
	return store.TaskRunning
}

func (t *Tasks) serve(_ context.Context, _ fabric.Peer, q *pb.MetaTask) (*pb.MetaTaskStateReply, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return &pb.MetaTaskStateReply{Ended: !t.running[q.Task]}, nil
}
