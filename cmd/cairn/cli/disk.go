package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newDiskCommand(g *global) *cobra.Command {
	c := group("disk", "Replace disks")
	c.AddCommand(newDiskReplaceCommand(g))
	return c
}

func newDiskReplaceCommand(g *global) *cobra.Command {
	var force bool
	c := &cobra.Command{
		Use:   "replace NODE PATH",
		Short: "Format an empty directory in place of a missing disk",
		Long: `Format the empty directory at one of a running node's disk paths, and rebuild the
shards of the disk that was there. A node never does that by itself, because an
empty directory may be a disk that is not mounted.

A directory that holds anything is rejected. So is a replacement while data cannot
be read without the missing disk, unless --force is given.`,
		Example: "  cairn disk replace b1 /mnt/disk2",
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			return runDiskReplace(c.Context(), g, admin.ReplaceDisk{Node: args[0], Path: args[1], Force: force})
		},
	}
	c.Flags().BoolVar(&force, "force", false, "replace it even if it may have the last copy of data")
	return c
}

func runDiskReplace(ctx context.Context, g *global, req admin.ReplaceDisk) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	var done admin.ReplacedDisk
	if err := api.post(ctx, "/v1/disks/replace", req, &done); err != nil {
		return err
	}
	if done.Unreadable > 0 {
		fmt.Fprintf(g.err, "warning: data in %d placement groups stays unreadable until the old disk returns or that data is deleted\n", done.Unreadable)
	}
	if g.json {
		return writeJSON(g.out, done)
	}
	text := fmt.Sprintf("%s on %s is disk %d now", done.Path, done.Node, done.Disk)
	if done.Replaces != 0 {
		text += fmt.Sprintf(", in place of disk %d; `cairn status` shows the rebuild", done.Replaces)
	}
	_, err = fmt.Fprintln(g.out, text)
	return err
}
