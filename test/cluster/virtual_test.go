package cluster

import (
	"context"
	"net"
	"os"
	"os/exec"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// virtualVariable is set in a process that runs one test in virtual time.
const virtualVariable = "CAIRN_TEST_VIRTUAL"

// inVirtualTime runs a top-level test in a synctest bubble, in parallel with others. Time advances
// only while all goroutines wait, so the test must not use sockets, send requests without pauses,
// or hang a call that holds a mutex.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	if os.Getenv(virtualVariable) != "" {
		enterBubble(t, test)
		return
	}
	t.Parallel()
	out, err := ownProcess(t.Name()).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// ownProcess returns a command that runs one test. Each bubble needs its own process, because
// channels that a sync.Pool keeps must not leave the bubble that made them.
func ownProcess(test string, flags ...string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], "-test.run=^"+test+"$", "-test.v", "-test.timeout=10m")
	cmd.Args = append(cmd.Args, flags...)
	cmd.Env = append(os.Environ(), virtualVariable+"=1", "GOMAXPROCS=1", "GOGC=400")
	return cmd
}

func enterBubble(t *testing.T, test func(*testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(store.Epoch2020.AddDate(5, 0, 0))) // a bubble begins in 2000
		t.Cleanup(func() { time.Sleep(time.Minute) })            // for calls whose response was lost
		test(t)
	})
}

// pipeListener accepts connections in memory.
type pipeListener struct {
	conns  chan net.Conn
	closed <-chan struct{}
	close  func()
}

func newPipeListener() *pipeListener {
	life, cancel := context.WithCancel(context.Background())
	return &pipeListener{conns: make(chan net.Conn), closed: life.Done(), close: cancel}
}

func (l *pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case l.conns <- far:
		return near, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.close()
	return nil
}

func (*pipeListener) Addr() net.Addr { return &net.UnixAddr{Name: "pipe"} }
