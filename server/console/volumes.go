package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

var toVolumes = link("Volumes", "/volumes")

// volumes returns the admin API, which has all accounts and more detail, if admin is set. Otherwise it returns EC2.
func (v *visit) volumes(admin bool) backend.Volumes {
	if admin {
		return v.Admin
	}
	return v.EC2()
}

func volumeName(x *client.Volume) string { return cmp.Or(x.Name, x.Tags["Name"], x.ID) }

func toVolume(x *client.Volume) ui.Link { return link(volumeName(x), under("/volumes", x.ID)) }

func gib(n uint32) string { return ui.Bytes(int64(n) << 30) }

func listVolumes(v *visit) (*ui.Page, error) {
	all, err := v.volumes(v.operator).ListVolumes(v.ctx)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b client.Volume) int { return strings.Compare(volumeName(&a), volumeName(&b)) })
	create := primary("Create a volume", "/new/volume")
	table := ui.NewTable(empty("No volumes yet. A volume is a disk that hosts and virtual machines attach over NBD.", create), "Name", "State", ">Size", "Type", "Created", "")
	shown, body := rows(v, table, all, func(x client.Volume) string { return volumeName(&x) + " " + x.ID + " " + x.Account })
	for _, x := range shown {
		at := under("/volumes", x.ID)
		name := any(toVolume(&x))
		state := badge(x.State)
		actions := []ui.Link{link("Snapshot", at+"/snapshot")}
		if x.State == "recoverable" {
			name, state, actions = volumeName(&x), []any{ui.Badge(ui.Warning, "deleted"), ui.Muted("Gone ", x.Until)}, []ui.Link{link("Restore", at+"/undelete")}
		}
		table.Add([]any{name, ui.Muted(x.ID, when(x.Account != "", " · "+x.Account))}, state,
			[]any{gib(x.SizeGiB), when(v.operator, ui.Muted(ui.Bytes(x.DataBytes)+" written"))}, x.Type, x.Created, buttons(volumeName(&x), actions...))
	}
	page := []any{ui.Card{Body: []any{body, when(!v.operator && !v.may("ec2:ListVolumesInRecycleBin", "*"), ui.Muted("A policy hides the recycle bin."))}}, v.orphanedSnapshots(all)}
	if v.operator {
		page = append(page, v.cards(card{title: "Snapshot schedules", actions: []ui.Link{link("Add a schedule", "/new/schedule")}, load: v.showSchedules}))
	}
	return &ui.Page{Title: "Volumes", Actions: []ui.Link{create}, Body: page}, nil
}

// orphanedSnapshots is the card of the snapshots that no volume's page shows, or nil if there are none.
func (v *visit) orphanedSnapshots(volumes []client.Volume) any {
	if !v.readsSnapshots() {
		return nil
	}
	live := map[string]bool{}
	for _, x := range volumes {
		live[x.ID] = x.State != "recoverable"
	}
	all, err := v.volumes(v.operator).ListSnapshots(v.ctx, "")
	all = slices.DeleteFunc(all, func(s client.Snapshot) bool { return live[s.Volume] || s.State == "recoverable" })
	if len(all) == 0 && err == nil {
		return nil
	}
	return v.cards(card{title: "Snapshots of deleted volumes", load: func() (any, error) { return v.snapshotTimeline(all, nil), err }})
}

func (v *visit) readsSnapshots() bool { return v.operator || v.may("ec2:DescribeSnapshots", "*") }

func (v *visit) showSchedules() (any, error) {
	all, err := v.Admin.ListSchedules(v.ctx)
	table := ui.NewTable("None. A schedule takes snapshots of all volumes with a tag, and deletes old ones.", "Name", "Volumes with the tag", "Every", "Keeps", "")
	for _, s := range all {
		table.Add(s.Name, ui.Code(s.TagKey+"="+s.TagValue), ui.Counted(s.EveryHours, "hour"), cmp.Or(when(s.Keep > 0, ui.Counted(s.Keep, "snapshot")), ui.Counted(s.KeepForHours, "hour")),
			buttons(s.Name, danger("Delete", href("/schedules/delete", "name", s.Name))))
	}
	return table, err
}

