package handover

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// A supervisor gives up after maxCrashes runs in a row that were each shorter than stableRun.
	maxCrashes = 10
	stableRun  = 10 * time.Second
)

// Checkpoint is what a worker leaves with its supervisor for the next worker.
type Checkpoint struct {
	State      json.RawMessage `json:",omitempty"`
	Restarts   uint64          // how many workers were started from it, this one included
	File       *os.File        `json:"-"` // nil, like StateTable, if there is only a state
	StateTable *os.File        `json:"-"`
}

func (k *Checkpoint) close() {
	if k != nil {
		k.File.Close()
		k.StateTable.Close()
	}
}

// sendCheckpoint sends a checkpoint, or with nil that there is none.
func (c *Conn) sendCheckpoint(k *Checkpoint) error {
	if k == nil {
		return c.Send(&Checkpoint{})
	}
	if err := c.send(k, k.File); err != nil || k.File == nil {
		return err
	}
	return c.send(true, k.StateTable)
}

func (c *Conn) receiveCheckpoint() (*Checkpoint, error) {
	k := &Checkpoint{}
	var err error
	k.File, err = c.receive(k)
	if err == nil && k.File != nil {
		k.StateTable, err = c.Take(new(bool))
	}
	if err != nil || k.State == nil {
		k.close()
		return nil, err
	}
	return k, nil
}

// connOf takes over one end of a socket pair.
func connOf(f *os.File) (*Conn, error) {
	defer f.Close()
	c, err := net.FileConn(f)
	if err != nil {
		return nil, err
	}
	u, ok := c.(*net.UnixConn)
	if !ok {
		return nil, errors.Join(errors.New("not a Unix socket"), c.Close())
	}
	return &Conn{u}, nil
}

// Supervisor runs a worker process, and starts another whenever one ends with a checkpoint in place.
type Supervisor struct {
	// Command returns the command of a worker, which calls [Supervised].
	Command func() *exec.Cmd
	Log     *slog.Logger

	// The other functions may be nil.

	// Started is called when a worker has started.
	Started func()
	// Kept is called with the state of each new checkpoint, but never at the same time as Restart.
	Kept func(state json.RawMessage)
	// Restart decides whether a worker that ended with a checkpoint in place is replaced. The code is
	// negative if it was killed. Without Restart it is, unless many have crashed in a row.
	Restart func(code int) (bool, error)
	// Repair prepares the file of a dead worker for the next one. It may close the file and return
	// another. After an error no worker is started.
	Repair func(*os.File) (*os.File, error)
	// Stop ends the worker when the context ends, and Run returns its error. It is for work that
	// needs a worker in order to stop. Without Stop the worker's own context ends.
	Stop func(worker *os.Process, ended <-chan struct{}) error

	kept *Checkpoint
}

// outcome is how a worker ended.
type outcome struct {
	code    int // negative unless it exited by itself
	how     string
	stopped bool // by Stop
}

// Run returns the exit code of the first worker that ends without a checkpoint. An error says why
// no further worker was started. The end of ctx is passed on to the worker.
func (s *Supervisor) Run(ctx context.Context) (int, error) {
	runtime.LockOSThread() // a parent-death signal is sent when the thread ends
	defer runtime.UnlockOSThread()
	defer func() { s.kept.close() }()
	backoff := retry.Exponential(5*time.Millisecond, time.Second)
	for crashes := 1; ; crashes++ {
		began := time.Now()
		end, err := s.runWorker(ctx)
		switch {
		case end.stopped, err != nil && (s.kept == nil || ctx.Err() != nil):
			return 0, err
		case err != nil: // memory may be short for a moment
			end = outcome{code: -1, how: err.Error()}
		case s.kept == nil && end.code >= 0:
			return end.code, nil
		case s.kept == nil:
			return 0, fmt.Errorf("the process ended (%s)", end.how)
		}
		if time.Since(began) >= stableRun {
			crashes = 1
			backoff.Reset()
		}
		if s.Restart != nil {
			if again, err := s.Restart(end.code); err != nil || !again {
				return 0, err
			}
		} else if crashes == maxCrashes {
			return 0, fmt.Errorf("the process ended %d times in a row soon after its start (%s)", crashes, end.how)
		}
		if err := s.prepareRestart(ctx, backoff.Next()); err != nil {
			return 0, fmt.Errorf("the process ended (%s): %w", end.how, err)
		}
		s.kept.Restarts++
		s.Log.Error("the process ended unexpectedly; starting another", "cause", end.how)
	}
}

