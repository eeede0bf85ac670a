package manage

import (
	"cmp"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/client"
)

// snapshotStates are the names of the states.
var snapshotStates = map[machine.SnapshotState]string{
	machine.SnapshotPending: "pending", machine.SnapshotCompleted: "completed", machine.SnapshotRecoverable: "recoverable",
	machine.SnapshotFailed: "error",
}

func snapshotOf(x *control.Snapshot, names map[catalog.VolumeID]string, accounts map[string]string) client.Snapshot {
	out := client.Snapshot{
		ID: x.ID.String(), Name: catalog.SnapshotName(&x.Snapshot), Volume: x.Volume().String(), VolumeName: names[x.Volume()], Account: cmp.Or(accounts[x.Owner], x.Owner),
		State: snapshotStates[x.State], SizeGiB: x.Size, DataBytes: x.FullSize(), Key: x.Encryption.KeyID, Description: x.Description,
		Created: x.Started.Std(), Tags: tagMap(x.Tags),
	}
	if x.State == machine.SnapshotPending && x.Copy != nil {
		out.Progress = x.Copy.Percent()
		if out.Problem = x.Copy.Failed; out.Problem != "" {
			out.State = "error"
		}
	}
	if x.State == machine.SnapshotRecoverable {
		until := x.Until.Std()
		out.Until = &until
	}
	return out
}

// newSnapshot shows a snapshot that the caller has made. It called the volume nameOrID.
func (h *Volumes) newSnapshot(c *caller.Caller, x *control.Snapshot, nameOrID string) (*client.Snapshot, error) {
	if !h.Ops.Shows(c, volumeops.DescribeSnapshots, x.Owner) {
		all := snapshotOf(x, nil, nil)
		return &client.Snapshot{ID: all.ID, Name: all.Name, Volume: all.Volume, State: all.State, Description: all.Description, Created: all.Created, Tags: all.Tags}, nil
	}
	names, err := h.namesWith(c, &control.Volume{ID: x.Volume()}, nameOrID)
	if err != nil {
		return nil, err
	}
	accounts, err := accountNames(c.Context(), h.IAM)
	return new(snapshotOf(x, names, accounts)), err
}

// Snapshots lists the snapshots of a volume, or without one all.
func (h *Volumes) Snapshots(c *caller.Caller, volume string) ([]client.Snapshot, error) {
	listing, err := h.Ops.Describe(c, volumeops.DescribeSnapshots)
	var only *control.Volume
	if err == nil && volume != "" {
		only, err = listing.Volume(volume)
	}
	if err != nil {
		return nil, err
	}
	names, err := h.Ops.Names(c)
	if err != nil {
		return nil, err
	}
	accounts, err := accountNames(c.Context(), h.IAM)
	if err != nil {
		return nil, err
	}
	out := []client.Snapshot{}
	for x, err := range listing.Snapshots(false, catalog.SnapshotID{}) {
		if err != nil {
			return nil, err
		}
		if x.State == machine.SnapshotRecoverable && !h.Ops.Shows(c, "ec2:ListSnapshotsInRecycleBin", x.Owner) {
			continue
		}
		if only == nil || x.Volume() == only.ID {
			out = append(out, snapshotOf(x, names, accounts))
		}
	}
	return out, nil
}

// snapshotTime is how long a call waits until its snapshot can be used.
const snapshotTime = 20 * time.Second

// TakeSnapshot takes a snapshot of a volume.
func (h *Volumes) TakeSnapshot(c *caller.Caller, volume string, q client.CreateSnapshotRequest) (*client.Snapshot, error) {
	x, err := h.Ops.TakeSnapshot(c, volume, q.Name, machine.SnapshotAttributes{Description: q.Description, Tags: tagList(q.Tags)}, snapshotTime)
	if err != nil {
		return nil, err
	}
	return h.newSnapshot(c, x, volume)
}

// StartSnapshot makes a snapshot of the root account's that chunks are put into.
func (h *Volumes) StartSnapshot(c *caller.Caller, q client.SnapshotUploadRequest) (*client.Snapshot, error) {
	root, err := findAccount(c, h.IAM, "")
	if err != nil {
		return nil, err
	}
	x, err := h.Ops.StartSnapshot(c, root.CanonicalID, "", control.Encrypt{On: q.Encrypted, Key: q.Key}, &machine.StartSnapshot{
		Token: q.Token, Size: q.SizeGiB,
		SnapshotAttributes: machine.SnapshotAttributes{Description: q.Description, Tags: tagList(q.Tags)},
	})
	if err != nil {
		return nil, err
	}
	return new(snapshotOf(x, nil, map[string]string{root.CanonicalID: root.Name})), nil
}
