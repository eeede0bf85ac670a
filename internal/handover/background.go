package handover

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/cmderr"
)

// Self returns a command that runs this binary, even if an upgrade has replaced its file. The role
// is an environment variable, NAME=VALUE, that tells the process what to be.
func Self(role string, args ...string) *exec.Cmd {
	p := exec.Command("/proc/self/exe", args...)
	p.Args[0] = "cairn"
	p.Env = append(os.Environ(), role)
	return p
}

// Detach starts p in a session of its own, and returns when it has printed a JSON document, which is
// decoded into ready. If it ends before, what it logged is copied to stderr, and the error is a
// [cmderr.Exit]. Messages call it the process of what, such as "mount".
func Detach(ctx context.Context, what string, p *exec.Cmd, log *os.File, stderr io.Writer, ready any) error {
	began, err := log.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	// What the caller has open may be in the filesystem, which would be in use as long as p runs.
	_ = unix.CloseRange(3, math.MaxUint32, unix.CLOSE_RANGE_CLOEXEC)
	p.Stderr = log
	p.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	out, err := p.StdoutPipe()
	if err != nil {
		return err
	}
	if err := p.Start(); err != nil {
		return fmt.Errorf("start the %s's background process: %w (check the limits on processes and memory)", what, err)
	}
	defer context.AfterFunc(ctx, func() { _ = p.Process.Signal(syscall.SIGTERM) })()
	defer out.Close()
	document, unlogged, logFailure := awaitReady(out)
	if document != nil {
		return errors.Join(json.Unmarshal(document, ready), p.Process.Release())
	}
	_ = p.Wait() // see ProcessState
	if ctx.Err() != nil {
		return ctx.Err()
	}
	said, _ := io.ReadAll(io.NewSectionReader(log, began, 1<<20))
	said = append(said, unlogged...)
	fmt.Fprint(stderr, string(said))
	if len(said) == 0 || !p.ProcessState.Exited() { // it was killed
		line := fmt.Sprintf("cairn: the %s's process ended before it was ready (%v); repeat the command with --foreground to see its messages\n", what, p.ProcessState)
		fmt.Fprint(stderr, line)
		fmt.Fprint(log, line)
	}
	if logFailure != "" {
		fmt.Fprintf(stderr, "cairn: not all messages could be logged: %s\n", logFailure)
	}
	return cmderr.Exit(max(p.ProcessState.ExitCode(), 1))
}

// unloggedText is a line that a background process sends to the command that waits for it.
type unloggedText struct {
	Unlogged []byte `json:"unlogged"`
	Cause    string `json:"cause"`
}

// backgroundLog is the log of a background process. Text that the file does not take, as on a
// full disk, goes to the command that started the process, for as long as that waits.
type backgroundLog struct{ file, command io.Writer }

// BackgroundLog returns the log of a process that Detach has started, or of its worker.
func BackgroundLog(file io.Writer) io.Writer {
	// A write to descriptor 1 itself would end the process once the command has closed the pipe.
	fd, err := unix.FcntlInt(os.Stdout.Fd(), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return file
	}
	return backgroundLog{file, os.NewFile(uintptr(fd), "standard output")}
}

func (l backgroundLog) Write(p []byte) (int, error) {
	n, err := l.file.Write(p)
	if err != nil {
		_ = json.NewEncoder(l.command).Encode(unloggedText{p[n:], err.Error()}) // nobody else is left to tell
	}
	return n, err
}

// awaitReady reads the output of a background process until it is ready, or has ended: then the
// result is nil. It also returns the text that the log did not take, and why.
func awaitReady(output io.Reader) (ready json.RawMessage, unlogged []byte, cause string) {
	for lines := json.NewDecoder(output); ; {
		var line unloggedText
		if lines.Decode(&ready) != nil || json.Unmarshal(ready, &line) != nil {
			return nil, unlogged, cause
		}
		if line.Cause == "" {
			return ready, unlogged, cause
		}
		unlogged = append(unlogged, line.Unlogged...)
		cause = line.Cause
	}
}
