package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// An administrator's changes go to the admin API, and those of others to EC2 and EFS. either
// returns the command of the API that the action calls.
func (v *visit) either(admin, aws string) string { return cmp.Or(when(v.administrator, admin), aws) }

func nameTag(resource, name string) []string {
	return flag("--tag-specifications", when(name != "", cliJSON([]any{map[string]any{"ResourceType": resource, "Tags": []any{map[string]string{"Key": "Name", "Value": name}}}})))
}

func (v *visit) volumeCreation(req client.CreateVolumeRequest) step {
	ec2 := "zone=$(aws ec2 describe-availability-zones --query 'AvailabilityZones[0].ZoneName' --output text) &&\n"
	if req.Zone != "" {
		ec2 = "zone=" + quote(req.Zone) + " &&\n"
	}
	ec2 += sh(`aws ec2 create-volume --availability-zone "$zone"`, flag("--size", req.SizeGiB), flag("--volume-type", req.Type), flag("--iops", req.IOPS),
		flag("--snapshot-id", req.From), flag("--encrypted", req.Encrypted), flag("--kms-key-id", req.Key), nameTag("volume", req.Name))
	if strings.HasPrefix(req.From, "vol-") {
		ec2 = sh("aws ec2 copy-volumes", flag("--source-volume-id", req.From), nameTag("volume", req.Name))
	}
	var tags []string
	for key, value := range req.Tags {
		tags = append(tags, flag("--tag", key+"="+value)...)
	}
	var created *client.Volume
	return step{
		command: v.either(sh("cairn volume create", req.Name, flag("--size", when(req.SizeGiB > 0, fmt.Sprint(req.SizeGiB, "GiB"))), flag("--type", req.Type),
			flag("--iops", req.IOPS), flag("--zone", req.Zone), flag("--from", req.From), flag("--encrypted", req.Encrypted), flag("--key", req.Key), tags), ec2),
		done: "Created the volume " + req.Name + ".", next: func() string { return under("/volumes", created.ID) },
		run: func() (err error) {
			created, err = v.volumes(v.administrator).CreateVolume(v.ctx, req)
			return withKeys(err, when(req.SizeGiB > 0, fmt.Sprint("ec2:VolumeSize=", req.SizeGiB)), when(req.Type != "", "ec2:VolumeType="+req.Type),
				when(req.IOPS > 0, fmt.Sprint("ec2:VolumeIops=", req.IOPS)), when(req.Encrypted, "ec2:Encrypted=true"))
		},
	}
}

func createVolume(v *visit) (*action, error) {
	fields := []ui.Field{
		needed("name", "Name", ""),
		filled(needed("size", "Size", "Only what is written takes space. A volume can grow later."), "10 GiB"),
		choice("type", "Type", "It sets the limits of IOPS and throughput, as at EBS. The type unlimited has none.", ui.Options("gp3", "gp2", "io1", "io2", "st1", "sc1", "standard", "unlimited")...),
		line("iops", "IOPS", "Optional for gp3, and required for io1 and io2."),
		toggle("encrypted", "Encrypt", "", false),
		line("key", "KMS key", "An alias or ID. Leave it empty for the default key."),
	}
	fields = append(fields, v.zoneField("ec2:CreateVolume")...)
	if v.administrator {
		fields = append(fields, line("tag", "Tag", "As key=value. Snapshot schedules select volumes by their tags."))
	}
	return &action{title: "Create a volume", back: toVolumes, fields: fields, plan: func(in *input) step {
		key, value, _ := strings.Cut(in.text("tag"), "=")
		return v.volumeCreation(client.CreateVolumeRequest{
			Name: in.required("name"), SizeGiB: in.gib("size"), Type: in.text("type"), Zone: in.text("zone"), IOPS: uint32(in.small("iops")),
			Encrypted: in.on("encrypted") || in.text("key") != "", Key: in.text("key"), Tags: when(key != "", map[string]string{strings.TrimSpace(key): strings.TrimSpace(value)}),
		})
	}}, nil
}

