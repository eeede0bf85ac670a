package console

import (
	"path"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

var (
	toBackups = link("Backups", "/operations/backups")
	toPoints  = link("Off-site points", "/operations/points")
)

func toPoint(id string) ui.Link { return link(id, under(toPoints.URL, id)) }

func pointState(p client.OffsitePoint) any {
	if p.Complete {
		return ui.Badge(ui.Good, "complete")
	}
	return ui.Badge(ui.Warning, "has gaps")
}

func listPoints(v *visit) (*ui.Page, error) {
	defer v.limit(actionTime)() // the target may be far away
	points := v.cards(card{load: func() (any, error) {
		all, err := v.Admin.OffsitePoints(v.ctx)
		slices.Reverse(all)
		table := ui.NewTable([]any{ui.P("No points yet. To take one now:"), ui.Command("cairn offsite run")}, "Point", "Taken", "State", ">Size", ">Sent")
		shown, body := rows(v, table, all, func(p client.OffsitePoint) string { return p.ID })
		for _, p := range shown {
			table.Add(toPoint(p.ID), p.Taken, pointState(p), ui.Bytes(p.Bytes), ui.Bytes(p.SentBytes))
		}
		return body, err
	}})
	return &ui.Page{Title: toPoints.Text, Trail: []ui.Link{toBackups}, Actions: []ui.Link{toRestores}, Body: points}, nil
}

func showPoint(v *visit) (*ui.Page, error) {
	defer v.limit(actionTime)()
	return &ui.Page{Title: v.part("point"), Trail: []ui.Link{toBackups, toPoints}, Body: v.cards(card{load: v.pointContents})}, nil
}

func (v *visit) pointContents() (any, error) {
	p, err := v.Admin.OffsiteContents(v.ctx, v.part("point"))
	if err != nil {
		return nil, err
	}
	type resource struct{ kind, name string }
	var all []resource
	add := func(kind string, names []string) {
		for _, name := range names {
			all = append(all, resource{kind, name})
		}
	}
	add("bucket", p.Buckets)
	add("volume", p.Volumes)
	add("filesystem", p.Filesystems)
	table := ui.NewTable("The point has no buckets, volumes or filesystems.", "Name", "Kind", "")
	shown, body := rows(v, table, all, func(r resource) string { return r.name })
	for _, r := range shown {
		restore := link("Restore", href(toPoint(p.ID).URL+"/restore", "kind", r.kind, "name", r.name))
		table.Add(r.name, capital(r.kind), when(!slices.Contains(p.Refused, r.kind+"/"+r.name), buttons("the "+r.kind+" "+r.name, restore)))
	}
	return []any{
		ui.Facts("Taken", p.Taken, "State", pointState(p.OffsitePoint), "Size", ui.Bytes(p.Bytes), "Left out", strings.Join(p.Excluded, ", ")),
		when(len(p.Gaps) > 0, ui.Note(ui.Warning, ui.List(p.Gaps))), body,
	}, nil
}

// restorable describes, by kind, how the command line and the form name a part of a resource.
var restorable = map[string]struct{ noun, separator, part, list string }{
	"bucket":     {"bucket", "/", "Only the keys that start with", "/buckets"},
	"volume":     {"volume", "@", "From its snapshot", "/volumes"},
	"filesystem": {"fs", ":", "Only the path", "/filesystems"},
}

func restoreFromPoint(v *visit) (*action, error) {
	request := client.OffsiteRestoreRequest{Kind: v.query("kind"), Name: v.query("name")}
	request.Point = v.part("point")
	kind, known := restorable[request.Kind]
	if !known {
		return nil, notFound("The page")
	}
	return &action{
		title: "Restore " + request.Name, submit: "Restore", back: toPoint(request.Point),
		intro:  ui.P("A new " + request.Kind + " gets the data of that point. Nothing that exists is changed. The restore goes on if you leave the page."),
		fields: []ui.Field{filled(needed("name", "Name of the new "+request.Kind, ""), request.Name+"-restored"), line("part", kind.part, "Optional.")},
		plan: func(in *input) step {
			request.NewName = in.required("name")
			request.Path = in.text("part")
			if request.Kind == "filesystem" && request.Path != "" {
				request.Path = path.Join("/", request.Path)
			}
			source := request.Name + when(request.Path != "", kind.separator+request.Path)
			return step{
				command: sh("cairn offsite restore "+kind.noun, source, request.NewName, flag("--point", request.Point)),
				done:    "The restore has started.", next: to(toRestores.URL),
				run: func() error { return v.console.restores.start(v.Admin, v.who.UserID(), request) },
			}
		},
	}, nil
}
