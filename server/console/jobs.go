package console

import (
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/console/ui"
)

var jobTones = map[string]ui.Tone{"failing": ui.Bad, "running": ui.Good}

func showJobs(v *visit) (*ui.Page, error) {
	return v.operationsPage(v.cards(card{title: "Background jobs", load: v.showBackgroundJobs})), nil
}

func (v *visit) showBackgroundJobs() (any, error) {
	list, err := v.Admin.BackgroundJobs(v.ctx)
	if err != nil {
		return nil, err
	}
	table := ui.NewTable("No job runs or waits.", "Job", "Resource", "Node", "State", "Runs", "Waits for, or error")
	shown, next := paginate(v, list.Jobs)
	for _, j := range shown {
		table.Add(j.Job, j.Resource, j.Node, ui.Badge(jobTones[j.State], j.State), j.Timing(clustertime.Now()), j.Reason)
	}
	return []any{ui.P(list.Summary()), table, next, ui.Command("cairn jobs")}, nil
}
