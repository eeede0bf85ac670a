package cli

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/units"
)

func newDiskCommand(g *global) *cobra.Command {
	c := group("disk", "List, add, replace and reopen disks")
	c.Example = "  cairn disk replace b1 /mnt/disk2"
	c.AddCommand(newDiskAddCommand(g), newDiskReplaceCommand(g), newDiskReopenCommand(g))
	c.AddCommand(diskListing.listCommand(g, "", "List the disks of all nodes", "cairn disk list"))
	c.AddCommand(diskListing.showCommand(g, "DISK", "Show a disk, by its number", "cairn disk show 7"))
	return c
}

func newDiskAddCommand(g *global) *cobra.Command {
	var req client.AddDiskRequest
	var bytes string
	c := &cobra.Command{
		Use:   "add NODE PATH",
		Short: "Add a disk to a running node",
		Long: `Format the empty directory PATH on a running node and use it as another disk. The
node remembers the path in its directory. Run "cairn apply" to move data onto it.

You can also add the disk to the configuration file and reload the node.`,
		Example: "  cairn disk add b1 /srv/cairn/disk2 --class hdd && cairn apply",
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) (err error) {
			req.Node, req.Path = args[0], args[1]
			req.Bytes, err = units.ParseSize(cmp.Or(bytes, "0"))
			if err != nil {
				return cmderr.Usage(err)
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			done, err := api.AddDisk(c.Context(), req)
			if err != nil {
				return err
			}
			return g.result(done, fmt.Sprintf("%s on %s is now disk %d; `cairn apply` moves data onto it.\n"+
				"List it in the node's configuration too, so that the node finds it if its directory is lost.", done.Path, done.Node, done.Disk))
		},
	}
	c.Flags().StringVar(&req.Class, "class", "ssd", "ssd, hdd or archive")
	c.Flags().StringVar(&bytes, "bytes", "", "capacity to use, such as 500GiB; at least 1MiB (default the size of its filesystem)")
	return c
}

func newDiskReplaceCommand(g *global) *cobra.Command {
	var force bool
	c := &cobra.Command{
		Use:   "replace NODE PATH",
		Short: "Format an empty directory to replace a missing disk",
		Long: `Format the empty directory at one of a running node's disk paths, mark out the disk
that was there, and fill the new one with its share of the data. By default a node
does not do this on its own, because an empty directory may be the mount point of
an unmounted disk.

The command exits with 5 if the directory is not empty. Unless you use --force, it
also does so if some data is unreadable without the missing disk.

A disk that is marked out and whose path was formatted or removed from the
configuration is kept on record while a volume's journal may need it. To give it up,
pass its number from "cairn status" in place of PATH.`,
		Example: "  cairn disk replace b1 /mnt/disk2",
		Args:    cobra.ExactArgs(2),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			return runDiskReplace(c.Context(), g, api, client.ReplaceDiskRequest{Node: args[0], Path: args[1], Force: force})
		}),
	}
	c.Flags().BoolVar(&force, "force", false, "replace the disk even if it may hold the last copy of some data")
	return c
}

func runDiskReplace(ctx context.Context, g *global, api *cluster, req client.ReplaceDiskRequest) error {
	done, err := api.ReplaceDisk(ctx, req)
	if err != nil {
		return err
	}
	if done.GroupsUnreadable > 0 {
		fmt.Fprintf(g.err, "warning: data in %d placement groups stays unreadable until the old disk returns or that data is deleted\n", done.GroupsUnreadable)
	}
	text := fmt.Sprintf("%s on %s is now disk %d", done.Path, done.Node, done.Disk)
	if done.Disk == 0 {
		text = fmt.Sprintf("disk %d of %s is given up", done.Replaces, done.Node)
	} else if done.Replaces != 0 {
		text += fmt.Sprintf(", replacing disk %d; it fills by itself, and `cairn status` shows the progress", done.Replaces)
	}
	return g.result(done, text)
}
