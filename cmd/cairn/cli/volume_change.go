package cli

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/store"
)

func noNBD() error {
	return &store.Error{Op: "find the NBD address", Kind: store.KindUnavailable, Hint: "this node does not serve NBD; start it with --nbd"}
}

// modifyVolume changes a volume and tells what it is then.
func (g *global) modifyVolume(c *cobra.Command, name string, x *admin.VolumeRequest) (v admin.Volume, err error) {
	api, err := g.client()
	if err != nil {
		return v, err
	}
	return v, api.patch(c.Context(), volumePath(name), x, &v)
}

func newVolumeResizeCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "resize VOLUME SIZE", Short: "Grow a volume while it is in use",
		Long: `Grow a volume while it is in use. Clients see the new size when they reconnect, and
the command prints the steps for that. A virtual machine can keep running.
Afterwards, grow the filesystem on the volume with resize2fs or xfs_growfs.`,
		Example: "  cairn volume resize db 20GiB", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			size, err := parseSize(args[1])
			if err != nil {
				return err
			}
			v, err := g.modifyVolume(c, args[0], &admin.VolumeRequest{SizeGiB: size})
			if err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, v)
			}
			fmt.Fprintf(g.out, "%s is now %d GiB\n", args[0], v.SizeGiB)
			lines, err := attachLines(v.NBD, certificates)
			if err != nil {
				return nil // nobody is a client here
			}
			_, err = fmt.Fprint(g.out, lines.resized(args[0], v.SizeGiB))
			return err
		},
	}
}

func newVolumeModifyCommand(g *global) *cobra.Command {
	var f volumeFlags
	c := &cobra.Command{
		Use: "modify VOLUME", Short: "Change a volume's type or performance while it is in use",
		Example: "  cairn volume modify db --iops 6000 --throughput 500", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if f.Type == "" && f.IOPS == 0 && f.Throughput == 0 {
				return usagef("no change was specified (see `%s --help`)", c.CommandPath())
			}
			v, err := g.modifyVolume(c, args[0], &f.VolumeRequest)
			if err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, v)
			}
			_, err = fmt.Fprintf(g.out, "%s is %s with %d IOPS and %d MiB/s\n", args[0], v.Type, v.IOPS, v.Throughput)
			return err
		},
	}
	f.performance(c, true)
	return c
}

func newVolumeSnapshotCommand(g *global) *cobra.Command {
	var x admin.SnapshotRequest
	var tags []string
	c := &cobra.Command{
		Use: "snapshot VOLUME", Short: "Take a snapshot of a volume and print its ID",
		Example: "  cairn volume snapshot db --description nightly", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if x.Tags, err = parseTags(tags); err != nil {
				return err
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			var s admin.Snapshot
			if err := api.post(c.Context(), volumePath(args[0])+"/snapshots", &x, &s); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, s)
			}
			_, err = fmt.Fprintln(g.out, s.ID)
			return err
		},
	}
	c.Flags().StringVar(&x.Description, "description", "", "description of the snapshot (default none)")
	c.Flags().StringArrayVar(&tags, "tag", nil, "tag as KEY=VALUE; repeatable (default none)")
	return c
}

func newVolumeSnapshotsCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "snapshots [VOLUME]", Short: "List the snapshots of one volume or of all volumes", Example: "  cairn volume snapshots db", Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			path := "/v1/snapshots"
			if len(args) == 1 {
				path += "?volume=" + url.QueryEscape(args[0])
			}
			return list(g, c, path, "SNAPSHOT\tVOLUME\tTAKEN\tSIZE\tDATA\tSTATE\tDESCRIPTION", func(s *admin.Snapshot) string {
				return fmt.Sprintf("%s\t%s\t%s\t%d GiB\t%s\t%s\t%s", s.ID, cmp.Or(s.Name, s.Volume), s.Created.Format(time.RFC3339), s.SizeGiB, size(uint64(s.Data)), progress(s.State, s.Progress), plain(s.Description))
			})
		},
	}
}

// eitherPath is where the API has a volume or a snapshot.
func eitherPath(nameOrID string) string {
	if strings.HasPrefix(nameOrID, "snap-") {
		return "/v1/snapshots/" + url.PathEscape(nameOrID)
	}
	return volumePath(nameOrID)
}

func newVolumeDeleteCommand(g *global) *cobra.Command {
	keep, force := 0, false
	c := &cobra.Command{
		Use: "delete VOLUME|SNAPSHOT", Short: "Delete a volume or a snapshot",
		Long: `Delete a volume or a snapshot. A volume's snapshots and clones are kept. With
--keep, it moves to the recycle bin for that many days, and a volume keeps its name
meanwhile. Deleting a volume with connected clients requires --force.`,
		Example: "  cairn volume delete db --keep 7", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove(c, fmt.Sprintf("%s?keep_days=%d&force=%t", eitherPath(args[0]), keep, force), args[0])
		},
	}
	c.Flags().IntVar(&keep, "keep", 0, "days to keep it in the recycle bin (default 0, or as the retention rules specify)")
	c.Flags().BoolVar(&force, "force", false, "delete a volume even if clients are connected; their requests fail")
	return c
}

func newVolumeRestoreCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "restore VOLUME|SNAPSHOT", Short: "Restore a volume or a snapshot from the recycle bin",
		Example: "  cairn volume restore db", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.act(c, eitherPath(args[0])+"/restore", "restored "+args[0])
		},
	}
}

func newVolumeDisconnectCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "disconnect VOLUME", Short: "Close all client connections to a volume",
		Long: `Close all client connections to a volume. Clients that reconnect automatically
continue and see the volume's current size. Other clients get I/O errors.`,
		Example: "  cairn volume disconnect db", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.act(c, volumePath(args[0])+"/disconnect", "disconnected the clients of "+args[0])
		},
	}
}
