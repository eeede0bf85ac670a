package control

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// ResolveSnapshot returns the snapshot that "ID", "VOLUME@ID" or "VOLUME@NAME" stands for.
func (s *Service) ResolveSnapshot(ctx context.Context, who, text string) (catalog.SnapshotID, error) {
	volume, name, ok := strings.Cut(text, "@")
	if !ok {
		return catalog.ParseSnapshotID(text)
	}
	v, err := s.Resolve(ctx, who, volume)
	if err != nil {
		return catalog.SnapshotID{}, err
	}
	id, err := s.catalog.ResolveSnapshot(ctx, v.ID, name)
	if err != nil {
		return id, err
	}
	x, err := s.Snapshot(ctx, who, id)
	if err == nil && x.Volume() != v.ID {
		err = noSnapshot(id)
	}
	return id, err
}

// TakeNamedSnapshot is [Service.TakeSnapshot] with a name that no other snapshot of the volume
// has. The name is also the command's token, so concurrent calls make one snapshot.
func (s *Service) TakeNamedSnapshot(ctx context.Context, who string, id catalog.VolumeID, name string, a machine.SnapshotAttributes) (*Snapshot, error) {
	const op = "name snapshot"
	if err := catalog.CheckName(name); err != nil {
		err.(*store.Error).Op = op
		return nil, err
	}
	if slices.ContainsFunc(a.Tags, func(t machine.Tag) bool { return t.Key == catalog.NameTag }) {
		return nil, &store.Error{Op: op, Kind: store.KindInvalid, Hint: "give either a name or the tag Name, which holds it"}
	}
	a.Tags = append(slices.Clip(a.Tags), machine.Tag{Key: catalog.NameTag, Value: name})
	// A token outlives the name if a snapshot is renamed. Then the next token is used.
	for attempt := 0; ; attempt++ {
		_, err := s.catalog.ResolveSnapshot(ctx, id, name)
		if err == nil || store.Is(err, store.KindConflict) {
			return nil, &store.Error{Op: op, Kind: store.KindExists, Resource: fmt.Sprintf("%q", name), Hint: "choose another name; snapshots in the recycle bin keep their names"}
		}
		if store.ReasonOf(err) != machine.ReasonSnapshot {
			return nil, err
		}
		x, err := s.TakeSnapshot(ctx, who, id, fmt.Sprintf("\x00%d %d %s", id.Branch, attempt, name), a)
		if store.ReasonOf(err) != machine.ReasonToken && (err != nil || catalog.SnapshotName(&x.Snapshot) == name) {
			return x, err
		}
	}
}
