package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/store"
)

// Exit codes. They are part of the interface: never renumber them.
const (
	exitOK          = 0
	exitFailed      = 1
	exitUsage       = 2
	exitUnavailable = 3
	exitNotFound    = 4
	exitConflict    = 5
	exitDenied      = 6
	exitCommand     = 127
	exitInterrupted = 130
)

// exitTable is what `cairn help exit-codes` prints and docs/reference/cli.md repeats.
var exitTable = []struct {
	Code    int    `json:"code"`
	Meaning string `json:"meaning"`
}{
	{exitOK, "success"},
	{exitFailed, "the command failed, or a check found a problem"},
	{exitUsage, "invalid flags, arguments or configuration; nothing was changed"},
	{exitUnavailable, "the cluster cannot be reached or has no quorum; retry later"},
	{exitNotFound, "the resource does not exist"},
	{exitConflict, "the resource already exists, is in use or is not empty; nothing was changed"},
	{exitDenied, "permission denied"},
	{exitCommand, "dev -- COMMAND could not start the command (otherwise it exits with the command's status)"},
	{exitInterrupted, "interrupted"},
}

func usagef(format string, args ...any) error { return cmderr.Usagef(format, args...) }

// exitCode is the one place where an error becomes a code.
func exitCode(err error) int {
	var silent cmderr.Exit
	switch {
	case err == nil:
		return exitOK
	case errors.As(err, &silent):
		return int(silent)
	case cmderr.IsUsage(err):
		return exitUsage
	case errors.Is(err, context.Canceled):
		return exitInterrupted
	}
	switch store.KindOf(asStoreError(err)) {
	case store.KindInvalid, store.KindTooLarge:
		return exitUsage
	case store.KindUnavailable, store.KindTimeout:
		return exitUnavailable
	case store.KindNotFound:
		return exitNotFound
	case store.KindExists, store.KindConflict, store.KindNotEmpty:
		return exitConflict
	case store.KindDenied:
		return exitDenied
	}
	return exitFailed
}

func newExitCodesTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "exit-codes",
		Short: "Exit codes and their meanings",
		Long:  "All commands use these exit codes:\n\n" + exitCodesText(),
	}
}

func exitCodesText() string {
	w := &textBuffer{}
	printTable(w, func(tw *tabwriter.Writer) {
		for _, row := range exitTable {
			fmt.Fprintf(tw, "  %d\t%s\n", row.Code, row.Meaning)
		}
	})
	return w.String()
}

// printTable aligns what fill writes in columns separated by tabs.
func printTable(w io.Writer, fill func(*tabwriter.Writer)) {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fill(tw)
	_ = tw.Flush() // w's own error shows at its next use
}