// onVolume makes an action on the route's volume, to which it leads back.
func (v *visit) onVolume(build func(x *client.Volume, name string) *action) (*action, error) {
	x, err := v.volumes(v.operator).GetVolume(v.ctx, v.part("volume"))
	if err != nil {
		return nil, err
	}
	a := build(x, cmp.Or(x.Name, x.ID))
	a.back = toVolume(x)
	return a, nil
}

func resizeVolume(v *visit) (*action, error) {
	return v.onVolume(func(x *client.Volume, name string) *action {
		size := filled(needed("size", "Size", "A volume can only grow. Grow its filesystem afterwards."), fmt.Sprint(x.SizeGiB, " GiB"))
		return &action{title: "Resize the volume", fields: []ui.Field{size}, plan: func(in *input) step {
			n := in.gib("size")
			return step{
				command: v.either(sh("cairn volume resize", name, fmt.Sprint(n, "GiB")), sh("aws ec2 modify-volume", "--volume-id", x.ID, "--size", n)),
				done:    "The volume now has " + gib(n) + ".",
				run: func() error {
					_, err := v.volumes(v.administrator).UpdateVolume(v.ctx, x.ID, client.VolumeUpdate{SizeGiB: n})
					return withKeys(err, fmt.Sprint("ec2:VolumeSize=", n))
				},
			}
		}}
	})
}

func snapshotVolume(v *visit) (*action, error) {
	return v.onVolume(func(x *client.Volume, name string) *action {
		return &action{title: "Take a snapshot", fields: []ui.Field{line("name", "Name", "Optional, such as before-upgrade.")}, plan: func(in *input) step {
			req := client.CreateSnapshotRequest{Name: in.text("name")}
			return step{
				command: v.either(sh("cairn volume snapshot", name, flag("--name", req.Name)), sh("aws ec2 create-snapshot", "--volume-id", x.ID, nameTag("snapshot", req.Name))),
				done:    "Took the snapshot.", run: func() error { return failure(v.volumes(v.administrator).CreateSnapshot(v.ctx, x.ID, req)) },
			}
		}}
	})
}

// copyOf is the action that creates a volume from a volume or snapshot.
func (v *visit) copyOf(title, intro, source string) *action {
	fields := []ui.Field{needed("name", "Name of the new volume", "")}
	if strings.HasPrefix(source, "snap-") {
		fields = append(fields, v.zoneField("ec2:CreateVolume")...)
	} else if v.administrator { // EC2 copies a volume within its zone
		fields = append(fields, v.zoneField("ec2:CopyVolumes")...)
	}
	return &action{title: title, intro: ui.P(intro), back: toVolumes, fields: fields, plan: func(in *input) step {
		return v.volumeCreation(client.CreateVolumeRequest{Name: in.required("name"), From: source, Zone: in.text("zone")})
	}}
}

// zoneField is for the users whose policies make an action depend on the zone.
func (v *visit) zoneField(action string) []ui.Field {
	return when(v.tests(action, "ec2:availabilityzone"), []ui.Field{line("zone", "Zone", "Your policies limit the zones. The data spans all of them anyway.")})
}

func cloneVolume(v *visit) (*action, error) {
	return v.onVolume(func(x *client.Volume, _ string) *action {
		return v.copyOf("Clone the volume", "The clone is ready at once, and shares data with its source until either is written.", x.ID)
	})
}

