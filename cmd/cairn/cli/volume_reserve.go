package cli

import (
	"cmp"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newVolumeReserveCommand(g *global) *cobra.Command {
	var x client.ReservationRequest
	c := &cobra.Command{
		Use: "reserve VOLUME [STEP]", Short: "Show or change the reservations of a shared volume",
		Long: `Show or change which hosts may access a shared volume. The model is that of NVMe
reservations. STEP is one of:

  register    register --host with --key
  unregister  remove the host's registration
  replace     change the host's key to --other
  acquire     reserve the volume with --type
  preempt     remove the registrations with the key --other; if one of them holds
              the reservation, take it over with --type
  release     release the reservation of --type
  clear       remove the reservation and all registrations

The types are write-exclusive and exclusive-access, each optionally followed by
-registrants-only or -all-registrants. A client's host is the name after the colon
in its export name, as in db:node1, or otherwise its IP address. When the command
returns, no request that the new state forbids is still running.`,
		Example: "  cairn volume reserve db register --host node1 --key 1\n  cairn volume reserve db preempt --host node1 --key 1 --other 2 --type write-exclusive-registrants-only",
		Args:    cobra.RangeArgs(1, 2),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) (err error) {
			var now *client.Reservations
			if len(args) == 1 {
				now, err = api.GetReservations(c.Context(), args[0])
			} else {
				x.Action = args[1]
				now, err = api.UpdateReservations(c.Context(), args[0], x)
			}
			if err != nil {
				return err
			}
			return g.showReservations(now)
		}),
	}
	c.Flags().StringVar(&x.Host, "host", "", "host that performs the step (required with STEP)")
	c.Flags().StringVar(&x.Key, "key", "", "the host's reservation key, a number (required with STEP)")
	c.Flags().StringVar(&x.OtherKey, "other", "", "new key, or the key to preempt (required for replace and preempt)")
	c.Flags().StringVar(&x.Type, "type", "", "reservation type (required to acquire, take over or release)")
	return c
}

func (g *global) showReservations(r *client.Reservations) error {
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
			fmt.Fprintf(w, "%s\t%s\t%t\n", plain(h.Host), h.Key, h.Holds)
		}
	})
	return nil
}
