package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newScheduleCommand(g *global) *cobra.Command {
	c := group("schedule", "Manage snapshot schedules")
	c.Example = "  cairn volume schedule create nightly --tag backup=yes --every 24h --keep 7"
	c.AddCommand(newScheduleAddCommand(g), newScheduleRemoveCommand(g))
	c.AddCommand(scheduleListing.listCommand(g, "", "List schedules", "cairn volume schedule list"))
	c.AddCommand(scheduleListing.showCommand(g, "NAME", "Show a schedule", "cairn volume schedule show nightly"))
	return c
}

func newScheduleAddCommand(g *global) *cobra.Command {
	var x client.Schedule
	var tag string
	var every, keepFor time.Duration
	c := &cobra.Command{
		Use: "create NAME --tag KEY=VALUE", Short: "Create a schedule that snapshots all volumes with a tag",
		Long: `Create a schedule that snapshots all volumes with a tag, starting now and repeating at
the --every interval. The schedule deletes its own older snapshots: all except the
newest --keep, or those older than --keep-for. It never deletes other snapshots.`,
		Example: "  cairn volume schedule create nightly --tag backup=yes --every 24h --keep 7", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			var ok bool
			if x.TagKey, x.TagValue, ok = strings.Cut(tag, "="); !ok {
				return usagef("--tag %q is not KEY=VALUE", tag)
			}
			if every%time.Hour != 0 || keepFor%time.Hour != 0 {
				return usagef("--every and --keep-for must be whole hours")
			}
			x.Name, x.EveryHours, x.KeepForHours = args[0], int(every/time.Hour), int(keepFor/time.Hour)
			api, err := g.client()
			if err != nil {
				return err
			}
			if _, err := api.CreateSchedule(c.Context(), x); err != nil {
				return err
			}
			return g.resultf(x, "added schedule %s; the first snapshots are taken within ten minutes", x.Name)
		},
	}
	c.Flags().StringVar(&tag, "tag", "", "tag that selects the volumes, KEY=VALUE (required)")
	c.Flags().DurationVar(&every, "every", 24*time.Hour, "interval between snapshots, in whole hours")
	c.Flags().IntVar(&x.Keep, "keep", 0, "number of snapshots to keep per volume (required unless --keep-for)")
	c.Flags().DurationVar(&keepFor, "keep-for", 0, "how long to keep snapshots, in whole hours (required unless --keep)")
	return c
}

var scheduleListing = listing[client.Schedule]{
	fetch: func(q query) ([]client.Schedule, error) { return q.api.ListSchedules(q.ctx) },
	names: func(x *client.Schedule) []string { return []string{x.Name} },
	heads: "SCHEDULE\tVOLUMES\tEVERY\tKEEPS",
	row: func(x *client.Schedule) string {
		keeps := counted(x.Keep, "snapshot")
		if x.Keep == 0 {
			keeps = fmt.Sprintf("%d h", x.KeepForHours)
		}
		return fmt.Sprintf("%s\t%s=%s\t%d h\t%s", x.Name, plain(x.TagKey), plain(x.TagValue), x.EveryHours, keeps)
	},
}

func newScheduleRemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Delete a schedule, keeping its snapshots", Example: "  cairn volume schedule delete nightly", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove("schedule "+args[0], func(api *cluster) error { return api.DeleteSchedule(c.Context(), args[0]) })
		},
	}
}
