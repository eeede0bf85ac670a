package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestOffsiteConditions(t *testing.T) {
	now := time.Now()
	for want, change := range map[string]func(*Facts){
		"":                               func(*Facts) {},
		"info no-offsite-backup":         func(f *Facts) { f.Reports[1].OffsiteTarget, f.Offsite = "", client.OffsiteStatus{} },
		"warning offsite-failed: unset":  func(f *Facts) { f.Reports[1].OffsiteTarget = "" },
		"warning offsite-late":           func(f *Facts) { f.Now = now.Add(3 * time.Hour) },
		"warning offsite-late: never":    func(f *Facts) { f.Now, f.Offsite.Newest = now.Add(48*time.Hour), nil },
		"warning offsite-late: silent":   func(f *Facts) { f.Now, f.Reports = now.Add(3*time.Hour), nil },
		"info no-offsite-backup: so far": func(f *Facts) { f.Offsite.Newest = nil },
		"warning offsite-failed":         func(f *Facts) { f.Offsite.Error = "full" },
		"warning offsite-damaged":        func(f *Facts) { f.Offsite.Verified = &client.OffsiteVerification{Faults: 1} },
		"warning offsite-damaged: gone":  func(f *Facts) { f.Offsite.Vanished = []string{"point"} },
		"warning offsite-failed: verify": func(f *Facts) { f.Offsite.VerifyError = "denied" },
		"warning offsite-kit-unsaved":    func(f *Facts) { f.Offsite.KitShown = false },
		"warning offsite-excluded":       func(f *Facts) { f.Offsite.Dropped = []string{"bucket b"} },
		"warning offsite-failed: targets": func(f *Facts) {
			f.Nodes = append(f.Nodes, &pb.NodeRow{Id: 2})
			f.Reports[2] = &Report{ReportReply: &pb.ReportReply{OffsiteTarget: "/other"}}
		},
		"warning restoring": func(f *Facts) { f.Cluster.Importing = true },
	} {
		f := &Facts{
			Now: now.Add(2 * time.Hour), Cluster: &pb.ClusterRow{FeatureLevel: uint32(version.V4)}, Nodes: []*pb.NodeRow{{Id: 1}},
			Reports: map[placement.NodeID]*Report{1: {ReportReply: &pb.ReportReply{OffsiteTarget: "/vault"}}},
			Offsite: client.OffsiteStatus{Target: "/vault", Interval: 3600, Since: now, Newest: &client.OffsitePoint{Taken: now}, KitShown: true},
		}
		change(f)
		got := ""
		for _, c := range findOffsite(&view{f, &Status{Offsite: f.offsite()}}) {
			got += fmt.Sprint(c.Severity, " ", c.Name)
		}
		condition, _, _ := strings.Cut(want, ":")
		require.Equal(t, condition, got, want)
	}
}
