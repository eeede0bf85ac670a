package cli

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/cairn-storage/cairn/client"
)

func runPlanOutage(ctx context.Context, g *global, without []string) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	outage, err := api.PlanOutage(ctx, client.OutageRequest{Without: without})
	if err != nil {
		return err
	}
	return writeEither(g, outage, renderOutage(outage))
}

func renderOutage(o *client.Outage) string {
	w, verdict := &textBuffer{}, "some data cannot be read"
	switch {
	case o.Readable && o.Writable:
		verdict = "reads and writes continue"
	case o.Readable:
		verdict = "everything stays readable, but writes fail"
	}
	failed := o.Nodes
	for _, disk := range o.Disks {
		failed = append(failed, fmt.Sprint("disk ", disk))
	}
	fmt.Fprintf(w, "Without %s: %s.\n\n", strings.Join(failed, ", "), verdict)
	yes := map[bool]string{true: "yes", false: "no"}
	printTable(w, func(tw *tabwriter.Writer) {
		fmt.Fprintln(tw, "PART\tREADS\tWRITES\tSTATE")
		for _, p := range o.Parts {
			fmt.Fprintf(tw, "%s\t%s\t%s\t%s\n", p.Name, yes[p.Readable], yes[p.Writable], p.State)
		}
	})
	fmt.Fprintf(w, "\nTo rebuild: about %s, taking at least %s under load.\n", size(uint64(o.RebuildBytes)), rough(o.MinDuration))
	if o.WaitingBytes > 0 {
		fmt.Fprintf(w, "About %s of that needs new nodes: no remaining disk can take it.\n", size(uint64(o.WaitingBytes)))
	}
	if o.Nines > 0 {
		fmt.Fprintf(w, "Durability if nothing is rebuilt: %.1f nines a year.\n", o.Nines)
	}
	return w.String()
}
