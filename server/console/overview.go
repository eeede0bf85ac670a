package console

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// historyTime bounds reading the metric store, which needs a quorum while the rest of the page does not.
const historyTime = 2 * time.Second

func showOverview(v *visit) (*ui.Page, error) {
	if !v.operator {
		return nil, redirect("/buckets")
	}
	var history *client.History
	var noHistory error
	read := make(chan struct{})
	go func() {
		defer close(read)
		ctx, cancel := context.WithTimeout(v.ctx, historyTime)
		defer cancel()
		history, noHistory = v.Admin.History(ctx, v.span())
	}()
	status, err := v.Admin.RecentStatus(v.ctx)
	if <-read; err != nil {
		return nil, err
	}
	charts := any(ui.Note(ui.Warning, "The history cannot be read now. It needs a quorum of its metadata group."))
	if noHistory == nil {
		charts = loadCharts(history)
	}
	return &ui.Page{Title: "Overview", Refresh: liveEvery, Body: []any{
		verdictOf(status),
		ui.Card{Title: "Zones, nodes and disks", Actions: []ui.Link{link("What if one fails?", "/what-if")}, Body: []any{
			ui.Map{Zones: status.Zones, URL: func(kind, name string) string { return when(kind == "node", under("/nodes", name)) }},
			ui.Facts("Repair", repairProgress(status)),
		}},
		problemCard("Problems", status.Problems),
		overviewStats(status, when(noHistory == nil, history)),
		ui.Card{Title: "Load", Actions: v.spans(), Body: charts},
		problemCard("Advice", adviceOf(status)),
	}}, nil
}

func verdictOf(s *client.Status) any {
	return []any{ageOf(s), ui.Verdict(ui.ToneOf(string(s.Verdict)), capital(string(s.Verdict)), ui.Prose(s.Headline))}
}

// ageOf says so if a status is not of the present.
func ageOf(s *client.Status) any {
	return when(clustertime.Now().Sub(s.At) > 5*liveEvery, ui.Note(ui.Warning, ui.P("This is the state of ", s.At, ". The cluster is slow to survey, and a newer one follows.")))
}

func capital(s string) string { return strings.TrimSuffix(ui.Sentence(s), ".") }

func overviewStats(s *client.Status, h *client.History) any {
	var nodes, up int
	for _, z := range s.Zones {
		for _, n := range z.Nodes {
			nodes, up = nodes+1, up+when(n.State == "up" && n.Reachable, 1)
		}
	}
	full := ui.Stat{Label: "Runs out of space", Value: "Unknown", Below: "Needs three hours of history"}
	switch {
	case h == nil:
		full.Below = "The history cannot be read"
	case h.FullAt != nil:
		full.Value = h.FullAt
		full.Below = "At the last week’s growth"
	case len(h.Space) > 3:
		full.Value = "Not in sight"
		full.Below = "At the last week’s growth"
	}
	c := s.Capacity
	return ui.Stats(
		ui.Stat{Label: "Nodes up", Value: ui.Count(up) + " of " + ui.Count(nodes), Below: "In " + ui.Counted(len(s.Zones), "zone")},
		ui.Stat{Label: "Used on disks", Value: ui.Bytes(c.Used), Below: []any{"Of " + ui.Bytes(c.Raw), ui.Meter("Used space", float64(c.Used), float64(c.Raw))}},
		ui.Stat{Label: "Room for data", Value: ui.Bytes(c.Usable), Below: fmt.Sprintf("After %.3g× for redundancy", c.Overhead)},
		full,
	)
}

// repairProgress says what is being rebuilt, or is nil if nothing is.
func repairProgress(s *client.Status) any {
	r := s.Repairs
	var parts []any
	if r.SlotsMoving+r.SlotsLost > 0 {
		parts = append(parts, ui.P(fmt.Sprintf("%s of %s are complete. ", ui.Count(r.GroupsDone), ui.Counted(r.GroupsTotal, "placement group")), pace(r.Pace)),
			ui.Progress("Repair", float64(r.GroupsDone), float64(r.GroupsTotal)), ui.List(r.Blockers))
	}
	if s.Backlog.Blobs > 0 {
		parts = append(parts, ui.P("Missing shards: "+ui.Counted(s.Backlog.Blobs, "blob")+". ", ui.Prose(s.Backlog.Reason)))
	}
	if len(s.Backlog.UnknownGroups) > 0 {
		parts = append(parts, ui.P("The list of missing shards cannot be read in full now."))
	}
	return when[any](parts != nil, parts)
}

func pace(p client.Pace) string {
	return when(p.BytesPerSecond > 0, ui.Bytes(p.BytesPerSecond)+"/s. ") + remaining(p.Remaining)
}

