package ec2

import (
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

type tieredSnapshot struct {
	head
	SnapshotID string  `xml:"snapshotId"`
	Start      *string `xml:"tieringStartTime"`
}

func modifySnapshotTier(q *request) (result, error) {
	id := q.snapshotID("SnapshotId")
	if t := q.str("StorageTier"); t != "" && t != "archive" {
		q.fail("InvalidParameterValue", "Value (%s) for parameter StorageTier is invalid.", t)
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	s, err := q.volumes.Archive(q.caller, id.String())
	if err != nil {
		return nil, err
	}
	return &tieredSnapshot{SnapshotID: id.String(), Start: stamp(s.Tier.Since)}, nil
}

type restoredTier struct {
	head
	SnapshotID string  `xml:"snapshotId"`
	Start      *string `xml:"restoreStartTime"`
	Days       uint32  `xml:"restoreDuration,omitempty"`
	Permanent  bool    `xml:"isPermanentRestore"`
}

func restoreSnapshotTier(q *request) (result, error) {
	id, days, permanent := q.snapshotID("SnapshotId"), q.num("TemporaryRestoreDays"), q.flag("PermanentRestore")
	if permanent == (days > 0) {
		q.fail("InvalidParameterCombination", "Specify either a permanent restore or a number of days")
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	s, err := q.volumes.Unarchive(q.caller, id.String(), days)
	if err != nil {
		return nil, err
	}
	return &restoredTier{SnapshotID: id.String(), Start: stamp(s.Tier.Since), Days: days, Permanent: permanent}, nil
}

// tierItem is where a snapshot is between the tiers, on the wire.
type tierItem struct {
	SnapshotID    string   `xml:"snapshotId"`
	VolumeID      string   `xml:"volumeId"`
	Status        string   `xml:"status"`
	OwnerID       string   `xml:"ownerId"`
	Tags          set[tag] `xml:"tagSet"`
	StorageTier   string   `xml:"storageTier"`
	LastStart     *string  `xml:"lastTieringStartTime"`
	LastOperation string   `xml:"lastTieringOperationStatus"`
	Progress      int      `xml:"lastTieringProgress"`
	Archived      *string  `xml:"archivalCompleteTime"`
	RestoreExpiry *string  `xml:"restoreExpiryTime"`
}

// tierStatuses are EC2's names of the steps.
var tierStatuses = [...]string{
	machine.TierNone:            "",
	machine.ArchivalInProgress:  "archival-in-progress",
	machine.ArchivalCompleted:   "archival-completed",
	machine.ArchivalFailed:      "archival-failed",
	machine.TemporaryInProgress: "temporary-restore-in-progress",
	machine.TemporaryCompleted:  "temporary-restore-completed",
	machine.TemporaryFailed:     "temporary-restore-failed",
	machine.PermanentInProgress: "permanent-restore-in-progress",
	machine.PermanentCompleted:  "permanent-restore-completed",
	machine.PermanentFailed:     "permanent-restore-failed",
}

func tierItemOf(s *control.Snapshot) tierItem {
	status, _ := snapshotStatus(s)
	progress := 0
	switch {
	case s.Copy != nil:
		progress = s.Copy.Percent()
	case s.Tier.Status != machine.TierNone:
		progress = 100
	}
	return tierItem{
		s.ID.String(), s.Volume().String(), status, iam.AccountID(s.Owner), tagSet(s.Tags), tierOf(s),
		stamp(s.Tier.Since), tierStatuses[s.Tier.Status], progress, stamp(s.Tier.Archived), stamp(s.Tier.Until),
	}
}

// tierFilters are the filters of DescribeSnapshotTierStatus.
var tierFilters = filters[*tierItem]{
	"snapshot-id":                   func(t *tierItem) []string { return []string{t.SnapshotID} },
	"volume-id":                     func(t *tierItem) []string { return []string{t.VolumeID} },
	"last-tiering-operation-status": func(t *tierItem) []string { return []string{t.LastOperation} },
}

func describeSnapshotTierStatus(q *request) (result, error) {
	from, page := q.askedSnapshots(false, false)
	keep := tierFilters.read(q.params)
	if err := q.describe(); err != nil {
		return nil, err
	}
	return fill(page, "snapshotTierStatusSet", from, tierItemOf, keep, func(t *tierItem) string { return t.SnapshotID })
}
