package cli

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

// modifyVolume changes a volume and tells what it is then.
func (g *global) modifyVolume(c *cobra.Command, name string, update client.VolumeUpdate) (*client.Volume, error) {
	api, err := g.client()
	if err != nil {
		return nil, err
	}
	return api.UpdateVolume(c.Context(), name, update)
}

func newVolumeResizeCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "resize VOLUME SIZE", Short: "Grow a volume while it is in use",
		Long: `Grow a volume while it is in use. A device of "cairn volume map" grows within seconds.
Other clients see the new size when they reconnect, and the command prints the steps
for that. A virtual machine can keep running.
Afterwards, grow the filesystem on the volume with resize2fs or xfs_growfs.`,
		Example: "  cairn volume resize db 20GiB", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			size, err := parseSize(args[1])
			if err != nil {
				return err
			}
			v, err := g.modifyVolume(c, args[0], client.VolumeUpdate{SizeGiB: size})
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
			if f.Type == "" && f.IOPS == 0 && f.ThroughputMiB == 0 {
				return usagef("no change was specified (see `%s --help`)", c.CommandPath())
			}
			v, err := g.modifyVolume(c, args[0], client.VolumeUpdate{Type: f.Type, IOPS: f.IOPS, ThroughputMiB: f.ThroughputMiB})
			if err != nil {
				return err
			}
			return g.resultf(v, "%s is %s with %s", args[0], v.Type, volumeLimits(v, " and "))
		},
	}
	f.performance(c, true)
	return c
}

func newVolumeSnapshotCommand(g *global) *cobra.Command {
	var x client.CreateSnapshotRequest
	var tags []string
	c := &cobra.Command{
		Use: "snapshot VOLUME", Short: "Take a snapshot of a volume and print its ID",
		Example: "  cairn volume snapshot db --name before-upgrade\n  cairn volume clone db@before-upgrade test", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if x.Tags, err = parseTags(tags); err != nil {
				return err
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			s, err := api.CreateSnapshot(c.Context(), args[0], x)
			if err != nil {
				return err
			}
			return g.result(s, s.ID)
		},
	}
	c.Flags().StringVar(&x.Name, "name", "", "name for use in VOLUME@NAME, stored as the tag Name (default none)")
	c.Flags().StringVar(&x.Description, "description", "", "description of the snapshot (default none)")
	c.Flags().StringArrayVar(&tags, "tag", nil, "tag as KEY=VALUE; repeatable (default none)")
	return c
}

var volumeSnapshotListing = listing[client.Snapshot]{
	fetch: func(q query) ([]client.Snapshot, error) { return q.api.ListSnapshots(q.ctx, q.arg(0)) },
	names: func(s *client.Snapshot) []string {
		return []string{s.ID, s.VolumeName + "@" + s.ID, s.Volume + "@" + s.ID, s.VolumeName + "@" + s.Name, s.Volume + "@" + s.Name}
	},
	heads: "SNAPSHOT\tVOLUME\tNAME\tTAKEN\tSIZE\tDATA\tSTATE\tDESCRIPTION",
	row: func(s *client.Snapshot) string {
		return fmt.Sprintf("%s\t%s\t%s\t%s\t%d GiB\t%s\t%s\t%s", s.ID, cmp.Or(s.VolumeName, s.Volume), orDash(plain(s.Name)), s.Created.Format(time.RFC3339), s.SizeGiB, size(uint64(s.DataBytes)), progress(s.State, s.Progress), plain(s.Description))
	},
}

func newVolumeSnapshotsCommand(g *global) *cobra.Command {
	c := volumeSnapshotListing.listCommand(g, "[VOLUME]", "List the snapshots of one volume or of all volumes", "cairn volume snapshots db")
	c.Use = "snapshots [VOLUME]"
	return c
}

// isSnapshot reports whether an argument names a snapshot rather than a volume.
func isSnapshot(nameOrID string) bool {
	return strings.HasPrefix(nameOrID, "snap-") || strings.Contains(nameOrID, "@")
}

func newVolumeDeleteCommand(g *global) *cobra.Command {
	keep, force, yes := uint32(0), false, false
	c := &cobra.Command{
		Use: "delete VOLUME|SNAPSHOT", Short: "Delete a volume or a snapshot",
		Long: `Delete a volume or a snapshot. A volume's snapshots and clones are kept. With
--keep, it moves to the recycle bin for that many days, and a volume keeps its name
meanwhile. Deleting a volume with connected clients requires --force.

On a terminal, the command shows the size and asks, unless there is no data to lose.`,
		Example: "  cairn volume delete db --keep 7", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove(args[0], func(api *cluster) error {
				inspect := inspectVolume
				if isSnapshot(args[0]) {
					inspect = inspectSnapshot
				}
				d, err := g.confirmDeletion(c.Context(), api, args[0], yes, inspect)
				if err != nil {
					return err
				}
				if isSnapshot(args[0]) {
					return api.DeleteSnapshot(c.Context(), d.target, client.DeleteSnapshotOptions{KeepDays: keep})
				}
				return api.DeleteVolume(c.Context(), d.target, client.DeleteVolumeOptions{KeepDays: keep, Force: force})
			})
		},
	}
	c.Flags().Uint32Var(&keep, "keep", 0, "days to keep it in the recycle bin (default 0, or as the retention rules specify)")
	c.Flags().BoolVar(&force, "force", false, "delete a volume even if clients are connected; their requests fail")
	c.Flags().BoolVar(&yes, "yes", false, "do not ask, even if it holds data")
	return c
}

func newVolumeRestoreCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "restore VOLUME|SNAPSHOT", Short: "Restore a volume or a snapshot from the recycle bin",
		Example: "  cairn volume restore db", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.act("restored "+args[0], func(api *cluster) error {
				if isSnapshot(args[0]) {
					return api.RestoreSnapshot(c.Context(), args[0])
				}
				return api.RestoreVolume(c.Context(), args[0])
			})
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
			return g.act("disconnected the clients of "+args[0], func(api *cluster) error { return api.DisconnectVolume(c.Context(), args[0]) })
		},
	}
}
