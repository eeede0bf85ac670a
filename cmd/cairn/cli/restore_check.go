package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/store"
)

func newRestoreCheckCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:   "check",
		Short: "List references to missing data; exit with 1 if there are any",
		Long: `Check every blob that the metadata references, and list the objects, files and
volume ranges whose data is missing. After a restore, these are the ones that were
deleted or overwritten since the backup. The command changes nothing. The exit code
is 1 if anything is listed.`,
		Example: "  cairn restore check\n  cairn restore check --json | jq '.dangling[] | select(.gone)'",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runRestoreCheck(c.Context(), g) },
	}
}

func runRestoreCheck(ctx context.Context, g *global) error {
	body, err := g.stream(ctx, "/v1/restore/check")
	if err != nil {
		return err
	}
	defer body.Close()
	var state atomic.Pointer[backup.Checked]
	state.Store(&backup.Checked{Dangling: []backup.Dangling{}})
	stop := showProgress(g.err, func() string {
		c := state.Load()
		return fmt.Sprintf("check: %d of %d groups, %d references", c.Done, c.Groups, c.Refs)
	})
	err = receiveCheck(body, &state)
	stop()
	if err != nil {
		return err
	}
	c := state.Load()
	if err := g.result(c, renderCheck(c)); err != nil || len(c.Dangling) == 0 {
		return err
	}
	return silentError{exitFailed}
}

// stream asks for an answer that takes as long as the metadata is large.
func (g *global) stream(ctx context.Context, path string) (io.ReadCloser, error) {
	cl, err := g.client()
	if err != nil {
		return nil, err
	}
	cl.http.Timeout = 0
	resp, err := cl.send(ctx, http.MethodPost, path, nil, nil)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// receiveCheck adds up the lines of an answer until all groups are done.
func receiveCheck(r io.Reader, sum *atomic.Pointer[backup.Checked]) error {
	for lines := json.NewDecoder(r); ; {
		var l admin.CheckLine
		if err := lines.Decode(&l); err != nil {
			return &store.Error{Op: "check references", Kind: store.KindUnavailable, Err: err, Hint: "run it again"}
		}
		if l.Error != nil {
			return &saidError{text: l.Error.Error, kind: store.ErrKind(l.Error.Kind)}
		}
		l.Dangling = append(sum.Load().Dangling, l.Dangling...)
		if sum.Store(&l.Checked); l.Groups > 0 && l.Done == l.Groups {
			return nil
		}
	}
}

func renderCheck(c *backup.Checked) string {
	if len(c.Dangling) == 0 {
		return "every blob that the metadata references is present"
	}
	var b textBuffer
	for _, d := range c.Dangling {
		state := "missing"
		if !d.Gone {
			state = "currently unreadable: " + d.Error
		}
		fmt.Fprintln(&b, plain(d.In+", "+d.What+": "+state))
	}
	return b.String() + "delete or overwrite the items with missing data, or restore a newer backup; see docs/operate/backup.md"
}
