package health

import (
	"errors"
	"fmt"
	"slices"
	"time"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// hungWord is the health of a disk that completes no writes.
const hungWord = "hung"

func stallWords(s *pb.StallReport) string {
	if stallCause(s) == "" {
		return stallTime(s)
	}
	return stallTime(s) + ": " + stallCause(s)
}

func stallTime(s *pb.StallReport) string {
	return fmt.Sprintf("has completed no write for %s", (time.Duration(s.ForMs) * time.Millisecond).Round(time.Second))
}

func stallCause(s *pb.StallReport) string {
	if s.Mirror != "" {
		return "it waits for its mirror on " + s.Mirror
	}
	return s.Error
}

func okWrites(*view) string { return "no disk hangs, and new data can be written" }

func findWrites(v *view) []Condition { return append(findHungDisks(v), findRejectedWrites(v)...) }

func findHungDisks(v *view) (out []Condition) {
	add := func(name, affected, subject string, s *pb.StallReport) {
		if s == nil {
			return
		}
		next := "check the kernel log of that host, and whether the filesystem is frozen, read-only or denies writes; if the device does not recover, power the host off and replace the device"
		if s.Mirror != "" {
			next = "wait a few seconds, until the node goes on without that mirror; then check the disk that has it"
		}
		out = append(out, Condition{
			Name: name, Severity: Critical, Affected: []string{affected},
			Since: timeOf(v.Now.Add(-time.Duration(s.ForMs) * time.Millisecond)),
			What:  subject + " " + stallTime(s), detail: stallCause(s),
			Next: next,
		})
	}
	for _, n := range v.Nodes {
		add("metadata-disk-hung", n.Name, "the metadata disk of "+n.Name, v.stall(n.Id, metadataDisk))
	}
	for _, d := range v.Disks {
		add("disk-hung", v.Facts.diskName(d), v.Facts.diskName(d), v.stall(d.Node, d.Id))
	}
	return out
}

func findRejectedWrites(v *view) []Condition {
	if !v.outlook.rejectsData() {
		return nil
	}
	c := Condition{
		Name: "data-unwritable", Severity: Critical, Stops: true, Affected: []string{store.ClassStandard.String()},
		What: "new data cannot be written: too few disks accept writes",
		Next: "bring back the nodes and disks that are down or hung, or add new ones",
	}
	hidden := findHiddenFullDisks(v)
	switch {
	case len(hidden) > 0:
		c.Next = "see the condition disk-full of " + hidden[0].Affected[0]
	case v.outlook.TakesDataGivenRoom():
		c.Next = "delete data, or add disks beside the full ones"
	case v.outlook.OutlivedItsCodes():
		c.What = "new data cannot be written: too few nodes and disks are left for the erasure code"
		c.Next = "bring back the disks that are marked out, or add new nodes; to go on with those that are left, run `cairn plan`, then `cairn apply`"
	}
	c.Next = v.reopenFirst() + c.Next
	return append(hidden, c)
}

// Serving returns an error if some metadata or data of the standard class cannot be read or, with
// write, if writes are rejected. The error names nothing, as anonymous clients get it.
func (s *Status) Serving(write bool) error {
	groups := s.Metadata.Groups
	unreadable := func(p Policy) bool { return p.Class == store.ClassStandard.String() && p.GroupsUnreadable > 0 }
	switch {
	case len(groups) == 0, slices.ContainsFunc(groups, func(g Group) bool { return !g.Readable }):
		return errors.New("some metadata cannot be read; see `cairn status`")
	case slices.ContainsFunc(s.Data.Policies, unreadable):
		return errors.New("some data cannot be read; see `cairn status`")
	case s.outlook.f.cannotUnwrap(s.From):
		return errors.New("some data cannot be decrypted; see `cairn status`")
	case !write:
		return nil
	case slices.ContainsFunc(groups, func(g Group) bool { return g.rejectsWrites() }):
		return errors.New("some metadata is read-only; see `cairn status`")
	case s.outlook.rejectsData():
		return errors.New("new data cannot be written; see `cairn status`")
	}
	return nil
}

// rejectsWrites reports whether the group has no majority, or accepts only deletes.
func (g *Group) rejectsWrites() bool { return !g.Quorum || g.outOfRoom() }
