package health

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func listenersResult(f *Facts) CheckResult {
	all := Doctor(f)
	return all[slices.IndexFunc(all, func(r CheckResult) bool { return r.Name == listenersCheck })]
}

func TestListenerConditions(t *testing.T) {
	for _, c := range []struct {
		name, address, tls string
		acknowledged       bool
		want               Severity // empty: no condition
	}{
		{"nbd", "[::]:10809", TLSNone, false, Warning},
		{"nbd", "0.0.0.0:10809", TLSNone, false, Warning},
		{"nbd", "10.0.0.1:10809", TLSNone, false, Warning},
		{"nbd", "[fe80::1%eth0]:10809", TLSNone, false, Warning},
		{"nbd", "10.0.0.1:10809", TLSNone, true, ""},
		{"nbd", "[::]:10809", TLSRequired, false, ""},
		{"nbd", "127.0.1.1:10809", TLSNone, false, ""},
		{"nbd", "[::1]:10809", TLSNone, false, ""},
		{"s3", "[::]:9000", TLSNone, false, Info},
		{"s3", "[::]:9000", TLSNone, true, ""},
		{"s3", "127.0.0.1:9000", TLSNone, false, ""},
	} {
		f := wellCluster(t, "a1", "b1", "c1")
		before := Compute(f)
		f.Reports[2].Listeners = []*pb.ListenerReport{{Name: c.name, Address: c.address, Tls: c.tls, Acknowledged: c.acknowledged}}
		result, status := listenersResult(f), Compute(f)
		require.True(t, result.OK, "the exit code of doctor must not change")
		require.Equal(t, Healthy, status.Verdict)
		require.Len(t, result.Listeners, 1)
		require.Equal(t, []string{"a1", "c1"}, result.Unlisted)
		if c.want == "" {
			require.Equal(t, before.Conditions, status.Conditions, "%+v", c)
			require.Equal(t, "the listeners of a1, c1 are unknown", result.What)
			continue
		}
		require.Len(t, result.Conditions, 1, "%+v", c)
		require.Equal(t, c.want, result.Conditions[0].Severity, "%+v", c)
		require.Equal(t, []string{"b1"}, result.Conditions[0].Affected)
		require.Contains(t, status.Conditions, result.Conditions[0])
	}
}
