package testproc

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// event is a line that `cairn server --json` and `cairn mount --foreground --json` write to
// stdout.
type event struct {
	Event string `json:"event"` // serving, invitation, ready; mounted
	Token string `json:"token"`
	S3    string `json:"s3"`
	PID   int    `json:"pid"`
}

// process is one run of a node's process.
type process struct {
	cmd    *exec.Cmd
	exited chan struct{} // closed when it has ended; err is set then
	err    error

	mu      sync.Mutex
	events  map[string]event
	changed chan struct{} // closed at each new event
}

// run starts a command whose stderr goes to the end of logFile.
func run(bin, logFile string, args []string, env []string) (*process, error) {
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close() // the child has its own
	p := &process{
		cmd: exec.Command(bin, args...), exited: make(chan struct{}),
		events: map[string]event{}, changed: make(chan struct{}),
	}
	p.cmd.Stderr, p.cmd.Env = log, env
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := Spawn(p.cmd); err != nil {
		return nil, err
	}
	go p.follow(out)
	return p, nil
}

// follow reads events until the process ends. Wait closes the pipe, so it comes
// last.
func (p *process) follow(out io.Reader) {
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) == nil {
			p.add(e)
		}
	}
	p.err = p.cmd.Wait()
	close(p.exited)
}

func (p *process) add(e event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.events[e.Event] = e
	close(p.changed)
	p.changed = make(chan struct{})
}

// saw returns an event if it has come, and otherwise what closes at the next.
func (p *process) saw(name string) (event, bool, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	e, ok := p.events[name]
	return e, ok, p.changed
}

// wait waits for an event. If the process ends before, the error has the end of its log.
func (p *process) wait(ctx context.Context, name, log string) (event, error) {
	for {
		e, ok, changed := p.saw(name)
		if ok {
			return e, nil
		}
		select {
		case <-changed:
		case <-p.exited:
			return event{}, fmt.Errorf("it ended: %w", errors.Join(p.err, errors.New(lastLines(log, 5))))
		case <-ctx.Done():
			return event{}, ctx.Err()
		}
	}
}

// ended tells whether the process is gone.
func (p *process) ended() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// signal fails if there is no process to take it.
func (p *process) signal(s os.Signal) error {
	if p == nil || p.ended() {
		return errors.New("it is not running")
	}
	return p.cmd.Process.Signal(s)
}

// pause returns when the process has stopped. Under load its threads go on for milliseconds
// when the signal was sent.
func (p *process) pause() error {
	if err := p.signal(syscall.SIGSTOP); err != nil {
		return err
	}
	return p.waitStopped()
}

func (p *process) waitStopped() error {
	for {
		err := unix.Waitid(unix.P_PID, p.cmd.Process.Pid, nil, unix.WSTOPPED|unix.WNOWAIT, nil)
		if err != unix.EINTR {
			return err
		}
	}
}
