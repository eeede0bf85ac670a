package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Survives returns the promise of the first line in numbers: the zones that may be lost, and the
// nodes in addition to those.
func (s *Status) Survives() (zones, nodes int) {
	if s.Verdict != Healthy && s.Verdict != Degraded || !s.Data.holds || len(s.Metadata.Groups) == 0 {
		return 0, 0
	}
	m := s.Data.margin.And(s.Metadata.reads)
	return m.Zones(), max(m.After[m.Zones()], 0)
}

// promise states the losses that both data and metadata survive.
func promise(s *Status) string {
	if len(s.Metadata.Groups) == 0 {
		return s.Data.Margin
	}
	data, reads := s.Data.margin, s.Metadata.reads
	if reads.Disks < 0 {
		return s.Metadata.Margin
	}
	both := data.And(reads)
	words := both.String()
	switch {
	case words != s.Data.blobs.And(reads).String():
		words += " (limited by volume journals)"
	case words != reads.String():
		words += " (limited by data)"
	case words == data.String():
	case reads.After[1] <= 0 || data.After[1] > reads.After[1]:
		words += " (limited by metadata)"
	}
	return strings.Join(slices.Concat([]string{words + writeClause(s, both)}, caveats(s, both)), "; ")
}

// writeClause says if writes stop before all the losses of a margin have happened.
func writeClause(s *Status, m placement.Margin) string {
	z := min(m.Zones(), 1)
	nodes, voters := m.After[z], s.Metadata.writes.After[z]
	takesData := func(nodes int) bool {
		if nodes < 0 {
			return s.outlook.TakesData()
		}
		return s.outlook.takesDataAfter(z == 1, nodes)
	}
	switch {
	case m.Disks <= 0:
		return ""
	case voters >= nodes && takesData(nodes) && s.outlook.needsEveryDisk():
		return "; the loss of a disk may leave it read-only"
	case voters >= nodes && takesData(nodes):
		return ""
	case voters < nodes-1 || s.Metadata.writes.Disks < 0 || !takesData(nodes-1):
		return "; fewer losses may leave it read-only"
	case s.Metadata.majority.After[z] < nodes:
		return "; the last of these losses leaves it read-only"
	}
	return "; the last of these losses may leave it read-only"
}

// caveats returns what else limits a margin.
func caveats(s *Status, m placement.Margin) []string {
	return slices.DeleteFunc([]string{majorityClause(s), classClause(s, m)}, func(clause string) bool { return clause == "" })
}

// majorityClause names the zone that a cluster of two zones cannot do without.
func majorityClause(s *Status) string {
	if len(s.Zones) != 2 {
		return ""
	}
	if zone := s.Metadata.MajorityZone; zone != "" {
		return fmt.Sprintf("zone %s holds the majority of the voters", zone)
	}
	return "neither zone holds the majority of the voters of every group"
}

// classClause names the other storage classes that hold data and survive less than a margin.
func classClause(s *Status, m placement.Margin) string {
	var weaker []string
	for _, p := range s.Data.Policies {
		if p.Groups > 0 && p.Class != store.ClassStandard.String() && m.And(p.margin).String() != m.String() && !slices.Contains(weaker, p.Class) {
			weaker = append(weaker, p.Class)
		}
	}
	switch len(weaker) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("data of the %s class survives less", weaker[0])
	}
	return fmt.Sprintf("data of the %s classes survives less", list(weaker))
}
