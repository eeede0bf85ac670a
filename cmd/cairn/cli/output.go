package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"text/tabwriter"
	"unicode"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/cmderr"
)

// textBuffer collects text.
type textBuffer = strings.Builder

// writeJSON writes one document.
func writeJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// result writes v as JSON if that is asked for, else a line.
func (g *global) result(v any, line string) error { return writeEither(g, v, line+"\n") }

// resultf is result with a formatted line.
func (g *global) resultf(v any, format string, args ...any) error {
	return g.result(v, fmt.Sprintf(format, args...))
}

// table writes v as JSON if that is asked for, else a table.
func (g *global) table(v any, fill func(*tabwriter.Writer)) error {
	if g.json {
		return writeJSON(g.out, v)
	}
	printTable(g.out, fill)
	return nil
}

// plain returns a user's text as an operator's terminal may have it: on its line, and
// without anything that moves the cursor, forges rows or reaches the clipboard.
func plain(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return unicode.ReplacementChar
	}, s)
}

func isSilent(err error) bool {
	var s cmderr.Exit
	return errors.As(err, &s)
}

// passStatus makes the status of a child process ours. It is only for a child that writes to our
// standard error, and so has reported its own failure.
func passStatus(err error) error {
	var ran *exec.ExitError
	if errors.As(err, &ran) {
		return cmderr.Exit(commandStatus(ran))
	}
	return err
}

// commandStatus is the status of a command as a shell gives it: its own, or 128
// and the signal that ended it.
func commandStatus(e *exec.ExitError) int {
	if ws, ok := e.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
		return 128 + int(ws.Signal())
	}
	return e.ExitCode()
}

// paint colours text on a terminal that wants it.
type paint bool

// newPaint looks at where w leads and at NO_COLOR (https://no-color.org).
func newPaint(w io.Writer) paint {
	return paint(os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" && isTerminal(w))
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}

func (p paint) wrap(code, s string) string {
	if !p {
		return s
	}
	return "\x1b[" + code + "m" + s + "\x1b[0m"
}

func (p paint) bold(s string) string   { return p.wrap("1", s) }
func (p paint) green(s string) string  { return p.wrap("32", s) }
func (p paint) yellow(s string) string { return p.wrap("33", s) }
func (p paint) red(s string) string    { return p.wrap("31", s) }

// counted writes a number with its noun: "1 blob", "2 blobs".
func counted[N int | int64 | uint32 | uint64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
