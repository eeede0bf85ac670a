package console

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// marked returns the zones, nodes and disks that the URL assumes dead. It is never nil.
func (v *visit) marked() []string {
	return slices.DeleteFunc(append([]string{}, v.r.URL.Query()["without"]...), func(name string) bool { return name == "" })
}

func without(path string, names []string) string {
	return strings.TrimSuffix(path+"?"+url.Values{"without": names}.Encode(), "?")
}

func showWhatIf(v *visit) (*ui.Page, error) {
	status, err := v.Admin.RecentStatus(v.ctx)
	if err != nil {
		return nil, err
	}
	marked := v.marked()
	switched := func(_, name string) string {
		if i := slices.Index(marked, name); i >= 0 {
			return without("/what-if", slices.Delete(slices.Clone(marked), i, i+1))
		}
		return without("/what-if", append(slices.Clone(marked), name))
	}
	picture := ui.Card{Title: "Mark zones, nodes or disks as dead", Body: ui.Map{Zones: status.Zones, URL: switched, Marked: marked}}
	if len(marked) > 0 {
		picture.Actions = append(picture.Actions, link("Clear", "/what-if"))
	}
	if v.console.cfg.Dev && v.administrator {
		if len(nodesAmong(status.Zones, marked)) > 0 {
			picture.Actions = append(picture.Actions, danger("Kill for real", without("/what-if/kill", marked)))
		}
		if len(stoppedNodes(status.Zones)) > 0 {
			picture.Actions = append(picture.Actions, primary("Start stopped nodes", "/what-if/start"))
		}
	}
	page := &ui.Page{Title: "What if", Refresh: liveEvery}
	if len(marked) == 0 {
		page.Body = []any{verdictOf(status), picture, v.presentState(status)}
		return page, nil
	}
	outage, err := v.Admin.PlanOutage(v.ctx, client.OutageRequest{Without: marked})
	if err != nil {
		page.Body = []any{ui.Alert(v.explain(err)), picture}
		return page, nil
	}
	page.Body = []any{outageVerdict(outage), ageOf(status), picture, outageStats(outage), outageParts(outage, marked)}
	return page, nil
}

// presentState is what the cluster survives as it is.
func (v *visit) presentState(s *client.Status) any {
	policies := ui.NewTable("The cluster has not formed yet.", "Storage class", "Code", "Now", "When healthy")
	for _, p := range s.Data.Policies {
		if p.Groups > 0 {
			policies.Add(p.Class, strings.ReplaceAll(p.Code, " ", "\u00a0"), ui.Prose(p.Margin), ui.Prose(p.Guarantee))
		}
	}
	return v.cards(card{title: "What the cluster survives now", load: func() (any, error) {
		var nines any
		if d, err := v.Admin.Durability(v.ctx, client.DurabilityOptions{}); err == nil && d.Nines > 0 {
			nines = fmt.Sprintf("%.1f nines a year when healthy, as modelled", d.Nines)
		}
		return []any{ui.Facts("Repair", repairProgress(s), "Reading metadata", ui.Prose(s.Metadata.Margin), "Durability", nines), policies}, nil
	}})
}

func outageVerdict(o *client.Outage) any {
	failed := slices.Clone(o.Nodes[:min(len(o.Nodes), 12)])
	if len(o.Nodes) > len(failed) {
		failed = []string{ui.Counted(len(o.Nodes), "node")}
	}
	for _, disk := range o.Disks {
		failed = append(failed, fmt.Sprint("disk ", disk))
	}
	lead := "Without " + strings.Join(failed, ", ")
	switch {
	case !o.Readable:
		return ui.Verdict(ui.Bad, "Data would be unavailable", lead+", some data could not be read.")
	case !o.Writable:
		return ui.Verdict(ui.Warning, "Writes would fail", lead+", everything would stay readable, but writes would fail.")
	case slices.ContainsFunc(o.Parts, func(p client.OutagePart) bool { return !p.Writable }):
		return ui.Verdict(ui.Good, "It would survive", lead+", all reads would continue, and so would writes in the standard class.")
	}
	return ui.Verdict(ui.Good, "It would survive", lead+", reads and writes would continue.")
}

