package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

var toMetadata = link("Metadata", "/operations/metadata")

func showMetadata(v *visit) (*ui.Page, error) {
	return v.operationsPage(v.cards(
		card{title: "Raft groups", load: v.showRaftGroups},
		card{title: "Ranges", actions: []ui.Link{link("Split a range", "/operations/metadata/split")}, load: v.showRanges},
	)), nil
}

func (v *visit) showRaftGroups() (any, error) {
	s, err := v.Admin.RecentStatus(v.ctx)
	if err != nil {
		return nil, err
	}
	groups := s.Metadata.Groups
	trouble := func(g client.RaftGroup) (n int) {
		for _, r := range g.Replicas {
			n += when(r.State != "leader" && r.State != "follower", 1)
		}
		return n
	}
	slices.SortStableFunc(groups, func(a, b client.RaftGroup) int { return trouble(b) - trouble(a) })
	table := ui.NewTable("The cluster has not formed yet.", "Group", "Replicas", "Fault tolerance of reads")
	for _, g := range groups[:min(len(groups), pageRows)] {
		var replicas []any
		for _, r := range g.Replicas {
			replicas = append(replicas, ui.Badge(ui.ToneOf(r.State), r.Node+when(r.State != "follower", " "+r.State)), " ")
		}
		table.Add([]any{g.Name, " ", when(!g.Quorum, ui.Badge(ui.Bad, "no quorum"))}, replicas, ui.Prose(g.Margin))
	}
	return []any{ageOf(s), table, when(len(groups) > pageRows, ui.Muted("These are the least healthy of "+ui.Counted(len(groups), "group")+"."))}, nil
}

func (v *visit) showRanges() (any, error) {
	name := strings.TrimSpace(v.query("name"))
	filter := ui.Filter("Show", filled(line("name", "Only of a bucket, fs:NAME or volume:NAME", ""), name))
	list, err := v.Admin.RangesWithDirectories(v.ctx, name)
	if err != nil {
		return []any{filter, ui.Alert(v.explain(err))}, nil
	}
	table := ui.NewTable("No ranges yet. Each bucket, volume and filesystem starts with one.", "Of", "From key", "Group", ">Size", ">Writes", "")
	shown, next := paginate(v, list.Ranges)
	for _, r := range shown {
		move := buttons(r.Name+" "+r.Start, link("Move", href("/operations/metadata/move", "name", r.Name, "key", r.Start)))
		table.Add(r.Name, rangeStart(r), fmt.Sprint(r.Group)+when(r.MovingTo != 0, fmt.Sprint(", moving to ", r.MovingTo)),
			when(r.Measured, ui.Bytes(r.Bytes)), when(r.Measured, ui.Rate(r.Writes)), when(!r.BoundsHidden(), move))
	}
	return []any{filter, table, next}, nil
}

// rangeStart shows where a range begins, and the directories that it holds.
func rangeStart(r client.Range) any {
	start := cmp.Or(when[any](r.Start != "", ui.Code(r.Start)), "The first")
	if directories := r.DirectorySummary(); directories != "" {
		return []any{start, " ", ui.Muted(directories)}
	}
	return start
}

func splitRange(v *visit) (*action, error) {
	return &action{title: "Split a range", back: toMetadata, intro: ui.P("The cluster splits large and busy ranges by itself. It does not undo a split that you make."), fields: []ui.Field{
		needed("name", "Bucket, or fs:NAME", ""), needed("key", "First key of the new range", "Of a filesystem, the path of a directory."),
	}, plan: func(in *input) step {
		req := client.RangeRequest{Name: in.required("name"), Key: cmp.Or(in.exact("key"), "KEY")}
		return step{command: sh("cairn metadata split", req.Name, req.Key), done: "Split the range.", run: func() error { return failure(v.Admin.SplitRange(v.ctx, req)) }}
	}}, nil
}

func moveRange(v *visit) (*action, error) {
	return &action{title: "Move the range", back: toMetadata, fields: []ui.Field{needed("group", "To the metadata group", "Its number. Clients are not interrupted.")}, plan: func(in *input) step {
		req := client.RangeRequest{Name: v.query("name"), Key: v.query("key"), Group: uint32(in.small("group"))}
		return step{
			command: sh("cairn metadata move", req.Name, when(req.Key != "", []string{req.Key}), "--to", req.Group), done: "The move has started.",
			run: func() error { return failure(v.Admin.MoveRange(v.ctx, req)) },
		}
	}}, nil
}
