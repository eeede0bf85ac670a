package ec2

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
)

// fastItem is fast restores of a snapshot in a zone, on the wire.
type fastItem struct {
	SnapshotID string  `xml:"snapshotId"`
	Zone       string  `xml:"availabilityZone"`
	ZoneID     string  `xml:"availabilityZoneId"`
	State      string  `xml:"state"`
	OwnerID    string  `xml:"ownerId"`
	Enabled    *string `xml:"enabledTime"`
}

func (q *request) fast(f *control.Fast, state string) fastItem {
	return fastItem{f.Snapshot.String(), q.zoneName(f.Zone), f.Zone, state, iam.AccountID(q.who), stamp(f.Since)}
}

type changedFast struct {
	head
	Successful   set[fastItem] `xml:"successful"`
	Unsuccessful set[struct{}] `xml:"unsuccessful"`
}

// fastTargets takes snapshots and zones.
func (q *request) fastTargets() (ids []catalog.SnapshotID, zones []string) {
	for _, s := range q.list("SourceSnapshotId") {
		ids = append(ids, q.parseSnapshot(s))
	}
	for _, name := range q.list("AvailabilityZone") {
		zones = append(zones, q.findZone(name, ""))
	}
	for _, id := range q.list("AvailabilityZoneId") {
		zones = append(zones, q.findZone("", id))
	}
	if len(ids) == 0 || len(zones) == 0 {
		q.fail("MissingParameter", "The request must name snapshots and zones")
	}
	return ids, zones
}

func enableFastSnapshotRestores(q *request) (result, error) {
	return q.changeFast(q.volumes.EnableFast, "enabled")
}

func disableFastSnapshotRestores(q *request) (result, error) {
	return q.changeFast(q.volumes.DisableFast, "disabled")
}

func (q *request) changeFast(change func(*caller.Caller, []catalog.SnapshotID, []string) ([]*control.Fast, error), state string) (result, error) {
	ids, zones := q.fastTargets()
	if err := q.ready(); err != nil {
		return nil, err
	}
	changed, err := change(q.caller, ids, zones)
	x := &changedFast{}
	for _, f := range changed {
		x.Successful.add(q.fast(f, state))
	}
	return x, err
}

type describedFast struct {
	head
	Restores set[fastItem] `xml:"fastSnapshotRestoreSet"`
}

// fastFilters are the filters of DescribeFastSnapshotRestores.
var fastFilters = filters[*fastItem]{
	"availability-zone":    func(f *fastItem) []string { return []string{f.Zone} },
	"availability-zone-id": func(f *fastItem) []string { return []string{f.ZoneID} },
	"owner-id":             func(f *fastItem) []string { return []string{f.OwnerID} },
	"snapshot-id":          func(f *fastItem) []string { return []string{f.SnapshotID} },
	"state":                func(f *fastItem) []string { return []string{f.State} },
}

func describeFastSnapshotRestores(q *request) (result, error) {
	q.page(false) // there is one page
	keep := fastFilters.read(q.params)
	if err := q.describe(); err != nil {
		return nil, err
	}
	all, err := q.listing.Fast()
	x := &describedFast{}
	for _, f := range all {
		if item := q.fast(f, "enabled"); keep(&item) {
			x.Restores.add(item)
		}
	}
	return x, err
}
