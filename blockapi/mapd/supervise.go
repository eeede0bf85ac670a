package mapd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/blockapi/blockdev"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// A mapped volume has two processes, which run the same command line. The worker serves the
// device. The supervisor replaces a worker that dies, and removes the device, which may wait for
// I/O. Leaving the restart to systemd would deadlock: it first unmounts the filesystem, and that
// waits for the device.
const (
	mapRoleVariable = "_CAIRN_MAP_ROLE"
	mapSupervisor   = "supervisor" // in the background
	mapWorker       = "worker"
)

// detach starts a supervisor and returns when the device is ready.
func (o *Daemon) detach(ctx context.Context) error {
	if err := os.MkdirAll("/var/log/cairn", 0o755); err != nil {
		return err
	}
	log, err := os.OpenFile("/var/log/cairn/volume-"+o.Name+".log", os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	began, err := log.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	var m Mapping
	err = handover.Detach(ctx, "mapping", handover.Self(mapRoleVariable+"="+mapSupervisor, o.Args...), log, o.Stderr, &m)
	if began == 0 && errors.As(err, new(cmderr.Exit)) {
		_ = os.Remove(log.Name())
	}
	if err != nil {
		return err
	}
	return o.Mapped(&m)
}

// supervise keeps a worker running until the device is removed or ctx ends.
func (o *Daemon) supervise(ctx context.Context, background bool, log *slog.Logger) (err error) {
	announce := func(m *Mapping) {
		if background {
			_ = json.NewEncoder(o.Stdout).Encode(m) // the caller may have gone
		} else {
			_ = o.Mapped(m)
			notifySystemd("READY=1")
		}
	}
	lock, m, err := claimMapping(ctx, o)
	if err != nil {
		return err
	}
	if m != nil {
		announce(m)
		if background {
			return nil
		}
		return followMapping(ctx, o.Name)
	}
	defer func() { err = errors.Join(err, unlockMapping(o.Name, lock)) }()

	// Workers inherit these from this thread, and die with it. Reclaiming memory may need the
	// device, so the kernel must neither kill them for memory nor make them wait for it.
	runtime.LockOSThread()
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("-1000"), 0) // both need CAP_SYS_RESOURCE
	_ = unix.Prctl(unix.PR_SET_IO_FLUSHER, 1, 0, 0, 0)

	if err := disconnectMapState(o.Name); err != nil {
		return err
	}
	return o.runWorkers(ctx, announce, log)
}

// runWorkers replaces workers for as long as there is a device. A worker's checkpoint is its Mapping,
// and says that it serves the device.
func (o *Daemon) runWorkers(ctx context.Context, announce func(*Mapping), log *slog.Logger) error {
	var announced atomic.Bool
	serving := false // the current worker has reported its mapping
	s := handover.Supervisor{
		Log: log,
		Command: func() *exec.Cmd {
			p := handover.Self(mapRoleVariable+"="+mapWorker, o.Args...)
			p.Stderr = o.Stderr
			p.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
			return p
		},
		Kept: func(state json.RawMessage) {
			serving = true
			var m Mapping
			if json.Unmarshal(state, &m) == nil && announced.CompareAndSwap(false, true) {
				m.PID = os.Getpid()
				announce(&m)
			}
		},
		Restart: func(code int) (bool, error) {
			if !serving && code >= 0 { // it has printed why it cannot resume
				return false, cmderr.Exit(max(code, 1))
			}
			if _, exists := blockdev.Find(o.Name); !exists || code == 0 {
				return false, nil
			}
			serving = false
			time.Sleep(200 * time.Millisecond)
			return true, disconnectMapState(o.Name)
		},
		Stop: func(worker *os.Process, ended <-chan struct{}) error {
			if !announced.Load() { // leave a device that was there as it was
				_ = worker.Kill()
				return ctx.Err()
			}
			return stopMapping(o.Name, worker, ended, log)
		},
	}
	code, err := s.Run(ctx)
	if code != 0 {
		return cmderr.Exit(code)
	}
	return err
}

// claimMapping returns either the lock of a name, or the mapping that another process maintains.
func claimMapping(ctx context.Context, o *Daemon) (*os.File, *Mapping, error) {
	for end := time.Now().Add(time.Minute); ; {
		d, exists := blockdev.Find(o.Name)
		if s := ReadRecord(o.Name); exists && (s.Host != o.Host || o.ReadOnly && !d.ReadOnly()) {
			return nil, nil, &store.Error{Op: "map", Resource: o.Name, Kind: store.KindConflict, Err: fmt.Errorf("it is mapped at %s with other options", d.Path), Hint: "unmap it first"}
		}
		if lock, err := lockMapping(o.Name); lock != nil || err != nil {
			return lock, nil, err
		}
		if target, _ := os.Readlink(blockdev.Link(o.Name)); exists && target != "" {
			return nil, Describe(d), nil
		}
		if !o.Wait && time.Now().After(end) {
			return nil, nil, &store.Error{Op: "map", Resource: o.Name, Kind: store.KindUnavailable, Err: errors.New("another process is waiting for the cluster in order to map it"), Hint: "`cairn volume unmap` stops it"}
		}
		if err := retry.Sleep(ctx, 100*time.Millisecond); err != nil {
			return nil, nil, err
		}
	}
}

// followMapping stands in for the supervisor of a mapping that existed already, so that its
// systemd unit can be started and stopped.
func followMapping(ctx context.Context, name string) error {
	for retry.Sleep(ctx, time.Second) == nil {
		if _, running := mappingOwner(name); !running {
			return nil
		}
	}
	return Unmap(context.WithoutCancel(ctx), name, false)
}

// stopMapping removes the device once nothing uses it, and ends the worker.
func stopMapping(name string, worker *os.Process, ended <-chan struct{}, log *slog.Logger) error {
	defer func() {
		select {
		case <-ended:
		case <-time.After(3 * time.Second): // it has no device yet, or that is open again
			_ = worker.Kill()
		}
	}()
	for logged := ""; ; time.Sleep(200 * time.Millisecond) {
		d, exists := blockdev.Find(name)
		if !exists {
			return nil
		}
		user := d.User()
		if user == "" {
			return d.Remove()
		}
		if user != logged {
			logged = user
			log.Warn("waiting to unmap the volume", "device", d.Path, "reason", user)
		}
	}
}

// notifySystemd sends a state to the service manager, if one is listening.
func notifySystemd(state string) {
	if conn, err := net.Dial("unixgram", os.Getenv("NOTIFY_SOCKET")); err == nil {
		defer conn.Close()
		_, _ = io.WriteString(conn, state) // systemd reports a unit that stays silent
	}
}
