package ec2

import (
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	hour = store.Time(3600_000)
	day  = 24 * hour
)

// lockItem is a snapshot's lock on the wire.
type lockItem struct {
	OwnerID       string  `xml:"ownerId,omitempty"`
	SnapshotID    string  `xml:"snapshotId"`
	State         string  `xml:"lockState"`
	Duration      uint32  `xml:"lockDuration"`
	CoolOff       uint32  `xml:"coolOffPeriod,omitempty"`
	CoolOffEnd    *string `xml:"coolOffPeriodExpiresOn"`
	Created       *string `xml:"lockCreatedOn"`
	DurationStart *string `xml:"lockDurationStartTime"`
	Expires       *string `xml:"lockExpiresOn"`
}

func (h *Handler) lock(s *control.Snapshot) lockItem {
	l := &s.Lock
	x := lockItem{
		SnapshotID: s.ID.String(), State: l.State(store.TimeOf(h.now())), Duration: uint32((l.Expires - l.Created + day/2) / day),
		CoolOffEnd: stamp(l.CoolOff), Created: stamp(l.Created), DurationStart: stamp(l.Created), Expires: stamp(l.Expires),
	}
	if l.CoolOff > 0 {
		x.CoolOff = uint32((l.CoolOff - l.Created) / hour)
	}
	return x
}

type lockedSnapshot struct {
	head
	lockItem
}

func lockSnapshot(q *request) (result, error) {
	id := q.snapshotID("SnapshotId")
	x := &machine.LockSnapshot{Mode: machine.LockGovernance, CoolOff: q.num("CoolOffPeriod"), Days: q.num("LockDuration"), Expires: q.time("ExpirationDate")}
	if q.oneOf("LockMode", "governance", "compliance") == "compliance" {
		x.Mode = machine.LockCompliance
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	s, err := q.volumes.Lock(q.caller, id.String(), x)
	if err != nil {
		return nil, err
	}
	return &lockedSnapshot{lockItem: q.lock(s)}, nil
}

type unlockedSnapshot struct {
	head
	SnapshotID string `xml:"snapshotId"`
}

func unlockSnapshot(q *request) (result, error) {
	id := q.snapshotID("SnapshotId")
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &unlockedSnapshot{SnapshotID: id.String()}, q.volumes.Unlock(q.caller, id.String())
}

// lockFilters are the filters of DescribeLockedSnapshots.
var lockFilters = filters[*lockItem]{
	"lock-state": func(l *lockItem) []string { return []string{l.State} },
}

func describeLockedSnapshots(q *request) (result, error) {
	from, page := q.askedSnapshots(false, false)
	filter := lockFilters.read(q.params)
	if err := q.describe(); err != nil {
		return nil, err
	}
	item := func(s *control.Snapshot) lockItem {
		x := q.lock(s)
		x.OwnerID = iam.AccountID(s.Owner)
		return x
	}
	return fill(page, "snapshotSet", from, item,
		func(l *lockItem) bool { return l.State != "" && filter(l) },
		func(l *lockItem) string { return l.SnapshotID })
}