func outageStats(o *client.Outage) any {
	if !o.Readable {
		return ui.Note(ui.Bad, "The parts that cannot be read could not be rebuilt either. They return when enough of the failed hardware does.")
	}
	where := "All of it fits on the remaining disks"
	if o.WaitingBytes > 0 {
		where = cmp.Or(when(o.WaitingBytes == o.RebuildBytes, "All"), ui.Bytes(o.WaitingBytes)) + " of it needs new nodes"
	}
	return ui.Stats(
		ui.Stat{Label: "To rebuild", Value: ui.Bytes(o.RebuildBytes), Below: where},
		ui.Stat{Label: "Time to rebuild", Value: cmp.Or(when(o.MinDuration < 1, "Seconds"), ui.Seconds(o.MinDuration)), Below: "At least, at the rate limit under load"},
		ui.Stat{Label: "Durability", Value: fmt.Sprintf("%.1f nines", o.Nines), Below: "A year, if none of it is replaced"},
	)
}

func outageParts(o *client.Outage, marked []string) any {
	works := map[bool]any{true: ui.Badge(ui.Good, "continue"), false: ui.Badge(ui.Bad, "fail")}
	parts := ui.NewTable(nil, "Part", "Reads", "Writes", "State")
	all := slices.Clone(o.Parts)
	if len(all) > pageRows { // those that fail must be among the first
		slices.SortStableFunc(all, func(a, b client.OutagePart) int { return when(a.Writable, 1) - when(b.Writable, 1) })
	}
	for _, p := range all[:min(len(all), pageRows)] {
		parts.Add(p.Name, works[p.Readable], works[p.Writable], ui.Prose(p.State))
	}
	return ui.Card{Title: "Metadata groups and erasure codes", Body: []any{parts, ui.Command(sh("cairn plan --without", strings.Join(marked, ",")))}}
}

// nodesAmong returns the running nodes that are named, or in a named zone.
func nodesAmong(zones []client.Zone, names []string) []string {
	return nodeNames(zones, func(n client.Node) bool {
		return n.Reachable && (slices.Contains(names, n.Name) || slices.Contains(names, n.Zone))
	})
}

func stoppedNodes(zones []client.Zone) []string {
	return nodeNames(zones, func(n client.Node) bool { return !n.Reachable })
}

func nodeNames(zones []client.Zone, selected func(client.Node) bool) (names []string) {
	for _, z := range zones {
		for _, n := range z.Nodes {
			if selected(n) {
				names = append(names, n.Name)
			}
		}
	}
	return names
}

func killNodes(v *visit) (*action, error) {
	zones, err := v.Admin.ListZones(v.ctx)
	if err != nil {
		return nil, err
	}
	nodes := nodesAmong(zones, v.marked())
	if len(nodes) == len(nodeNames(zones, func(n client.Node) bool { return n.Reachable })) {
		return nil, invalid("The console needs one running node to start the others again. Use cairn node kill for that.")
	}
	return onNodes("kill", "They stop as if they had crashed, and keep their data. This works only in a dev cluster.", "Killed ", nodes,
		func(name string) error { return failure(v.Admin.KillNode(v.ctx, name)) })
}

func startNodes(v *visit) (*action, error) {
	zones, err := v.Admin.ListZones(v.ctx)
	if err != nil {
		return nil, err
	}
	return onNodes("start", "They rejoin the cluster and receive the shards that they missed.", "Started ", stoppedNodes(zones),
		func(name string) error { return failure(v.Admin.StartNode(v.ctx, name)) })
}

func onNodes(verb, intro, done string, nodes []string, act func(name string) error) (*action, error) {
	if len(nodes) == 0 {
		return nil, redirect("/what-if")
	}
	var commands []string
	var all errgroup.Group
	for _, name := range nodes {
		commands = append(commands, sh("cairn node "+verb, name))
	}
	names := strings.Join(nodes, ", ")
	return &action{
		title: capital(verb + " " + names), intro: ui.P(intro), back: link("What if", "/what-if"),
		plan: fixed(step{command: script(commands...), done: done + names + ".", run: func() error {
			for _, name := range nodes {
				all.Go(func() error { return act(name) })
			}
			return all.Wait()
		}}),
	}, nil
}