func (v *visit) snapshotTimeline(all []client.Snapshot, none any) any {
	all = slices.DeleteFunc(all, func(s client.Snapshot) bool { return s.State == "recoverable" })
	slices.SortFunc(all, func(a, b client.Snapshot) int { return b.Created.Compare(a.Created) })
	shown, next := paginate(v, all)
	var events []ui.Event
	for _, s := range shown {
		at, name := under("/snapshots", s.ID), cmp.Or(s.Name, s.ID)
		events = append(events, ui.Event{
			At: s.Created, Title: []any{name, " ", when(s.State != "completed", badge(s.State))},
			Detail:  ui.Bytes(s.DataBytes) + " of " + gib(s.SizeGiB) + when(s.Description != "", " · "+s.Description),
			Actions: buttons(name, link("Restore", at+"/restore"), danger("Delete", at+"/delete")),
		})
	}
	return []any{ui.Timeline(events, none), next}
}

func showVolume(v *visit) (*ui.Page, error) {
	x, err := v.volumes(v.operator).GetVolume(v.ctx, v.part("volume"))
	if err != nil {
		return nil, err
	}
	at := under("/volumes", x.ID)
	var tags []string
	for _, key := range slices.Sorted(maps.Keys(x.Tags)) {
		tags = append(tags, key+"="+x.Tags[key])
	}
	details := ui.Card{Title: "Details", Body: ui.Facts(
		"State", []any{badge(x.State), ui.Muted(x.Problem)}, "ID", ui.Code(x.ID), "Account", x.Account, "Size", gib(x.SizeGiB), "Written", when(v.operator, ui.Bytes(x.DataBytes)),
		"Type", x.Type+when(x.IOPS > 0, fmt.Sprintf(", %s IOPS", ui.Count(x.IOPS)))+when(x.ThroughputMiB > 0, ", "+ui.Count(x.ThroughputMiB)+" MiB/s"),
		"Encryption", cmp.Or(x.Key, "None"), "Created", x.Created, "From", x.Source, "Served by", x.ServingNode, "Tags", strings.Join(tags, ", "),
	)}
	snapshot := link("Take a snapshot", at+"/snapshot")
	return &ui.Page{
		Title: volumeName(x), Trail: []ui.Link{toVolumes},
		Actions: []ui.Link{primary(snapshot.Text, snapshot.URL), link("Resize", at+"/resize"), link("Clone", at+"/clone"), danger("Delete", at+"/delete")},
		Body: []any{
			when(x.Impaired, ui.Note(ui.Bad, ui.P("Recent writes may have been lost. Check the filesystem, then run:"), ui.Command(sh("aws ec2 enable-volume-io --volume-id", x.ID)))),
			ui.Columns(details, ui.Card{Title: "Attach", Body: v.attachments(x)}),
			v.cards(
				card{title: "Snapshots", hidden: !v.readsSnapshots(), load: func() (any, error) {
					all, err := v.volumes(v.operator).ListSnapshots(v.ctx, x.ID)
					return v.snapshotTimeline(all, empty("None yet. A snapshot takes no time, and shares its data with the volume.", snapshot)), err
				}},
				v.chartsOf(x.Account, "AWS/EBS", "VolumeId", x.ID,
					resourceChart{"Operations", ui.Rate, "VolumeReadOps", "VolumeWriteOps"}, resourceChart{"Throughput", bytesPerSecond, "VolumeReadBytes", "VolumeWriteBytes"}),
			),
		},
	}, nil
}

func (v *visit) attachments(x *client.Volume) any {
	hosts := ui.NewTable("No host is attached.", "Host", "Through", "Since")
	if !v.operator {
		hosts.Empty = "No attachment is registered. Only operators see the hosts that are connected without one."
	}
	for _, a := range x.Attachments {
		hosts.Add(a.Host, a.Device, a.Since)
	}
	for _, c := range x.Connections {
		hosts.Add([]any{c.Host, ui.Muted(c.Address)}, "Node "+c.Node, c.Since)
	}
	return []any{
		ui.Muted("As a block device that fails over:"), ui.Command(sh("cairn volume map", cmp.Or(x.Name, x.ID), when(!v.operator, flag("--server", v.s3Endpoint())))),
		when(x.NBD != "", []any{ui.Muted("For QEMU and other NBD clients:"), ui.Command(x.NBD)}), hosts,
	}
}
