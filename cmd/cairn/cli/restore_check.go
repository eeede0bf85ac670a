package cli

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
)

func newRestoreCheckCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:   "check",
		Short: "List references to missing data; exit with 1 if there are any",
		Long: `Check every blob that the metadata references, and list the objects, files and
volume ranges whose data is missing. After a restore, these are the ones that were
deleted or overwritten since the backup. Also list what cannot be decrypted, and
the volumes of whose journals too few replicas respond. An item that is "currently
unreadable" may be intact: do not delete it. The command changes nothing. The exit code
is 1 if anything is listed, other than volumes that are only marked impaired.`,
		Example: "  cairn restore check\n  cairn restore check --json | jq '.dangling[] | select(.gone)'",
		Args:    cobra.NoArgs,
		RunE:    g.connected(func(c *cobra.Command, api *cluster, _ []string) error { return runRestoreCheck(c.Context(), g, api) }),
	}
}

func runRestoreCheck(ctx context.Context, g *global, api *cluster) error {
	var state atomic.Pointer[client.RestoreCheck]
	state.Store(&client.RestoreCheck{})
	stop := showProgress(g.err, func() string {
		c := state.Load()
		return fmt.Sprintf("check: %d of %d groups, %d references", c.GroupsDone, c.Groups, c.References)
	})
	c, err := api.CheckRestore(ctx, func(c client.RestoreCheck) { state.Store(&c) })
	stop()
	if err != nil {
		return err
	}
	if err := g.result(c, renderCheck(c)); err != nil || len(c.Dangling) == 0 {
		return err
	}
	return cmderr.Exit(exitFailed)
}

func renderCheck(c *client.RestoreCheck) string {
	var b textBuffer
	for _, volume := range c.Impaired {
		fmt.Fprintln(&b, plain(volume)+": impaired: it may lack its last writes; check its filesystem")
	}
	if len(c.Dangling) == 0 {
		return b.String() + "every blob that the metadata references is present"
	}
	gone := 0
	for _, d := range c.Dangling {
		state := "currently unreadable: " + d.Error
		if d.Gone {
			gone++
			state = "missing"
		}
		if d.Gone && d.Blob == "" && d.Error != "" { // its key is lost
			state += ": " + d.Error
		}
		fmt.Fprintln(&b, plain(d.Container+", "+d.Item+": "+state))
	}
	if gone < len(c.Dangling) {
		return b.String() + unreadableAdvice
	}
	return b.String() + missingAdvice
}

const (
	unreadableAdvice = "keep these items: what is currently unreadable may be intact. Bring back the nodes, disks and root keys " +
		"that `cairn status` names, and run the check again"
	missingAdvice = "a disk that was removed (`cairn disk reopen`) or a newer backup may still have the missing data; " +
		"if no off-site point has it either, delete or overwrite these items. See docs/operate/backup.md"
)