func deleteVolume(v *visit) (*action, error) {
	return v.onVolume(func(x *client.Volume, name string) *action {
		a := &action{title: "Delete the volume", name: volumeName(x), loss: "All data on " + volumeName(x) + " is lost, unless the recycle bin keeps it. Its snapshots stay."}
		if v.administrator {
			a.fields = []ui.Field{filled(line("keep", "Days to keep it in the recycle bin", "Leave it empty to delete it at once."), "7")}
		}
		a.plan = func(in *input) step {
			opts := client.DeleteVolumeOptions{KeepDays: uint32(in.small("keep"))}
			return step{
				command: v.either(sh("cairn volume delete", name, flag("--keep", opts.KeepDays)), sh("aws ec2 delete-volume", "--volume-id", x.ID)),
				done:    "Deleted the volume.", next: to("/volumes"), run: func() error { return v.volumes(v.administrator).DeleteVolume(v.ctx, x.ID, opts) },
			}
		}
		return a
	})
}

func undeleteVolume(v *visit) (*action, error) {
	id := v.part("volume")
	return &action{title: "Restore the volume", back: toVolumes, intro: ui.P("The volume leaves the recycle bin with all its data."), plan: fixed(step{
		command: v.either(sh("cairn volume restore", id), sh("aws ec2 restore-volume-from-recycle-bin", flag("--volume-id", id))),
		done:    "Restored the volume.", next: to(under("/volumes", id)), run: func() error { return v.volumes(v.administrator).RestoreVolume(v.ctx, id) },
	})}, nil
}

func restoreSnapshot(v *visit) (*action, error) {
	return v.copyOf("Restore the snapshot", "A new volume gets the snapshot’s data, at once. The original volume stays as it is.", v.part("snapshot")), nil
}

func deleteSnapshot(v *visit) (*action, error) {
	all, err := v.volumes(v.operator).ListSnapshots(v.ctx, "")
	i := slices.IndexFunc(all, func(s client.Snapshot) bool { return s.ID == v.part("snapshot") })
	if i < 0 {
		return nil, cmp.Or(err, notFound("The snapshot"))
	}
	s := all[i]
	return &action{
		title: "Delete the snapshot", back: toVolumes, name: cmp.Or(s.Name, s.ID),
		loss: "The volume’s state of " + s.Created.UTC().Format("2006-01-02 15:04 UTC") + " is lost. Volumes that were restored from it stay.",
		plan: fixed(step{
			command: v.either(sh("cairn volume delete", s.ID), sh("aws ec2 delete-snapshot", "--snapshot-id", s.ID)), done: "Deleted the snapshot.",
			run: func() error {
				return v.volumes(v.administrator).DeleteSnapshot(v.ctx, s.ID, client.DeleteSnapshotOptions{})
			},
		}),
	}, nil
}

func createSchedule(v *visit) (*action, error) {
	return &action{title: "Add a schedule", back: toVolumes, fields: []ui.Field{
		needed("name", "Name", ""), filled(needed("tag", "For volumes with the tag", "As key=value."), "backup=yes"),
		filled(needed("every", "Hours between snapshots", ""), "24"), filled(needed("keep", "Snapshots to keep of each volume", ""), "7"),
	}, plan: func(in *input) step {
		key, value, _ := strings.Cut(in.text("tag"), "=")
		s := client.Schedule{Name: in.required("name"), TagKey: strings.TrimSpace(key), TagValue: strings.TrimSpace(value), EveryHours: int(in.small("every")), Keep: int(in.small("keep"))}
		return step{
			command: sh("cairn volume schedule create", s.Name, flag("--tag", s.TagKey+"="+s.TagValue), "--every", fmt.Sprint(s.EveryHours, "h"), "--keep", s.Keep),
			done:    "Added the schedule.", run: func() error { return failure(v.Admin.CreateSchedule(v.ctx, s)) },
		}
	}}, nil
}

func deleteSchedule(v *visit) (*action, error) {
	name := v.query("name")
	return &action{title: "Delete the schedule", back: toVolumes, name: name, loss: "Its volumes get no more snapshots. Those that exist stay.", plan: fixed(step{
		command: sh("cairn volume schedule delete", name), done: "Deleted the schedule.", run: func() error { return v.Admin.DeleteSchedule(v.ctx, name) },
	})}, nil
}
