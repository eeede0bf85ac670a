package cli

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newVolumeShowCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "show VOLUME", Short: "Show a volume's details", Example: "  cairn volume show db", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			v, err := api.GetVolume(c.Context(), args[0])
			if err != nil {
				return err
			}
			return g.table(v, func(w *tabwriter.Writer) {
				for _, row := range volumeRows(v) {
					if row[1] != "" {
						fmt.Fprintf(w, "%s\t%s\n", row[0], row[1])
					}
				}
			})
		}),
	}
}

func volumeLimits(v *client.Volume, separator string) string {
	if v.IOPS == 0 {
		return "no throttling"
	}
	return fmt.Sprintf("%d IOPS%s%d MiB/s", v.IOPS, separator, v.ThroughputMiB)
}

func volumeRows(v *client.Volume) [][2]string {
	rows := [][2]string{
		{"name", v.Name}, {"id", v.ID}, {"account", v.Account}, {"state", progress(v.State, v.Progress)}, {"problem", v.Problem},
		{"size", fmt.Sprintf("%d GiB, %s of data; %s stored with %s", v.SizeGiB, size(uint64(v.DataBytes)), size(uint64(v.StoredBytes)), counted(v.Snapshots, "snapshot"))},
		{"type", v.Type + ", " + volumeLimits(v, ", ")},
		{"key", v.Key}, {"source", v.Source}, {"zone", v.Zone}, {"created", v.Created.Format(time.RFC3339)}, {"served by", v.ServingNode}, {"journal on", strings.Join(v.JournalNodes, ", ")}, {"address", v.NBD},
	}
	if v.Impaired {
		rows = append(rows, [2]string{"impaired", "its last writes may be lost; check it, then run `aws ec2 enable-volume-io --volume-id " + v.ID + "`"})
	}
	if v.Until != nil {
		rows = append(rows, [2]string{"kept until", v.Until.Format(time.RFC3339)})
	}
	for _, x := range v.Connections {
		who := x.Address
		if !strings.HasPrefix(who, x.Host) {
			who = x.Host + " at " + who
		}
		if x.User != "" {
			who += " as " + x.User
		}
		rows = append(rows, [2]string{"used by", fmt.Sprintf("%s through %s, since %s", plain(who), x.Node, x.Since.Format(time.RFC3339))})
	}
	for _, a := range v.Attachments {
		rows = append(rows, [2]string{"attached to", plain(a.Host + " as " + a.Device)})
	}
	var tags []string
	for k, value := range v.Tags {
		tags = append(tags, plain(k+"="+value))
	}
	slices.Sort(tags)
	return append(rows, [2]string{"tags", strings.Join(tags, " ")})
}
