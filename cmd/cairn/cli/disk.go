package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newDiskCommand(g *global) *cobra.Command {
	c := group("disk", "Replace disks")
	c.Example = "  cairn disk replace b1 /mnt/disk2"
	c.AddCommand(newDiskReplaceCommand(g))
	return c
}

func newDiskReplaceCommand(g *global) *cobra.Command {
	var force bool
	c := &cobra.Command{
		Use:   "replace NODE PATH",
		Short: "Format an empty directory to replace a missing disk",
		Long: `Format the empty directory at one of a running node's disk paths, mark out the disk
that was there, and rebuild its shards. By default a node does not do this on its
own, because an empty directory may be the mount point of an unmounted disk.

The command exits with 5 if the directory is not empty. Unless you use --force, it
also does so if some data is unreadable without the missing disk.`,
		Example: "  cairn disk replace b1 /mnt/disk2",
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			return runDiskReplace(c.Context(), g, client.ReplaceDiskRequest{Node: args[0], Path: args[1], Force: force})
		},
	}
	c.Flags().BoolVar(&force, "force", false, "replace the disk even if it may hold the last copy of some data")
	return c
}

func runDiskReplace(ctx context.Context, g *global, req client.ReplaceDiskRequest) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	done, err := api.ReplaceDisk(ctx, req)
	if err != nil {
		return err
	}
	if done.GroupsUnreadable > 0 {
		fmt.Fprintf(g.err, "warning: data in %d placement groups stays unreadable until the old disk returns or that data is deleted\n", done.GroupsUnreadable)
	}
	if g.json {
		return writeJSON(g.out, done)
	}
	text := fmt.Sprintf("%s on %s is now disk %d", done.Path, done.Node, done.Disk)
	if done.Replaces != 0 {
		text += fmt.Sprintf(", replacing disk %d; `cairn status` shows the rebuild", done.Replaces)
	}
	_, err = fmt.Fprintln(g.out, text)
	return err
}
