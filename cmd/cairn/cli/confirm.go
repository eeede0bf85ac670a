package cli

import (
	"bufio"
	"context"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// prompts returns where questions go: standard error, unless only standard output is a terminal.
func (g *global) prompts() io.Writer {
	if !isTerminal(g.err) && isTerminal(g.out) {
		return g.out
	}
	return g.err
}

// canAsk reports whether a person can see a question and answer it. A background job cannot: reading
// its terminal would stop it. A script inherits the terminal, but expects no question.
func (g *global) canAsk() bool {
	in, ok := g.in.(*os.File)
	if !ok || !isTerminal(in) || !isTerminal(g.prompts()) {
		return false
	}
	foreground, err := unix.IoctlGetInt(int(in.Fd()), unix.TIOCGPGRP)
	if err != nil { // only the controlling terminal has job control
		return true
	}
	return foreground == unix.Getpgrp() && typedAtPrompt()
}

// confirm asks a question, and reports whether the answer is yes. An interrupt is a no.
func (g *global) confirm(ctx context.Context, question string) bool {
	answer := make(chan string, 1)
	go func() { answer <- g.ask(bufio.NewReader(g.in), question+" [y/N] ", false) }()
	select {
	case a := <-answer:
		return strings.EqualFold(a, "y") || strings.EqualFold(a, "yes")
	case <-ctx.Done():
		return false
	}
}
