package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func TestCertificatesAreReportedBeforeTheyExpire(t *testing.T) {
	in := func(days int) int64 { return time.Now().AddDate(0, 0, days).Unix() }
	s := Compute(oneNode(&pb.ReportReply{CertificateExpiry: map[string]int64{"ca": in(13), "node": in(15), "s3": in(-1)}}))
	soon, past := conditionNamed(t, s, "certificate-expiring"), conditionNamed(t, s, "certificate-expired")
	require.Contains(t, soon.Next, "cairn ca rotate")
	require.Equal(t, Critical, past.Severity)
	require.Contains(t, past.Next, "s3_tls")
	for _, c := range s.Conditions {
		require.NotContains(t, c.What, "the node certificate")
	}
}

func TestACertificateThatIsNotYetValidIsReported(t *testing.T) {
	in := func(days int) int64 { return time.Now().AddDate(0, 0, days).Unix() }
	report := &pb.ReportReply{CertificateStart: map[string]int64{"ca": in(-1), "s3": in(1)}, CertificateExpiry: map[string]int64{"ca": in(99), "s3": in(99)}}
	early := conditionNamed(t, Compute(oneNode(report)), "certificate-not-yet-valid")
	require.Equal(t, Critical, early.Severity)
	require.Contains(t, early.What, "the s3 certificate")
}
