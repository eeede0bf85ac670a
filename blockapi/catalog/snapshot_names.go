package catalog

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// NameTag is the tag that holds a snapshot's name, as in EC2.
const NameTag = "Name"

// SnapshotName returns the name of a snapshot, or "".
func SnapshotName(s *machine.Snapshot) string {
	for _, t := range s.Tags {
		if t.Key == NameTag {
			return t.Value
		}
	}
	return ""
}

// ResolveSnapshot returns the snapshot that an id, or a name among the snapshots of a volume,
// stands for. Only those of the volume's owner count, because a guest chooses the tags of a copy.
// Tags are not unique, so a name that several have is [store.KindConflict].
func (c *Catalog) ResolveSnapshot(ctx context.Context, volume VolumeID, nameOrID string) (SnapshotID, error) {
	if strings.HasPrefix(nameOrID, snapshotPrefix) || nameOrID == "" {
		return ParseSnapshotID(nameOrID)
	}
	row, err := c.families.Volume(ctx, volume.Family, volume.Branch)
	if err != nil {
		return SnapshotID{}, err
	}
	var found []SnapshotID
	for page := (&machine.Snapshots{More: true}); page.More; {
		page, err = c.families.Snapshots(ctx, volume.Family, volume.Branch, page.Next, machine.MaxPage)
		if err != nil {
			return SnapshotID{}, err
		}
		for i := range page.Snapshots {
			if s := &page.Snapshots[i]; SnapshotName(s) == nameOrID && s.Owner == row.Volume.User {
				found = append(found, SnapshotID{Family: volume.Family, Number: s.ID})
			}
		}
	}
	e := &store.Error{Op: "find snapshot", Resource: fmt.Sprintf("%.80q", nameOrID)}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		e.Kind = store.KindNotFound
		e.Reason = machine.ReasonSnapshot
		e.Hint = "see `cairn volume snapshots`"
	default:
		e.Kind, e.Err, e.Hint = store.KindConflict, fmt.Errorf("%d snapshots have this name", len(found)), "use an ID, such as "+found[0].String()
	}
	return SnapshotID{}, e
}
