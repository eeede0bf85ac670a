package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newMetadataCommand(g *global) *cobra.Command {
	c := group("metadata", "Show and steer how metadata is spread over the Raft groups")
	c.Long = `The metadata of a bucket or filesystem is divided into ranges, each in one Raft group.
The cluster splits, moves and merges ranges by itself. A volume is one range, which can
move. NAME is a bucket, fs:FILESYSTEM or volume:VOLUME. The KEY of a filesystem is the
path of a directory, or the start of a range as listed.`
	c.Example = "  cairn metadata ranges"
	run := func(call func(context.Context, *client.Client, client.RangeRequest) (*client.RangeList, error)) func(*cobra.Command, []string) error {
		return g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			args = append(args, "", "")
			list, err := call(c.Context(), api.Client, client.RangeRequest{Name: bucketArg(args[0]), Key: args[1]})
			if err != nil {
				return err
			}
			return writeEither(g, list, renderRanges(list))
		})
	}
	var to uint32
	move := &cobra.Command{
		Use: "move NAME [KEY] --to GROUP", Short: "Move the range that has a key to another group",
		Long: `Move a range while clients use it, and wait until it has arrived. Without KEY it is the
first range. If the cluster aborts the move, as under heavy load, the command tries
again, up to five attempts. The current one goes on if the command is interrupted.`,
		Example: "  cairn metadata move photos 2026/ --to 2", Args: cobra.RangeArgs(1, 2),
		RunE: run(func(ctx context.Context, api *client.Client, req client.RangeRequest) (*client.RangeList, error) {
			req.Group = to
			return g.moveRange(ctx, api, req)
		}),
	}
	move.Flags().Uint32Var(&to, "to", 0, "number of the metadata group to move to (required)")
	_ = move.MarkFlagRequired("to") // the flag exists
	c.AddCommand(&cobra.Command{
		Use: "ranges [NAME]", Short: "List ranges with their group, size and load",
		Long: `List ranges with their group, size and load. For a filesystem that is split, show
the directories of the top two levels that each range holds.`,
		Example: "  cairn metadata ranges photos\n  cairn metadata ranges fs:home", Args: cobra.MaximumNArgs(1),
		RunE: run(func(ctx context.Context, api *client.Client, req client.RangeRequest) (*client.RangeList, error) {
			return api.RangesWithDirectories(ctx, req.Name)
		}),
	}, &cobra.Command{
		Use: "split NAME KEY", Short: "Make a range begin at a key, or give a directory its own",
		Long:    "Split a range, for example before a load that you expect. The cluster does not merge the two again.",
		Example: "  cairn metadata split photos 2026/\n  cairn metadata split fs:home /alice", Args: cobra.ExactArgs(2),
		RunE: run(func(ctx context.Context, api *client.Client, req client.RangeRequest) (*client.RangeList, error) {
			return api.SplitRange(ctx, req)
		}),
	}, &cobra.Command{
		Use: "merge NAME KEY", Short: "Add the range that begins at a key to the one before it",
		Long:    "Merge two ranges. They must be in the same group.",
		Example: "  cairn metadata merge photos 2026/", Args: cobra.ExactArgs(2),
		RunE: run(func(ctx context.Context, api *client.Client, req client.RangeRequest) (*client.RangeList, error) {
			return api.MergeRanges(ctx, req)
		}),
	}, move)
	return c
}

func rangeSize(r client.Range) string {
	if !r.Measured {
		return "-"
	}
	return size(uint64(r.Bytes))
}

func renderRanges(list *client.RangeList) string {
	var b textBuffer
	printTable(&b, func(w *tabwriter.Writer) {
		header := "NAME\tFROM KEY\tGROUP\tSIZE\tWRITES/S\tNOTE"
		named := slices.ContainsFunc(list.Ranges, func(r client.Range) bool { return len(r.Directories) > 0 })
		if named {
			header += "\tDIRECTORIES"
		}
		fmt.Fprintln(w, header)
		for _, r := range list.Ranges {
			from, note := "-", ""
			if r.Start != "" {
				from = strconv.Quote(r.Start)
			}
			if r.MovingTo != 0 {
				note = fmt.Sprintf("moving to group %d", r.MovingTo)
			} else if r.Manual {
				note = "split by an operator"
			}
			fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%.0f\t%s", plain(r.Name), from, r.Group, rangeSize(r), r.Writes, note)
			if named {
				fmt.Fprintf(w, "\t%s", plain(r.DirectorySummary()))
			}
			fmt.Fprintln(w)
		}
	})
	return b.String()
}
