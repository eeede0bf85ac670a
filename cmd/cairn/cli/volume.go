package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newVolumeCommand(g *global) *cobra.Command {
	c := group("volume", "Manage block volumes and their snapshots")
	c.Example = "  cairn volume create db --size 10GiB && cairn volume map db"
	c.AddCommand(
		newVolumeCreateCommand(g), newVolumeShowCommand(g),
		newVolumeMapCommand(g), newVolumeUnmapCommand(g), newVolumeMappedCommand(g), newVolumeAttachCommand(g), newVolumeCertificateCommand(g),
		newVolumeResizeCommand(g), newVolumeModifyCommand(g), newVolumeCloneCommand(g),
		newVolumeSnapshotCommand(g), newVolumeSnapshotsCommand(g), newVolumeRevertCommand(g), newScheduleCommand(g),
		newVolumeReserveCommand(g), newVolumeDisconnectCommand(g), newVolumeDeleteCommand(g), newVolumeRestoreCommand(g), newRetentionCommand(g),
		newVolumeExportCommand(g), newVolumeImportCommand(g), newExportsCommand(g),
	)
	c.AddCommand(volumeListing.listCommand(g, "", "List volumes, including those in the recycle bin", "cairn volume list --json"))
	return c
}

// volumeFlags are the flags of what a volume can be.
type volumeFlags struct {
	client.CreateVolumeRequest
	size string
	tags []string
}

func (f *volumeFlags) performance(c *cobra.Command, existing bool) {
	typ, iops, throughput := "gp3, or a source volume's", "3000 for gp3, or a source volume's", "125, or a source volume's"
	if existing {
		typ, iops, throughput = "unchanged", "unchanged", "unchanged"
	} else {
		f.zone(c)
	}
	c.Flags().StringVar(&f.Type, "type", "", "volume type: gp3, gp2, io2, io1, st1, sc1, standard or unlimited (default "+typ+")")
	c.Flags().Uint32Var(&f.IOPS, "iops", 0, "provisioned IOPS, for gp3, io1 and io2 (default "+iops+")")
	c.Flags().Uint32Var(&f.ThroughputMiB, "throughput", 0, "throughput in MiB/s, for gp3 (default "+throughput+")")
}

func (f *volumeFlags) encryption(c *cobra.Command) {
	c.Flags().BoolVar(&f.Encrypted, "encrypted", false, "encrypt the volume at rest")
	c.Flags().StringVar(&f.Key, "key", "", "KMS key alias or ID (default the source's key, or alias/aws/ebs)")
}

// complete reads size and tags.
func (f *volumeFlags) complete() (err error) {
	if f.SizeGiB, err = parseSize(f.size); err != nil {
		return err
	}
	f.Tags, err = parseTags(f.tags)
	return err
}

func parseTags(pairs []string) (map[string]string, error) {
	var tags map[string]string
	for _, p := range pairs {
		k, v, ok := strings.Cut(p, "=")
		if !ok || k == "" {
			return nil, usagef("%q is not a tag; write KEY=VALUE", p)
		}
		if tags == nil {
			tags = map[string]string{}
		}
		tags[k] = v
	}
	return tags, nil
}

func newVolumeCreateCommand(g *global) *cobra.Command {
	var f volumeFlags
	c := &cobra.Command{
		Use: "create NAME --size SIZE", Short: "Create a volume",
		Long: `Create an empty volume, or with --from a clone of a snapshot or of another volume's
current state. A clone shares the source's data and is usable immediately. It has
the source's size unless you specify a larger one.

The data is copied instead of shared if the source is unencrypted and the new volume
is encrypted, or if you use --new-data-key.`,
		Example: "  cairn volume create db --size 10GiB --type gp3 --iops 4000 --tag team=web\n  cairn volume create test --from db",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			f.Name = args[0]
			return g.createVolume(c, &f)
		},
	}
	c.Flags().StringVar(&f.size, "size", "", "size, such as 10GiB or 2TiB (required unless --from)")
	c.Flags().StringVar(&f.From, "from", "", "snapshot ID, VOLUME@SNAPSHOT, or volume name or ID, to clone (default an empty volume)")
	c.Flags().StringArrayVar(&f.tags, "tag", nil, "tag as KEY=VALUE; repeatable (default none)")
	f.encryption(c)
	c.Flags().BoolVar(&f.NewDataKey, "new-data-key", false, "copy an encrypted source under a new data key instead of sharing its data")
	f.performance(c, false)
	return c
}

func (g *global) createVolume(c *cobra.Command, f *volumeFlags) error {
	if err := f.complete(); err != nil {
		return err
	}
	if f.SizeGiB == 0 && f.From == "" {
		return usagef("an empty volume needs a size (see `%s --help`)", c.CommandPath())
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	v, err := api.CreateVolume(c.Context(), f.CreateVolumeRequest)
	if err != nil {
		return err
	}
	if v.State == "creating" {
		return g.resultf(v, "creating %s (%s), %d GiB: its data is being copied; `cairn volume show %s` shows the progress", v.Name, v.ID, v.SizeGiB, v.Name)
	}
	return g.resultf(v, "created %s (%s), %d GiB; use it with `cairn volume attach %s`", v.Name, v.ID, v.SizeGiB, v.Name)
}

func (f *volumeFlags) zone(c *cobra.Command) {
	c.Flags().StringVar(&f.Zone, "zone", "", "zone that policies and EC2 see; the data spans all zones (default none, or a source volume's)")
}

func newVolumeCloneCommand(g *global) *cobra.Command {
	var f volumeFlags
	c := &cobra.Command{
		Use: "clone SOURCE NAME", Short: "Create a volume from a snapshot or another volume",
		Long: `Create a volume from a snapshot or from another volume's current state. This is
short for "cairn volume create NAME --from SOURCE".`,
		Example: "  cairn volume clone db test", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			f.From, f.Name = args[0], args[1]
			return g.createVolume(c, &f)
		},
	}
	f.zone(c)
	return c
}

var volumeListing = listing[client.Volume]{
	fetch: func(q query) ([]client.Volume, error) { return q.api.ListVolumes(q.ctx) },
	names: func(v *client.Volume) []string { return []string{cmp.Or(v.Name, v.ID)} },
	heads: "NAME\tID\tSIZE\tDATA\tTYPE\tSTATE\tACCOUNT",
	row: func(v *client.Volume) string {
		return fmt.Sprintf("%s\t%s\t%d GiB\t%s\t%s\t%s\t%s", orDash(v.Name), v.ID, v.SizeGiB, size(uint64(v.DataBytes)), v.Type, progress(v.State, v.Progress), v.Account)
	},
}

// progress adds to a state how much is copied, if something is.
func progress(state string, percent int) string {
	if percent == 0 {
		return state
	}
	return fmt.Sprintf("%s %d%%", state, percent)
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}
