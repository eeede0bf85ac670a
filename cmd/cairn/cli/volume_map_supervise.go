package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/blockapi/blockdev"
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
	mapSuccessor    = "successor" // a worker that replaces one, and so waits for the cluster
)

// mapProcess is a child that prints a mapping when its device is ready.
type mapProcess struct {
	*exec.Cmd
	ready chan *mapping // has room for one
	ended chan struct{}
}

func (g *global) startMapProcess(role string, log io.Writer, attr *syscall.SysProcAttr) (*mapProcess, error) {
	// This path still works after an upgrade has replaced the executable.
	p := &mapProcess{exec.Command("/proc/self/exe", g.args...), make(chan *mapping, 1), make(chan struct{})}
	p.Args[0], p.Env = "cairn", append(os.Environ(), mapRoleVariable+"="+role)
	p.Stderr, p.SysProcAttr = log, attr
	out, err := p.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(p.ended)
		if m := new(mapping); json.NewDecoder(out).Decode(m) == nil {
			p.ready <- m
		}
		_ = p.Wait() // see ProcessState
	}()
	return p, nil
}

// failure returns the exit code of a child that has ended and printed its own error.
func (p *mapProcess) failure() error { return silentError{max(p.ProcessState.ExitCode(), exitFailed)} }

// mapInBackground starts a supervisor and returns when the device is ready.
func (g *global) mapInBackground(ctx context.Context, o *mapOptions) error {
	if err := os.MkdirAll("/var/log/cairn", 0o755); err != nil {
		return err
	}
	log, err := os.OpenFile("/var/log/cairn/volume-"+o.name+".log", os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	began, err := log.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	_ = unix.CloseRange(3, math.MaxUint32, unix.CLOSE_RANGE_CLOEXEC) // the caller's files must not stay open
	p, err := g.startMapProcess(mapSupervisor, log, &syscall.SysProcAttr{Setsid: true})
	if err != nil {
		return err
	}
	select {
	case m := <-p.ready:
		return g.printMapping(m)
	case <-ctx.Done():
		_ = p.Process.Signal(syscall.SIGTERM)
		<-p.ended
		return ctx.Err()
	case <-p.ended:
	}
	if len(p.ready) > 0 { // it was mapped already
		return g.printMapping(<-p.ready)
	}
	if began == 0 {
		_ = os.Remove(log.Name())
	}
	_, _ = io.Copy(g.err, io.NewSectionReader(log, began, 1<<20))
	return p.failure()
}

// superviseMapping keeps a worker running until the device is removed or ctx ends.
func (g *global) superviseMapping(ctx context.Context, o *mapOptions, background bool) (err error) {
	log := slog.New(slog.NewTextHandler(g.err, nil)).With("volume", o.name)
	announce := func(m *mapping) {
		if background {
			_ = writeJSON(g.out, m) // the caller may have gone
		} else {
			_ = g.printMapping(m)
			notifySystemd("READY=1")
		}
	}
	lock, m, err := claimMapping(ctx, o)
	if err != nil {
		return err
	}
	if m != nil {
		if announce(m); background {
			return nil
		}
		return followMapping(ctx, o.name)
	}
	defer func() { err = errors.Join(err, unlockMapping(o.name, lock)) }()

	if saved, _ := g.savedLogin(); saved != nil { // a worker reports the error
		_ = os.Setenv("CAIRN_ADMIN", saved.Name) // `cairn context use` must not move the mapping
	}
	// Workers inherit these from this thread, and die with it. Reclaiming memory may need the
	// device, so the kernel must neither kill them for memory nor make them wait for it.
	runtime.LockOSThread()
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("-1000"), 0) // both need CAP_SYS_RESOURCE
	_ = unix.Prctl(unix.PR_SET_IO_FLUSHER, 1, 0, 0, 0)

	for role := mapWorker; ; role = mapSuccessor {
		if err := disconnectMapState(o.name); err != nil {
			return err
		}
		p, err := g.startMapProcess(role, g.err, &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL})
		if err != nil {
			return err
		}
		ready := false
		for running := true; running; {
			select {
			case m := <-p.ready:
				if ready = true; role == mapWorker {
					m.PID = os.Getpid()
					announce(m)
				}
			case <-p.ended:
				running = false
			case <-ctx.Done():
				if !ready && role == mapWorker { // leave a device that was there as it was
					_ = p.Process.Kill()
					<-p.ended
					return ctx.Err()
				}
				return stopMapping(o.name, p, log)
			}
		}
		switch _, exists := blockdev.Find(o.name); {
		case !ready && (role == mapWorker || p.ProcessState.Exited()):
			return p.failure()
		case !exists || p.ProcessState.Success():
			return nil
		}
		log.Warn("the worker has died; starting another", "status", p.ProcessState.String())
		time.Sleep(200 * time.Millisecond)
	}
}

// claimMapping returns either the lock of a name, or the mapping that another process maintains.
func claimMapping(ctx context.Context, o *mapOptions) (*os.File, *mapping, error) {
	for end := time.Now().Add(time.Minute); ; {
		d, exists := blockdev.Find(o.name)
		if s := readMapState(o.name); exists && (s.Host != o.host || o.readOnly && !d.ReadOnly()) {
			return nil, nil, &store.Error{Op: "map", Resource: o.name, Kind: store.KindConflict, Err: fmt.Errorf("it is mapped at %s with other options", d.Path), Hint: "unmap it first"}
		}
		if lock, err := lockMapping(o.name); lock != nil || err != nil {
			return lock, nil, err
		}
		if target, _ := os.Readlink(blockdev.Link(o.name)); exists && target != "" {
			return nil, mappingOf(d), nil
		}
		if !o.wait && time.Now().After(end) {
			return nil, nil, &store.Error{Op: "map", Resource: o.name, Kind: store.KindUnavailable, Err: errors.New("another process is waiting for the cluster in order to map it"), Hint: "`cairn volume unmap` stops it"}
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
	return unmapVolume(context.WithoutCancel(ctx), name, false)
}

// stopMapping removes the device once nothing uses it, and ends the worker.
func stopMapping(name string, worker *mapProcess, log *slog.Logger) error {
	defer func() {
		select {
		case <-worker.ended:
		case <-time.After(3 * time.Second): // it has no device yet, or that is open again
			_ = worker.Process.Kill()
			<-worker.ended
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
