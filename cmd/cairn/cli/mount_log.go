package cli

import (
	"encoding/json"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// unloggedText is a line that a mount's background process sends to the command that waits for it.
type unloggedText struct {
	Unlogged []byte `json:"unlogged"`
	Cause    string `json:"cause"`
}

// backgroundLog is the log of a mount's background process. Text that the file does not take, as on a
// full disk, goes to the command that started the process, for as long as that waits.
type backgroundLog struct{ file, command io.Writer }

func newBackgroundLog(file io.Writer) io.Writer {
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

// awaitMounted reads the output of a background process until it has mounted, or has ended: then the
// result is nil. It also returns the text that the log did not take, and why.
func awaitMounted(output io.Reader) (_ *mountResult, unlogged []byte, cause string) {
	for lines := json.NewDecoder(output); ; {
		var line struct {
			mountResult
			unloggedText
		}
		if lines.Decode(&line) != nil {
			return nil, unlogged, cause
		}
		if line.Cause == "" {
			return &line.mountResult, unlogged, cause
		}
		unlogged = append(unlogged, line.Unlogged...)
		cause = line.Cause
	}
}
