package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/retry"
)

const spareSuffix = "-spare"

func isSpare(n *testproc.Node) bool { return n.Name == n.Zone+spareSuffix }

// membership moves the victim's shards and votes to its zone's spare node, which joins the
// first time, and back: later faults find the data where they expect it.
func (f *Fault) membership(ctx context.Context) error {
	victim, spare := f.Victim.Name, f.Victim.Zone+spareSuffix
	var undrain []string
	if slices.ContainsFunc(f.zone(), isSpare) {
		undrain = []string{"--cancel", spare}
	} else if _, err := f.Cluster.Add(ctx, spare, f.Victim.Zone); err != nil {
		return err
	}
	if err := f.replace(ctx, victim, spare, undrain...); err != nil {
		return err
	}
	return f.replace(ctx, spare, victim, "--cancel", victim)
}

func (f *Fault) replace(ctx context.Context, old, with string, flags ...string) error {
	if _, err := f.Victim.WaitClean(ctx); err != nil {
		return err
	}
	f.Say("%s is replaced with %s", old, with)
	if _, err := f.Victim.Cairn(ctx, append([]string{"apply", "--detach", "--replace", old, "--with", with}, flags...)...); err != nil {
		return err
	}
	for last := ""; ; {
		switch err := f.drained(ctx, old); {
		case err == nil:
			return nil
		case ctx.Err() == nil && err.Error() != last:
			last = err.Error()
			f.Say("%s", last)
		}
		if err := retry.Sleep(ctx, time.Second); err != nil {
			return fmt.Errorf("%s: %w", last, err)
		}
	}
}

// drained says why a node still has shards, votes or journals.
func (f *Fault) drained(ctx context.Context, node string) error {
	api, err := f.Victim.AdminClient()
	if err != nil {
		return err
	}
	plan, err := api.PlanProgress(ctx)
	if err != nil {
		return err
	}
	for _, d := range plan.Drains {
		if d.Name != "node "+node {
			continue
		}
		if len(d.Blockers) > 0 {
			return fmt.Errorf("%s is not drained: %s", node, strings.Join(d.Blockers, "; "))
		}
		return nil
	}
	return fmt.Errorf("the plan does not drain %s", node)
}
