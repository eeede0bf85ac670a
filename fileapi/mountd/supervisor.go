package mountd

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/store"
)

// A mount is two processes with the same arguments: a supervisor, and its child, the worker, which
// serves the requests. roleVariable tells a process what its parent wants it to be.
const (
	roleVariable         = "_CAIRN_MOUNT_ROLE"
	roleBackground       = "background" // a supervisor without a terminal
	roleWorker           = "worker"
	roleBackgroundWorker = "background-worker" // the worker of such a supervisor
)

// Run supervises a mount, or serves it if a supervisor has started this process.
// In the background it replaces Stderr with the mount's log.
func (f *Daemon) Run(ctx context.Context) error {
	role, stderr := os.Getenv(roleVariable), f.Stderr
	_ = os.Unsetenv(roleVariable)
	if role != "" {
		_ = os.WriteFile("/proc/self/comm", []byte("cairn"), 0) // ps would show "exe"
	}
	if role == roleBackground || role == roleBackgroundWorker {
		f.Stderr = handover.BackgroundLog(stderr)
	}
	log := slog.New(slog.NewTextHandler(f.Stderr, nil))
	if role != roleWorker && role != roleBackgroundWorker {
		return f.supervise(ctx, f.Dir, role == roleBackground, stderr, log)
	}
	w, ctx, err := handover.Supervised(ctx)
	if err != nil {
		return err
	}
	s := &supervision{Worker: w, log: log}
	s.stateTable, err = handover.NewStateTable()
	if err != nil {
		log.Warn("the mount will not survive a crash of this process", "err", err)
	}
	return f.mount(ctx, f.Source, f.Dir, s)
}

// supervise runs workers until the mount ends. Killing a supervisor in the foreground kills the
// mount, as whoever started it expects. In the background the worker goes on alone.
func (f *Daemon) supervise(ctx context.Context, dir string, background bool, stderr io.Writer, log *slog.Logger) error {
	abs, err := fusefs.Resolve(dir)
	if err != nil {
		abs = dir // the worker reports it
	}
	role := roleWorker
	if background {
		role = roleBackgroundWorker
	}
	crashed := false
	s := handover.Supervisor{
		Log: log,
		Command: func() *exec.Cmd {
			p := handover.Self(roleVariable+"="+role, f.Args...)
			p.Stdin = f.Stdin
			p.Stdout = f.Stdout
			p.Stderr = stderr
			if !background {
				p.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
			}
			return p
		},
		Started: func() {
			_ = os.Chdir("/") // so that whatever we were started on can be unmounted
			go debug.FreeOSMemory()
		},
		Repair: func(device *os.File) (*os.File, error) {
			crashed = true
			return fusefs.Requeue(device)
		},
	}
	code, err := s.Run(ctx)
	if crashed && ctx.Err() != nil {
		_ = fusefs.Vacate(abs) // the worker may not have lived to unmount
	}
	if err != nil {
		return &store.Error{Op: "serve mount", Kind: store.KindInternal, Resource: abs, Err: err, Hint: "see the messages above, and mount it again"}
	}
	if code != 0 {
		return cmderr.Exit(code)
	}
	return nil
}

// supervision is a worker's side of it.
type supervision struct {
	*handover.Worker
	stateTable *handover.StateTable // nil: the worker cannot be restarted
	log        *slog.Logger
}

// keep gives the supervisor what the next worker needs.
func (s *supervision) keep(state any, server *fusefs.Server) {
	if s.stateTable == nil {
		s.Release()
	} else if err := s.Keep(state, server.Device(), s.stateTable); err != nil {
		s.log.Warn("the mount will not survive a crash of this process", "err", err)
	}
}

// inherit reads what the worker that crashed has left.
func (s *supervision) inherit(state any) (handover.Records, error) {
	defer s.Inherited.StateTable.Close()
	if err := json.Unmarshal(s.Inherited.State, state); err != nil {
		return nil, err
	}
	return handover.ReadStateTable(s.Inherited.StateTable)
}

// skipped is how far a restarted worker advances the counters of the one that left the checkpoint,
// beyond all numbers that any worker since can have used.
func (s *supervision) skipped() uint64 { return s.Inherited.Restarts << 40 }

// whileMounted runs a step of recovery. Like a running mount, that waits for the cluster however
// long it takes, unless the filesystem is unmounted.
func (s *supervision) whileMounted(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, store.CommandMemory)
	defer cancel()
	done := make(chan error)
	go func() { done <- step(ctx) }()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(time.Second):
			if fusefs.Unmounted(s.Inherited.File) {
				cancel()
			}
		}
	}
}
