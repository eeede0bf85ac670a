package ec2

import (
	"iter"
	"slices"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
)

// snapshotFilters are the filters of DescribeSnapshots.
var snapshotFilters = filters[*snapshotItem]{
	"description":  func(s *snapshotItem) []string { return []string{s.Description} },
	"encrypted":    func(s *snapshotItem) []string { return []string{yesNo(s.Encrypted)} },
	"owner-id":     func(s *snapshotItem) []string { return []string{s.OwnerID} },
	"progress":     func(s *snapshotItem) []string { return []string{s.Progress} },
	"snapshot-id":  func(s *snapshotItem) []string { return []string{s.SnapshotID} },
	"start-time":   func(s *snapshotItem) []string { return []string{*s.StartTime} },
	"status":       func(s *snapshotItem) []string { return []string{s.Status} },
	"storage-tier": func(s *snapshotItem) []string { return []string{s.StorageTier} },
	"tag-key":      func(s *snapshotItem) []string { return keys(s.Tags) },
	tagged:         func(s *snapshotItem) []string { return pairs(s.Tags) },
	"volume-id":    func(s *snapshotItem) []string { return []string{s.VolumeID} },
	"volume-size":  func(s *snapshotItem) []string { return []string{number(s.VolumeSize)} },
}

// askedSnapshots takes which snapshots a request is about: those of its ids, or all
// behind the page's token that the caller owns or, with shared, may use. They are in
// the recycle bin, or none is.
func (q *request) askedSnapshots(shared, binned bool) (iter.Seq2[*control.Snapshot, error], page) {
	wanted := func(s *control.Snapshot) bool { return binned == (s.State == machine.SnapshotRecoverable) }
	var ids []catalog.SnapshotID
	for _, s := range q.list("SnapshotId") {
		ids = append(ids, q.parseSnapshot(s))
	}
	p := q.page(len(ids) > 0)
	if len(ids) == 0 {
		after := q.parseSnapshot(p.token)
		return func(yield func(*control.Snapshot, error) bool) {
			volumeops.Select(q.listing.Snapshots(shared, after), wanted)(yield)
		}, p
	}
	return func(yield func(*control.Snapshot, error) bool) {
		for _, id := range ids {
			s, err := q.listing.Snapshot(id)
			if err == nil && !wanted(s) {
				err = apiError("InvalidSnapshot.NotFound", "The snapshot '"+id.String()+"' does not exist.")
			}
			if !yield(s, err) || err != nil {
				return
			}
		}
	}, p
}

func describeSnapshots(q *request) (result, error) {
	owners, users := q.list("Owner"), q.list("RestorableBy")
	from, page := q.askedSnapshots(!slices.Equal(owners, []string{"self"}), false)
	filter := snapshotFilters.read(q.params)
	if err := q.describe(); err != nil {
		return nil, err
	}
	for _, list := range [][]string{owners, users} {
		for i := range list {
			if list[i] == "self" {
				list[i] = iam.AccountID(q.who)
			}
		}
	}
	keep := func(s *control.Snapshot) bool {
		return (len(owners) == 0 || slices.Contains(owners, iam.AccountID(s.Owner))) && (len(users) == 0 || restorable(s, users))
	}
	return fill(page, "snapshotSet", volumeops.Select(from, keep), q.snapshot, filter, func(s *snapshotItem) string { return s.SnapshotID })
}

// restorable reports whether one of the users may make volumes of a snapshot: "all", or the
// number of an account.
func restorable(s *control.Snapshot, users []string) bool {
	named := func(id string) bool { return slices.Contains(users, iam.AccountID(id)) }
	return s.Public && slices.Contains(users, catalog.Everyone) || named(s.Owner) || slices.ContainsFunc(s.Users, named)
}
