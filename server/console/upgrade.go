package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func showUpgrade(v *visit) (*ui.Page, error) {
	s, err := v.Admin.UpgradeStatus(v.ctx)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(s.Nodes, func(a, b client.NodeVersion) int { return cmp.Compare(a.MaxVersion, b.MaxVersion) })
	nodes := ui.NewTable(nil, "Node", "Zone", "State", "Release", "Cluster versions")
	shown, next := paginate(v, s.Nodes)
	for _, n := range shown {
		nodes.Add(link(n.Name, under("/nodes", n.Name)), n.Zone, badge(cmp.Or(when(n.Up, "up"), "down")), n.Build, fmt.Sprint(n.MinVersion, " to ", n.MaxVersion))
	}
	builds := map[string]int{}
	for _, m := range s.Mounts {
		builds[m.Build]++
	}
	none := "No filesystem is mounted."
	if s.MountsError != "" {
		none = "The mounts cannot be listed now."
	}
	mounts := ui.NewTable(none, "Release", ">Mounts")
	for _, build := range slices.Sorted(maps.Keys(builds)) {
		mounts.Add(build, ui.Count(builds[build]))
	}
	return v.operationsPage([]any{upgradeVerdict(s), ui.Card{Title: "Nodes", Body: []any{nodes, next}}, ui.Card{Title: "Mounts", Body: []any{mounts, when(s.MountsError != "", ui.Muted(ui.Prose(s.MountsError)))}}},
		when(s.State == "ready", []ui.Link{primary("Finalize", "/operations/upgrade/finalize")})...), nil
}

// upgradeVerdict advises no restart while a node is down.
func upgradeVerdict(s *client.UpgradeStatus) any {
	tone, word := ui.Good, "No upgrade in progress"
	state := fmt.Sprintf("The cluster is at version %d.", s.Version)
	advice := "To upgrade, restart one node after the other with the new binary."
	switch s.State {
	case "ready":
		return ui.Verdict(ui.Warning, "Ready to finalize", fmt.Sprintf("All nodes know version %d. Until you finalize, they can return to the earlier release.", s.Target))
	case "upgrading":
		tone, word = ui.Warning, "Upgrading"
		state = fmt.Sprintf("Some nodes do not know version %d yet.", s.Target)
		advice = "Restart them with the new binary, one after the other."
	}
	if slices.ContainsFunc(s.Nodes, func(n client.NodeVersion) bool { return !n.Up }) {
		tone = ui.Warning
		advice = "Not all nodes are up. Bring them back before you restart another one."
	}
	return ui.Verdict(tone, word, state+" "+advice)
}

func finalizeUpgrade(v *visit) (*action, error) {
	return &action{
		title: "Finalize the upgrade", back: link("Upgrade", "/operations/upgrade"), name: "finalize",
		loss: "Nodes start to write the new formats, and can no longer return to the earlier release.",
		plan: fixed(step{command: "cairn upgrade finalize", done: "Finalized the upgrade.", run: func() error { return failure(v.Admin.FinalizeUpgrade(v.ctx)) }}),
	}, nil
}
