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
	State    json.RawMessage `json:",omitempty"`
	Restarts uint64          // how many workers were started from it, this one included
	File     *os.File        `json:"-"`
	Ledger   *os.File        `json:"-"`
}

func (k *Checkpoint) close() {
	if k != nil {
		k.File.Close()
		k.Ledger.Close()
	}
}

// sendCheckpoint sends a checkpoint, or with nil that there is none.
func (c *Conn) sendCheckpoint(k *Checkpoint) error {
	if k == nil {
		return c.Send(&Checkpoint{})
	}
	if err := c.send(k, k.File); err != nil {
		return err
	}
	return c.send(true, k.Ledger)
}

func (c *Conn) receiveCheckpoint() (*Checkpoint, error) {
	k := &Checkpoint{}
	var err error
	if k.File, err = c.receive(k); err == nil && k.File != nil {
		if k.Ledger, err = c.Take(new(bool)); err == nil {
			return k, nil
		}
	}
	k.close()
	return nil, err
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
	// Started is called when a worker has started.
	Started func()
	// Repair prepares the file of a dead worker for the next one. It may close the file and return
	// another. After an error no worker is started.
	Repair func(*os.File) (*os.File, error)
	Log    *slog.Logger

	kept *Checkpoint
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
		code, how, err := s.runWorker(ctx)
		switch {
		case err != nil && s.kept == nil:
			return 0, err
		case err != nil: // memory may be short for a moment
			how = err.Error()
		case s.kept == nil && code >= 0:
			return code, nil
		case s.kept == nil:
			return 0, fmt.Errorf("the process ended (%s)", how)
		}
		if time.Since(began) >= stableRun {
			crashes = 1
			backoff.Reset()
		}
		if crashes == maxCrashes {
			return 0, fmt.Errorf("the process ended %d times in a row soon after its start (%s)", crashes, how)
		}
		file, err := s.Repair(s.kept.File)
		if err == nil {
			s.kept.File = file
			err = backoff.Wait(ctx)
		}
		if err != nil {
			return 0, fmt.Errorf("the process ended (%s): %w", how, err)
		}
		s.kept.Restarts++
		s.Log.Error("the process ended unexpectedly; starting another", "cause", how)
	}
}

// runWorker runs one worker. The code is negative unless it exited by itself.
func (s *Supervisor) runWorker(ctx context.Context) (code int, how string, err error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, "", err
	}
	theirs := os.NewFile(uintptr(pair[1]), "worker")
	defer theirs.Close()
	c, err := connOf(os.NewFile(uintptr(pair[0]), "supervisor"))
	if err != nil {
		return 0, "", err
	}
	defer c.Close()
	cmd := s.Command()
	cmd.ExtraFiles = []*os.File{theirs}
	if err := cmd.Start(); err != nil {
		return 0, "", err
	}
	theirs.Close()
	s.Started()
	_ = c.sendCheckpoint(s.kept) // it fails if the worker is dead already
	// Not a signal: the worker may get the same one from a terminal, and would take two for a demand
	// to exit at once.
	defer context.AfterFunc(ctx, func() { _ = c.Send(true) })()

	received := make(chan struct{})
	go func() {
		defer close(received)
		for {
			k, err := c.receiveCheckpoint()
			if err != nil {
				return
			}
			s.kept.close()
			s.kept = k
		}
	}()
	code, how = awaitDeath(cmd)
	_ = c.c.CloseRead() // what was sent can still be read
	<-received
	return code, how, nil
}

// awaitDeath returns when a process runs no more code. It may not be gone by then: a thread can be
// stuck in the kernel until the next worker answers a request.
func awaitDeath(cmd *exec.Cmd) (code int, how string) {
	path := fmt.Sprintf("/proc/%d/stat", cmd.Process.Pid)
	exited := make(chan struct{})
	go func() {
		_ = cmd.Wait() // ProcessState has the outcome
		close(exited)
	}()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for seen := 0; seen < 2; {
		select {
		case <-exited:
			return cmd.ProcessState.ExitCode(), cmd.ProcessState.String()
		case <-tick.C:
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
