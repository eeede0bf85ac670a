package health

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestHeadlineOfAnOutage(t *testing.T) {
	for want, down := range map[string][]placement.NodeID{
		"Reads and writes work. The cluster survives the loss of 1 zone. If 1 zone and 1 more node fail, it becomes read-only.":                nil,
		"Node c2 is down. Reads and writes continue. The cluster still survives the loss of 1 node. If 1 zone fails, it may become read-only.": {6},
		"Zone c is down. Reads and writes continue. If one more node fails, the cluster becomes read-only.":                                    {5, 6},
		"Zone c and node b2 are down. Reads continue, but nothing can be written. If one more disk or node fails, data may become unreadable.": {4, 5, 6},
		"Zones b, c are down. Some data cannot be read, and nothing can be written.":                                                           {3, 4, 5, 6},
	} {
		f := sixNodes(t)
		takeDown(f, down...)
		s := Compute(f)
		assert.Equal(t, want, s.Headline)
		assert.Len(t, slices.DeleteFunc(s.Problems, func(p Problem) bool { return p.Later }), min(len(down), 1), want)
	}
}

func TestZoneIsNamedBeforeItIsDeclaredDown(t *testing.T) {
	for want, silent := range map[string][]placement.NodeID{
		"Node c2 does not respond. ":          {6},
		"Nodes b2, c2 do not respond. ":       {4, 6},
		"Zone c does not respond. ":           {5, 6},
		"Zone c and node b2 do not respond. ": {4, 5, 6},
	} {
		f := sixNodes(t)
		for _, id := range silent {
			f.Liveness[id] = NodeLive{State: root.Up, Since: f.Now.Add(-time.Hour)}
			f.Reports[id] = &Report{Err: errors.New("refused")}
		}
		s := Compute(f)
		assert.Contains(t, s.Headline, want)
		assert.Contains(t, s.Problems[0].Next, "has just stopped")
		assert.Nil(t, s.Problems[0].Since)
	}
}

func TestRepairThatAnOutageHoldsUpIsItsConsequence(t *testing.T) {
	f := sixNodes(t)
	takeDown(f, 5, 6)
	pg := groupFor(f, store.ClassStandard, store.MaxBlob)
	f.Disks[5].Admin = uint32(placement.DiskOut)
	pg.Prev = make([]placement.DiskID, len(pg.Holders))
	pg.Prev[0] = 6
	waits := store.Errorf(store.KindUnavailable, "fill slot", "call node 6: connection refused").Error()
	f.Reports[1].Fills = []*pb.FillReport{{Pg: uint32(pg.ID), Disk: 1, Waits: waits, SilentNode: 6}}
	f.Reports[1].Pace = &pb.PaceReport{Slots: 1}
	s := Compute(f)
	require.Len(t, s.Problems, 1)
	require.True(t, slices.ContainsFunc(s.Problems[0].Consequences, func(c Condition) bool { return c.Name == "repairing" }))
	require.Nil(t, s.Repairs.Pace.Remaining)

	f.Reports[1].Fills[0].SilentNode = 0
	f.Reports[1].Fills[0].Waits = store.Errorf(store.KindUnavailable, "fill slot", "2 blobs have too few readable shards").Error()
	require.Contains(t, Compute(f).Headline, "A repair is held up.")

	f.Reports[1].Fills[0].Waits = ""
	require.NotNil(t, Compute(f).Repairs.Pace.Remaining)
}

func TestZoneThatIsMarkedOutAndCannotBeRebuilt(t *testing.T) {
	f := sixNodes(t)
	takeDown(f, 5, 6)
	f.Disks[4].Admin = uint32(placement.DiskOut)
	f.Disks[5].Admin = uint32(placement.DiskOut)
	f.Reports[1].Pace = &pb.PaceReport{Slots: 1}
	s := Compute(f)
	require.NotZero(t, s.Repairs.SlotsLost)
	require.Nil(t, s.Repairs.Pace.Remaining)
	for _, c := range s.Conditions {
		require.NotContains(t, c.What, "even when the cluster is healthy")
	}
}

func TestSeparateCausesAreSeparateProblems(t *testing.T) {
	f := sixNodes(t)
	takeDown(f, 6)
	f.Reports[2].Stalls = []*pb.StallReport{{Disk: 2, ForMs: 10_000}}
	require.Contains(t, Compute(f).Headline, "Disk 2 of a2 has completed no write for 10s. Node c2 is down. ")
}

func TestHeadlineDoesNotVouchForUnknownVolumes(t *testing.T) {
	f := sixNodes(t)
	f.Volumes.Unknown = true
	require.NotContains(t, Compute(f).Headline, "continue")
}

