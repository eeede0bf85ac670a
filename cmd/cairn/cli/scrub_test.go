package cli

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/prototext"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// TestScrubTranscript shows what people see of the scrub. Its commands are
//
//	report NODE  what its disk reports; times are in hours from now
//	show         `cairn scrub`, what --follow makes of it, and the conditions
func TestScrubTranscript(t *testing.T) {
	f := newStory(t)
	datadriven.RunTest(t, filepath.Join("testdata", "scrub"), func(t *testing.T, d *datadriven.TestData) string {
		if d.Cmd == "report" {
			id := f.id(t, d.CmdArgs[0].Key)
			r := f.Reports[id].Disks[0]
			require.NoError(t, prototext.Unmarshal([]byte(d.Input), r))
			r.Disk = uint32(id)
			if r.Bad > 0 {
				pg, slot := f.slotOf(placement.DiskID(id))
				r.DamagedSlots = map[uint32]uint32{pg: slot}
			}
			setStoryTimes(r.Scrub)
			return ""
		}
		all, status, b := overWire[[]client.DiskScrub](t, f.Scrubs()), overWire[client.Status](t, health.Compute(f.Facts)), &textBuffer{}
		fmt.Fprintf(b, "%s\n%s\nexit code %d, %s\n", renderScrubs(all, f.Now), scrubProgress(all), exitCode(scrubOutcome(all)), status.Verdict)
		renderProblems(b, &status, false)
		return b.String()
	})
}

func setStoryTimes(r *pb.ScrubReport) {
	r.IntervalMs = (14 * 24 * time.Hour).Milliseconds()
	times := []*int64{&r.BeganMs, &r.CompletedMs, &r.ResumesMs, &r.Comparison.CompletedMs}
	for _, f := range r.Findings {
		times = append(times, &f.AtMs)
	}
	for _, t := range times {
		*t = storyTime.Add(time.Duration(*t) * time.Hour).UnixMilli()
	}
}
