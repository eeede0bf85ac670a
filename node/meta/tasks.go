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
	// A task's number is its node's, followed by counterBits of a counter that begins at random in each
	// process. Released nodes use random numbers, which almost never name a node.
	counterBits = 40
	// taskTimeout is how long a node gets to say whether it runs a task.
	taskTimeout = 250 * time.Millisecond
)

// Tasks are the [store.Tasks] of a node's process.
type Tasks struct {
	fabric fabric.Fabric

	mu      sync.Mutex
	counter uint64
	running map[uint64]bool
}

// NewTasks begins to answer other nodes. Call it early: until then, they wait for the locks of the previous process.
func NewTasks(f fabric.Fabric) *Tasks {
	t := &Tasks{fabric: f, counter: rand.Uint64(), running: map[uint64]bool{}}
	rpc.MetaTaskState.Handle(f, t.state)
	return t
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

// Ended implements [store.Tasks]. A host that refuses connections has no process that could run the task.
func (t *Tasks) Ended(ctx context.Context, task uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, taskTimeout)
	defer cancel()
	node := placement.NodeID(task >> counterBits)
	state, err := rpc.MetaTaskState.Call(ctx, t.fabric, node, &pb.MetaTask{Task: task})
	if err != nil {
		return store.ReasonOf(err) == store.ReasonRefused
	}
	return state.Ended
}

func (t *Tasks) state(_ context.Context, _ fabric.Peer, q *pb.MetaTask) (*pb.MetaTaskStateReply, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return &pb.MetaTaskStateReply{Ended: !t.running[q.Task]}, nil
}