// troubledCluster draws a cluster with up to three faults.
func troubledCluster(t *rapid.T) *Facts {
	layouts := []string{"a1", "a1 a2 a3", "a1 b1 c1", "a1 a2 b1 b2", "a1 a2 b1 b2 c1", "a1 a2 b1 b2 c1 c2"}
	f := wellCluster(t, strings.Fields(rapid.SampledFrom(layouts).Draw(t, "nodes"))...)
	for range rapid.IntRange(0, 3).Draw(t, "faults") {
		id := rapid.SampledFrom(f.Nodes).Draw(t, "node").Id
		report := f.Reports[placement.NodeID(id)]
		if report.Err != nil || f.Reports[1].Err != nil {
			continue
		}
		switch rapid.IntRange(0, 5).Draw(t, "fault") {
		case 0:
			takeDown(f, placement.NodeID(id))
		case 1:
			report.Stalls = []*pb.StallReport{{Disk: id, ForMs: 10_000}}
		case 2:
			report.Stalls = []*pb.StallReport{{Disk: metadataDisk, ForMs: 10_000}}
		case 3:
			f.Beats[placement.DiskID(id)].Health = uint32(data.Full)
		case 4:
			report.Replicas[1].Muted = true
		case 5:
			lack(f, groupFor(f, store.ClassStandard, store.MaxBlob), 0, placement.DiskID(id))
		}
	}
	return f
}

// Each promise of the headline holds for every loss that it covers, and no condition is left out of the problems.
func TestHeadlineHasEvidence(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := troubledCluster(t)
		s := Compute(f)
		require.NotRegexp(t, `RS\(|[Mm]eta \d|[Rr]oot|\b1 \w+s\b`, s.Headline)
		says := func(words string) bool { return strings.Contains(strings.ToLower(s.Headline), words) }
		if says("writes continue") || says("writes work") {
			require.True(t, s.outlook.Writable(), s.Headline)
		}
		if says("reads continue") || says("reads and writes continue") {
			require.True(t, s.outlook.Readable(), s.Headline)
		}
		for _, n := range f.Nodes {
			var zone []uint32
			for _, other := range f.Nodes {
				if other.Zone == n.Zone {
					zone = append(zone, other.Id)
				}
			}
			for noun, lost := range map[string][]uint32{"node": {n.Id}, "zone": zone} {
				o := without(t, f, lost...)
				if says("survives the loss of 1 " + noun) {
					require.True(t, o.Readable() && o.Writable(), "%s without %v", s.Headline, lost)
				}
				if noun == "node" && says("read-only") && !o.Writable() {
					require.Regexp(t, "If one (more )?node fails", s.Headline)
				}
				if says("after the loss of 1 "+noun) || says("if 1 "+noun) || says("if one "+noun) || says("if one more "+noun) {
					require.True(t, o.Readable(), "%s without %v", s.Headline, lost)
				}
			}
		}
		var shown []Condition
		for _, p := range s.Problems {
			shown = append(append(shown, p.Condition), p.Consequences...)
		}
		for _, c := range s.Conditions {
			same := func(other Condition) bool { return other.Name == c.Name && other.Next == c.Next }
			require.True(t, c.Severity == Info || c.is(outages...) || slices.ContainsFunc(shown, same), c.Name)
		}
	})
}

func TestForecastDoesNotTakeMissingEvidenceForDamage(t *testing.T) {
	for name, hide := range map[string]func(*Facts){
		"election":        func(f *Facts) { f.Reports[1].Replicas[1].Leads = false },
		"unread volumes":  func(f *Facts) { f.Volumes.Unknown = true },
		"takeover":        func(f *Facts) { f.Volumes.Unowned = []string{"vol-1"} },
		"uncompared disk": func(f *Facts) { f.Reports[2].Disks[0].Uncompared = true },
	} {
		f := sixNodes(t)
		hide(f)
		assert.NotContains(t, Compute(f).Headline, "but not of a zone", name)

		takeDown(f, 5, 6)
		assert.Contains(t, Compute(f).Headline, ". It is not known yet whether all data stays readable if one more disk or node fails.", name)

		lack(f, groupFor(f, store.ClassStandard, store.MaxBlob), 0, 3)
		assert.Contains(t, Compute(f).Headline, ". If one more disk or node fails, data may become unreadable.", name)
	}
}

// The headline and the console capitalize the first word of a message.
func TestNoMessageStartsWithAName(t *testing.T) {
	f := wellCluster(t, "a")
	f.Reports[1].Host = &pb.HostReport{OpenFiles: 100, BootError: "hidden", HugePages: "never"}
	f.Reports[1].CollectionHeld = "a disk is missing"
	f.Reports[1].Fills = []*pb.FillReport{{Waits: "no space"}}
	f.Volumes.Impaired = []string{"vol-1"}
	s := Compute(f)
	messages := s.Repairs.Blockers
	for _, c := range s.Conditions {
		messages = append(messages, c.What, c.Next)
	}
	for _, m := range messages {
		assert.NotRegexp(t, `^(a |vol-1)`, m)
	}
	assert.Equal(t, 1, strings.Count(conditionNamed(t, s, "no-zone-tolerance").What, "single copy"))
}
