package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func showRepair(v *visit) (*ui.Page, error) {
	page := v.operationsPage(v.cards(
		card{title: "Repair and background work", load: v.showJobs},
		card{title: "Scrub of disks", actions: []ui.Link{link("Change the speed", "/operations/scrub")}, load: v.showScrubs},
	))
	page.Refresh = liveEvery
	return page, nil
}

func (v *visit) showJobs() (any, error) {
	s, err := v.Admin.RecentStatus(v.ctx)
	if err != nil {
		return nil, err
	}
	table := ui.NewTable(nil, "Work", "Progress", "Waits")
	for _, j := range []struct {
		name string
		client.Job
	}{
		{"Writing missing shards", s.Jobs.Backlog}, {"Deleting blobs", s.Jobs.Deletes}, {"Collecting orphans", s.Jobs.Orphans},
		{"Compacting disks", s.Jobs.Compaction}, {"Scrubbing", s.Jobs.Scrub},
	} {
		count := func(n uint64) string { return cmp.Or(when(j.Unit == "bytes", ui.Bytes(n)), ui.Count(n)) }
		progress := any(ui.Muted("Nothing is due"))
		if j.Total > 0 {
			progress = []any{count(j.Done) + " of " + count(j.Total) + when(j.Unit != "bytes", " "+j.Unit) + ". " + remaining(j.Remaining), ui.Progress(j.name, float64(j.Done), float64(j.Total))}
		}
		table.Add(j.name, progress, ui.List(j.Blockers))
	}
	return []any{ageOf(s), cmp.Or(repairProgress(s), any(ui.Note(ui.Good, "Every shard is on its disk. Nothing needs repair."))), table}, nil
}

func (v *visit) showScrubs() (any, error) {
	all, err := v.Admin.ListDiskScrubs(v.ctx)
	slices.SortStableFunc(all, func(a, b client.DiskScrub) int { return cmp.Compare(b.BadShards, a.BadShards) })
	table := ui.NewTable("The cluster has no disks.", "Disk", "State", "This pass", "Last complete pass", ">Damaged shards")
	shown, next := paginate(v, all)
	for _, s := range shown {
		name := fmt.Sprint("Disk ", s.Disk)
		disk := []any{name, ui.Muted("Node " + s.Node)}
		state := []any{badge(string(s.State)), ui.Muted(s.Blocker)}
		if s.State == client.ScrubUnknown {
			table.Add(disk, state, "Unknown", "Unknown", "Unknown")
			continue
		}
		table.Add(disk, state,
			when(s.State != client.ScrubIdle, []any{ui.Bytes(s.DoneBytes) + " of " + ui.Bytes(s.TotalBytes), ui.Progress(name, float64(s.DoneBytes), float64(s.TotalBytes))}),
			cmp.Or(when[any](s.Completed != nil, s.Completed), "None yet"),
			[]any{ui.Count(s.BadShards), when(s.LostShards > 0, ui.Badge(ui.Bad, ui.Count(s.LostShards)+" lost")), ui.Muted(s.Reason)})
	}
	return []any{table, next}, err
}

func setScrubSpeed(v *visit) (*action, error) {
	speed := choice("speed", "Speed", "A scrub reads and checks every shard, and repairs what is damaged.",
		option("start", "Start now, at full speed"), option("throttle", "Return to the normal pace"))
	return &action{title: "Scrub", submit: "Apply", back: link("Repair and scrub", "/operations/repair"), fields: []ui.Field{speed}, plan: func(in *input) step {
		return step{command: sh("cairn scrub", in.text("speed")), done: "Changed the speed of the scrub.", run: func() error {
			results, err := v.Admin.SetScrubSpeed(v.ctx, client.ScrubSpeedRequest{FullSpeed: in.text("speed") == "start"})
			if i := slices.IndexFunc(results, func(r client.ScrubSpeedResult) bool { return r.Error != "" }); i >= 0 {
				return &refusal{http.StatusServiceUnavailable, fmt.Sprintf("Some disks did not change, such as disk %d: %s.", results[i].Disk, results[i].Error)}
			}
			return err
		}}
	}}, nil
}
