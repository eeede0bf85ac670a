package ec2

import (
	"strconv"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// snapshotItem is a snapshot on the wire.
type snapshotItem struct {
	SnapshotID     string   `xml:"snapshotId"`
	VolumeID       string   `xml:"volumeId"`
	Status         string   `xml:"status"`
	StatusMessage  string   `xml:"statusMessage,omitempty"`
	StartTime      *string  `xml:"startTime"`
	CompletionTime *string  `xml:"completionTime"`
	Progress       string   `xml:"progress"`
	OwnerID        string   `xml:"ownerId"`
	VolumeSize     uint32   `xml:"volumeSize"`
	Description    string   `xml:"description"`
	Encrypted      bool     `xml:"encrypted"`
	Key            string   `xml:"kmsKeyId,omitempty"`
	DataKey        string   `xml:"dataEncryptionKeyId,omitempty"`
	SSEType        string   `xml:"sseType"`
	StorageTier    string   `xml:"storageTier"`
	RestoreExpiry  *string  `xml:"restoreExpiryTime"`
	FullSize       int64    `xml:"fullSnapshotSizeInBytes"`
	Tags           set[tag] `xml:"tagSet"`
}

func (q *request) snapshot(s *control.Snapshot) snapshotItem {
	status, progress := snapshotStatus(s)
	why := ""
	if s.Copy != nil {
		why = s.Copy.Failed
	}
	return snapshotItem{
		s.ID.String(), s.Volume().String(), status, why, stamp(s.Started), stamp(s.Completed), progress, iam.AccountID(s.Owner), s.Size,
		s.Description, s.Encryption.On(), q.keyOf(&s.Encryption), dataKey(s), sseType(&s.Encryption), tierOf(s), stamp(s.Tier.Until), s.FullSize(), tagSet(s.Tags),
	}
}

func snapshotStatus(s *control.Snapshot) (status, progress string) {
	switch {
	case s.State == machine.SnapshotPending && s.Copy != nil && s.Copy.Failed != "":
		return "error", percent(s.Copy)
	case s.State == machine.SnapshotPending:
		return "pending", percent(s.Copy)
	case s.State == machine.SnapshotRecoverable:
		return "recoverable", "100%"
	case s.State == machine.SnapshotFailed:
		return "error", "0%"
	}
	return "completed", "100%"
}

func percent(x *machine.Copy) string {
	if x == nil {
		return "0%"
	}
	return strconv.Itoa(x.Percent()) + "%"
}

func tierOf(s *control.Snapshot) string {
	if s.Tier.Standard() {
		return "standard"
	}
	return "archive"
}

type createdSnapshot struct {
	head
	snapshotItem
}

func createSnapshot(q *request) (result, error) {
	id := q.volumeID("VolumeId")
	a := machine.SnapshotAttributes{Description: q.str("Description"), Tags: q.tags("snapshot")}
	if err := q.ready(); err != nil {
		return nil, err
	}
	s, err := q.volumes.TakeSnapshot(q.caller, id.String(), "", a, 0)
	if err != nil {
		return nil, err
	}
	return &createdSnapshot{snapshotItem: q.snapshot(s)}, nil
}

type copiedSnapshot struct {
	head
	SnapshotID string   `xml:"snapshotId"`
	Tags       set[tag] `xml:"tagSet"`
}

func copySnapshot(q *request) (result, error) {
	id, from := q.snapshotID("SourceSnapshotId"), q.need("SourceRegion")
	a := machine.SnapshotAttributes{Description: q.str("Description"), Tags: q.tags("snapshot")}
	want := q.encrypt()
	q.str("PresignedUrl") // for another region, which would have to be asked
	q.num("CompletionDurationMinutes")
	if to := q.str("DestinationRegion"); from != q.region || to != "" && to != q.region {
		q.fail("InvalidParameterValue", "Snapshots can be copied only within the region %s.", q.region)
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	s, err := q.volumes.CopySnapshot(q.caller, id.String(), want, a)
	if err != nil {
		return nil, err
	}
	return &copiedSnapshot{SnapshotID: s.ID.String(), Tags: tagSet(s.Tags)}, nil
}

func deleteSnapshot(q *request) (result, error) {
	id := q.snapshotID("SnapshotId")
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &done{Return: true}, q.volumes.DeleteSnapshot(q.caller, id.String(), 0)
}
