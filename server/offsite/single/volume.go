package single

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/store"
)

func (r *restorer) volume(ctx context.Context) error {
	from := control.New(control.Config{Store: r.source, Keys: r.sourceKeys, Logger: r.Logger})
	if id, err := catalog.ParseSnapshotID(r.Name); err == nil && r.Path == "" { // its volume may be gone
		x, err := from.Snapshot(ctx, control.Operator, id)
		if err != nil {
			return r.notInPoint("snapshot", r.Name, err)
		}
		v := &control.Volume{ID: x.Volume()}
		v.Attributes = machine.Attributes{User: x.Owner, Spec: machine.Spec{Size: x.Size, Type: machine.TypeUnlimited}, Encryption: x.Encryption}
		return r.copyVolume(ctx, from, v, id.Number, x)
	}
	v, err := from.Resolve(ctx, control.Operator, r.Name)
	if err != nil {
		return r.notInPoint("volume", r.Name, err)
	}
	if v.State == machine.VolumeCreating {
		return store.Errorf(store.KindConflict, "restore", "volume %q was still being copied at point %s; choose a later point", r.Name, r.point.ID)
	}
	if v.State == machine.VolumeRecoverable { // the recycle bin cannot be read; this changes only the source's memory
		if err := machine.NewClient(r.source).Restore(ctx, v.ID.Family, &machine.Restore{Branch: v.Branch}); err != nil {
			return err
		}
	}
	if r.Path != "" {
		id, err := from.ResolveSnapshot(ctx, control.Operator, r.Name+"@"+r.Path)
		if err != nil {
			return r.notInPoint("snapshot", r.Path, err)
		}
		x, err := from.Snapshot(ctx, control.Operator, id)
		if err != nil {
			return err
		}
		v.Spec = specFor(v.Spec, x.Size)
		return r.copyVolume(ctx, from, v, id.Number, x)
	}
	snapshot := machine.SnapshotID(r.point.Volumes[v.ID.String()])
	for _, gap := range r.point.Gaps {
		if snapshot == 0 && strings.HasPrefix(gap, "volume "+v.ID.String()) {
			r.damaged("the journal", errors.New(gap))
		}
	}
	return r.copyVolume(ctx, from, v, snapshot, nil)
}

// copyVolume makes the copy. chosen is the snapshot that the request names, or nil.
func (r *restorer) copyVolume(ctx context.Context, from *control.Service, v *control.Volume, snapshot machine.SnapshotID, chosen *control.Snapshot) error {
	if chosen != nil && chosen.Internal() {
		return r.absent("snapshot", chosen.ID.String())
	}
	owner, err := r.owner(ctx, v.User)
	if err != nil {
		return err
	}
	originals := []permit.Resource{permit.Volume(r.Region, v)}
	live, err := r.Volumes.Volume(ctx, control.Operator, v.ID)
	if err == nil {
		v.Tags = live.Tags
		originals = append(originals, permit.Volume(r.Region, live))
	} else if !store.Is(err, store.KindNotFound) {
		return err
	}
	if chosen != nil {
		latest, err := r.Volumes.Snapshot(ctx, control.Operator, chosen.ID)
		if store.Is(err, store.KindNotFound) {
			latest = chosen
		} else if err != nil {
			return err
		}
		v.Tags = r.withTagsOf(latest, v.Tags)
		originals = []permit.Resource{permit.Snapshot(r.Region, chosen), permit.Snapshot(r.Region, latest)}
	}
	v.Tags = slices.DeleteFunc(v.Tags, func(t machine.Tag) bool { return owner.CanonicalID != v.User || !keepsTag(t.Key) })
	if len(v.Tags) > machine.MaxTags {
		v.Tags = v.Tags[:machine.MaxTags]
		r.result.Notes = append(r.result.Notes, "the copy has the volume's tags, but no room for all of the snapshot's")
	}
	zone := ""
	if r.Zone != "" {
		zone, err = r.VolumeOps.Zone(r.Zone)
		if err != nil {
			return err
		}
	}
	plan := &control.Plan{Attributes: machine.Attributes{User: owner.CanonicalID, Zone: zone, Spec: v.Spec, Tags: v.Tags}, Encrypted: v.Encryption.On()}
	if err := r.VolumeOps.AuthorizeRestore(r.caller, originals, plan); err != nil {
		return err
	}
	ctx, err = r.proceed()
	if err != nil {
		return err
	}
	r.meter.Begin("copying chunks", 0)
	x := control.Restore{From: from, To: r.Volumes, Volume: v, Snapshot: snapshot, Name: r.NewName, Owner: owner.CanonicalID, Zone: zone, Copied: r.copied, Damaged: r.damaged}
	if err := x.Run(ctx); err != nil {
		return err
	}
	if created, err := r.Volumes.Resolve(ctx, owner.CanonicalID, r.NewName); err == nil {
		r.caller.Touch(permit.Volume(r.Region, created).ARN, created.User)
	}
	return nil
}

// withTagsOf adds a snapshot's latest tags to those of its volume.
func (r *restorer) withTagsOf(x *control.Snapshot, tags []machine.Tag) []machine.Tag {
	for _, tag := range x.Tags {
		switch i := slices.IndexFunc(tags, func(t machine.Tag) bool { return t.Key == tag.Key }); {
		case tag.Key == catalog.NameTag:
		case i < 0:
			tags = append(tags, tag)
		case tags[i] != tag && keepsTag(tag.Key):
			r.result.Notes = append(r.result.Notes, fmt.Sprintf("tag %q has the volume's value %q, not the snapshot's %q", tag.Key, tags[i].Value, tag.Value))
		}
	}
	return tags
}

// specFor returns a volume's spec with the size of its snapshot, unless its type or its IOPS need more.
func specFor(spec machine.Spec, size uint32) machine.Spec {
	smaller := machine.Attributes{Spec: spec}
	smaller.Size = size
	if smaller.Check() != nil {
		return spec
	}
	return smaller.Spec
}
