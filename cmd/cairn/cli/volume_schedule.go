package cli

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newScheduleCommand(g *global) *cobra.Command {
	c := group("schedule", "Have snapshots taken by the clock, and old ones deleted")
	c.Example = "  cairn volume schedule add nightly --tag backup=yes --every 24h --keep 7"
	c.AddCommand(newScheduleAddCommand(g), newScheduleListCommand(g), newScheduleRemoveCommand(g))
	return c
}

func newScheduleAddCommand(g *global) *cobra.Command {
	var x admin.Schedule
	var tag string
	var every, keepFor time.Duration
	c := &cobra.Command{
		Use: "add NAME --tag KEY=VALUE", Short: "Take snapshots of all volumes with a tag",
		Long: `Take snapshots of all volumes that have a tag, now and then every so many hours,
and delete the schedule's older ones: all but the newest --keep, or those older than
--keep-for. Others are left alone.`,
		Example: "  cairn volume schedule add nightly --tag backup=yes --every 24h --keep 7", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			var ok bool
			if x.TagKey, x.TagValue, ok = strings.Cut(tag, "="); !ok {
				return usagef("--tag %q is not KEY=VALUE", tag)
			}
			if every%time.Hour != 0 || keepFor%time.Hour != 0 {
				return usagef("--every and --keep-for are whole hours")
			}
			x.Name, x.EveryHours, x.KeepForHours = args[0], int(every/time.Hour), int(keepFor/time.Hour)
			api, err := g.client()
			if err != nil {
				return err
			}
			if err := api.post(c.Context(), "/v1/schedules", &x, nil); err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, x)
			}
			_, err = fmt.Fprintf(g.out, "added schedule %s; the first snapshots come within ten minutes\n", x.Name)
			return err
		},
	}
	c.Flags().StringVar(&tag, "tag", "", "the tag of the volumes, KEY=VALUE")
	c.Flags().DurationVar(&every, "every", 24*time.Hour, "time between snapshots, in hours")
	c.Flags().IntVar(&x.Keep, "keep", 0, "how many to keep of each volume")
	c.Flags().DurationVar(&keepFor, "keep-for", 0, "how long to keep them, in hours")
	return c
}

func newScheduleListCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List schedules", Example: "  cairn volume schedule list", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return list(g, c, "/v1/schedules", "SCHEDULE\tVOLUMES\tEVERY\tKEEPS", func(x *admin.Schedule) string {
				keeps := fmt.Sprintf("%d snapshots", x.Keep)
				if x.Keep == 0 {
					keeps = fmt.Sprintf("%d h", x.KeepForHours)
				}
				return fmt.Sprintf("%s\t%s=%s\t%d h\t%s", x.Name, x.TagKey, x.TagValue, x.EveryHours, keeps)
			})
		},
	}
}

func newScheduleRemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "End a schedule; its snapshots stay", Example: "  cairn volume schedule remove nightly", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove(c, "/v1/schedules/"+url.PathEscape(args[0]), "schedule "+args[0])
		},
	}
}
