package cli

import (
	"cmp"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

func newVolumeReserveCommand(g *global) *cobra.Command {
	var x admin.ReservationStep
	c := &cobra.Command{
		Use: "reserve VOLUME [STEP]", Short: "Decide which hosts may use a volume that they share",
		Long: `Decide which hosts may use a volume that they share, as with the reservations of
NVMe, and show how it is then. Steps:

  register    make --host known, with --key
  unregister  end that
  replace     give the host another key, --other
  acquire     reserve the volume, with --type
  preempt     end the registrations with the key --other; if one of them holds the
              reservation, take it, with --type
  release     end the reservation, of --type
  clear       end it and all registrations

Types are write-exclusive and exclusive-access, alone or with -registrants-only or
-all-registrants. A host is what clients on it say behind the volume's name, as in
db:node1, or else their IP address. When the command returns, what is forbidden from
then on has ended.`,
		Example: "  cairn volume reserve db register --host node1 --key 1\n  cairn volume reserve db preempt --host node1 --key 1 --other 2 --type write-exclusive-registrants-only",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			var now admin.Reservations
			path := volumePath(args[0]) + "/reservations"
			if len(args) == 1 {
				err = api.get(c.Context(), path, &now)
			} else {
				x.Step = args[1]
				err = api.post(c.Context(), path, &x, &now)
			}
			if err != nil {
				return err
			}
			return g.showReservations(&now)
		},
	}
	c.Flags().StringVar(&x.Host, "host", "", "the host that does it")
	c.Flags().StringVar(&x.Key, "key", "", "its key, a number")
	c.Flags().StringVar(&x.Other, "other", "", "its new key, or the key to preempt")
	c.Flags().StringVar(&x.Type, "type", "", "the type of the reservation")
	return c
}

func (g *global) showReservations(r *admin.Reservations) error {
	if g.json {
		return writeJSON(g.out, r)
	}
	fmt.Fprintf(g.out, "reserved: %s\n", cmp.Or(r.Type, "no"))
	if len(r.Hosts) == 0 {
		return nil
	}
	printTable(g.out, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "HOST\tKEY\tHOLDS")
		for _, h := range r.Hosts {
			fmt.Fprintf(w, "%s\t%s\t%t\n", h.Host, h.Key, h.Holds)
		}
	})
	return nil
}