func remaining(estimate []client.Seconds) string {
	if len(estimate) < 2 {
		return ""
	}
	return ui.Seconds(estimate[0]) + " to " + ui.Seconds(estimate[1]) + " left."
}

func showNode(v *visit) (*ui.Page, error) {
	status, err := v.Admin.RecentStatus(v.ctx)
	if err != nil {
		return nil, err
	}
	for _, z := range status.Zones {
		for _, n := range z.Nodes {
			if n.Name == v.part("node") {
				return v.nodePage(n, ageOf(status)), nil
			}
		}
	}
	return nil, notFound("The node " + v.part("node"))
}

// shardsKnown tells a count of 0 from none: a disk that hangs or has stopped may not be able to count.
func shardsKnown(d client.Disk) bool {
	return d.Shards > 0 || d.Health == "healthy" || d.Health == "slow"
}

func diskDevice(d client.Disk) []any {
	return []any{
		cmp.Or(d.Device, "Unknown"), ui.Muted(when(d.Serial != "", "Serial "+d.Serial)), ui.Muted(when(d.Released, "Released: it can be unmounted")),
	}
}

func diskLatency(d client.Disk) string {
	if d.Latency == 0 {
		return "Unknown"
	}
	return fmt.Sprintf("%.2f ms", 1000*d.Latency)
}

func nodeDisks(n client.Node) *ui.Table {
	disks := ui.NewTable("The node has no disks. Add one with cairn disk add.", "Disk", "State", "Class", "Used", ">Shards", ">Damaged", ">Latency", "Device", "")
	for _, d := range n.Disks {
		var used, shards, damaged any = "Unknown", "Unknown", "Unknown"
		if ui.UsageKnown(d) && n.Reachable {
			used = []any{ui.Bytes(d.Used) + " of " + ui.Bytes(d.Bytes), ui.Meter(fmt.Sprint("Use of disk ", d.ID), float64(d.Used), float64(d.Used+d.Free))}
		}
		if d.Fill != nil && n.Reachable {
			used = []any{used, ui.Muted(fmt.Sprintf("%.0f %% full", *d.Fill*100))}
		}
		if shardsKnown(d) && n.Reachable {
			shards = ui.Count(d.Shards)
			damaged = ui.Count(d.BadShards)
		}
		state := ui.DiskState(d)
		if state == "healthy" && !n.Reachable {
			state = "unknown"
		}
		disks.Add([]any{fmt.Sprint("Disk ", d.ID), ui.Muted(d.Path)}, []any{badge(state), ui.Muted(d.Reason)}, d.Class,
			used, shards, damaged, diskLatency(d), diskDevice(d), buttons(fmt.Sprint("disk ", d.ID),
				link("What if", href("/what-if", "without", ui.DiskName(d))), link("Drain", href("/operations", "drain", fmt.Sprint(d.ID)))))
	}
	return disks
}

func (v *visit) nodePage(n client.Node, age any) *ui.Page {
	groups := fmt.Sprint("Member of ", len(n.Replicas)) + when(n.Reachable, fmt.Sprint(", leader of ", len(n.Leads)))
	facts := ui.Card{Title: "Node", Body: ui.Facts(
		"State", []any{badge(ui.NodeState(n)), ui.Muted(ui.Sentence(n.Error))}, "Zone", n.Zone, "Started", when[any](n.Started != nil, n.Started), "Release", n.Build,
		"Address", n.Addr, "S3", n.S3, "Admin", n.Admin, "Raft groups", groups,
	)}
	stop := v.cards(card{title: "Can it stop now?", load: func() (any, error) {
		check, err := v.Admin.OKToStop(v.ctx, n.Name)
		if err != nil {
			return nil, err
		}
		verdict := ui.Note(ui.Good, "Yes. Clients are not interrupted.")
		if !check.OK {
			verdict = ui.Note(ui.Warning, ui.P("Not now."), ui.List(check.Reasons))
		}
		return []any{verdict, ui.Command(sh("cairn node ok-to-stop", n.Name))}, nil
	}})
	return &ui.Page{
		Title: "Node " + n.Name, Trail: []ui.Link{link("Overview", "/")}, Refresh: liveEvery,
		Actions: []ui.Link{link("What if it fails?", href("/what-if", "without", n.Name)), link("Drain", href("/operations", "drain", n.Name))},
		Body:    []any{age, ui.Columns(facts, stop), ui.Card{Title: "Disks", Body: nodeDisks(n)}},
	}
}

func badge(state string) any { return ui.Badge(ui.ToneOf(state), state) }
