package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
)

func newDoctorCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:   "doctor",
		Short: "Run all health checks and suggest fixes",
		Long: `Check nodes, zones, quorum, replicas, disks, space, redundancy, repairs, missing
shards, backups, clocks, versions and host settings. Checks that pass are listed too.
The exit code is 1 if any check fails.

It also lists each listener, with who can reach it and how it authenticates. NBD that
other hosts reach without TLS is a warning, and S3 is advice. Neither fails a check,
and the setting acknowledge_no_tls silences them. NFS exports are listed with their clients.`,
		Example: "  cairn doctor\n  cairn doctor --json | jq '.[] | select(.ok | not)'",
		Args:    cobra.NoArgs,
		RunE:    g.connected(func(c *cobra.Command, api *cluster, _ []string) error { return runDoctor(c.Context(), g, api) }),
	}
}

func runDoctor(ctx context.Context, g *global, api *cluster) error {
	checks, err := api.Doctor(ctx)
	if err != nil {
		return err
	}
	checks = append(checks, nfsChecks(ctx, api)...)
	var problems []client.Problem
	if !g.json && slices.ContainsFunc(checks, func(c client.CheckResult) bool { return !c.OK }) {
		if s, err := api.Status(ctx); err == nil { // otherwise each condition is listed by itself
			problems = s.Problems
		}
	}
	err = writeEither(g, checks, renderDoctor(checks, problems, newPaint(g.out)))
	for _, c := range checks {
		if !c.OK && err == nil {
			err = cmderr.Exit(exitFailed)
		}
	}
	return err
}

// covers reports whether a condition is a problem's cause or one of its consequences.
func covers(p client.Problem, c client.Condition) bool {
	outage := func(name string) bool { return name == "zone-down" || strings.HasPrefix(name, "node-") }
	if outage(c.Name) { // all absent nodes are one problem
		return outage(p.Name)
	}
	return slices.ContainsFunc(append([]client.Condition{p.Condition}, p.Consequences...), func(part client.Condition) bool {
		return part.Name == c.Name && !slices.ContainsFunc(c.Affected, func(name string) bool { return !slices.Contains(part.Affected, name) })
	})
}

func renderCause(b *textBuffer, cause client.Problem, p paint) {
	fmt.Fprintf(b, "%s %s: %s\n         → %s\n", severityWord(p, cause.Severity), cause.Name, cause.Message, cause.Remedy)
	for _, c := range cause.Consequences {
		fmt.Fprintf(b, "         - %s: %s\n           → %s\n", c.Name, c.Message, c.Remedy)
	}
	b.WriteString("\n")
}

// renderDoctor begins with the problems that have consequences. The checks then only refer to those.
func renderDoctor(checks []client.CheckResult, problems []client.Problem, p paint) string {
	var b textBuffer
	causes := slices.DeleteFunc(slices.Clone(problems), func(p client.Problem) bool { return len(p.Consequences) == 0 })
	for _, cause := range causes {
		renderCause(&b, cause, p)
	}
	wrong, warned := 0, false
	for _, c := range checks {
		if c.OK && len(c.Conditions) == 0 {
			fmt.Fprintf(&b, "%s %-14s %s\n", p.green("ok      "), c.Name, c.Message)
			continue
		}
		referred := map[string]bool{}
		for _, cond := range c.Conditions {
			i := slices.IndexFunc(causes, func(p client.Problem) bool { return covers(p, cond) })
			if i >= 0 && !c.OK {
				if !referred[causes[i].Name] {
					fmt.Fprintf(&b, "failed   %-14s see %s above\n", c.Name, causes[i].Name)
				}
				referred[causes[i].Name] = true
				continue
			}
			fmt.Fprintf(&b, "%s %-14s %s\n%25s→ %s\n", severityWord(p, cond.Severity), c.Name, cond.Message, "", cond.Remedy)
			warned = warned || cond.Severity != client.SeverityInfo
		}
		if !c.OK {
			wrong++
		}
	}
	for _, c := range checks {
		renderListeners(&b, c.Listeners)
		if len(c.UnlistedNodes) > 0 {
			fmt.Fprintf(&b, "\nThese nodes do not report their listeners, because they are down or starting: %s\n", strings.Join(c.UnlistedNodes, " "))
		}
	}
	if wrong == 0 && warned {
		return b.String() + "\nNo check failed, but read the warning above.\n"
	}
	if wrong == 0 {
		return b.String() + "\nNothing is wrong.\n"
	}
	fmt.Fprintf(&b, "\n%d of %d checks failed.\n", wrong, len(checks))
	return b.String()
}

func renderListeners(b *textBuffer, listeners []client.Listener) {
	if len(listeners) == 0 {
		return
	}
	b.WriteString("\n")
	printTable(b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "LISTENER\tADDRESS\tOPEN TO\tTLS\tAUTHENTICATION\tNODES")
		for _, l := range listeners {
			tls := l.TLS
			if l.Acknowledged {
				tls += ", acknowledged"
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", l.Name, l.Address, l.Reach, tls, l.Authentication, strings.Join(l.Nodes, " "))
		}
	})
}