// prepareRestart repairs the checkpoint's file, and pauses.
func (s *Supervisor) prepareRestart(ctx context.Context, pause time.Duration) error {
	if s.Repair != nil {
		file, err := s.Repair(s.kept.File)
		if err != nil {
			return err
		}
		s.kept.File = file
	}
	if s.Stop != nil { // it needs a worker
		ctx = context.WithoutCancel(ctx)
	}
	return retry.Sleep(ctx, pause)
}

// runWorker runs one worker.
func (s *Supervisor) runWorker(ctx context.Context) (end outcome, err error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return end, err
	}
	theirs := os.NewFile(uintptr(pair[1]), "worker")
	defer theirs.Close()
	c, err := connOf(os.NewFile(uintptr(pair[0]), "supervisor"))
	if err != nil {
		return end, err
	}
	defer c.Close()
	cmd := s.Command()
	cmd.ExtraFiles = []*os.File{theirs}
	if err := cmd.Start(); err != nil {
		return end, err
	}
	theirs.Close()
	if s.Started != nil {
		s.Started()
	}
	_ = c.sendCheckpoint(s.kept) // it fails if the worker is dead already

	var receiving sync.WaitGroup
	receiving.Go(func() { s.receive(c) })
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		end.code, end.how = s.awaitDeath(cmd)
		_ = c.c.CloseRead() // what was sent can still be read
		receiving.Wait()
	}()
	select {
	case <-ended:
		return end, nil
	case <-ctx.Done():
	}
	if s.Stop != nil {
		err = s.Stop(cmd.Process, ended)
	} else {
		// Not a signal: the worker may get the same one from a terminal, and would take two for a demand
		// to exit at once.
		_ = c.Send(true)
	}
	<-ended
	end.stopped = s.Stop != nil
	return end, err
}

// receive keeps a worker's latest checkpoint until the connection ends.
func (s *Supervisor) receive(c *Conn) {
	for {
		k, err := c.receiveCheckpoint()
		if err != nil {
			return
		}
		s.kept.close()
		s.kept = k
		if k != nil && s.Kept != nil {
			s.Kept(k.State)
		}
	}
}

// awaitDeath returns when a process runs no more code. With Repair it may not be gone by then: a thread
// can be stuck in the kernel until the next worker answers a request.
func (s *Supervisor) awaitDeath(cmd *exec.Cmd) (code int, how string) {
	path := fmt.Sprintf("/proc/%d/stat", cmd.Process.Pid)
	exited := make(chan struct{})
	go func() {
		_ = cmd.Wait() // ProcessState has the outcome
		close(exited)
	}()
	var tick <-chan time.Time
	if s.Repair != nil {
		tick = time.Tick(time.Second)
	}
	for seen := 0; seen < 2; {
		select {
		case <-exited:
			return cmd.ProcessState.ExitCode(), cmd.ProcessState.String()
		case <-tick:
		}
		stat, _ := os.ReadFile(path)
		if ended(stat) {
			seen++
		}
	}
	return -1, "killed, with a thread still in the kernel"
}

// ended reports whether /proc/PID/stat shows a main thread that has exited, or that is the stuck one:
// the end of a process leaves SIGKILL pending for each of its threads.
func ended(stat []byte) bool {
	const state, pending = 0, 28 // fields after the name
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) <= pending {
		return false
	}
	signals, _ := strconv.ParseUint(string(fields[pending]), 10, 64)
	return string(fields[state]) == "Z" || signals&(1<<(unix.SIGKILL-1)) != 0
}
