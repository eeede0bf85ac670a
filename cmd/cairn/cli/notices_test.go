package cli

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/mapd"
	"github.com/cairn-storage/cairn/client"
)

func TestMapBlamesNBDTLSOnlyWithoutIt(t *testing.T) {
	for _, secure := range []bool{false, true} {
		var warning bytes.Buffer
		g := &global{}
		g.out = io.Discard
		g.err = &warning
		require.NoError(t, g.printMapping(&mapd.Mapping{Record: mapd.Record{Nodes: []string{"a1:10809"}, TLS: secure}}))
		require.Contains(t, warning.String(), "only the address a1:10809")
		require.Equal(t, !secure, strings.Contains(warning.String(), "without nbd_tls"))
	}
}

func TestDoctorNamesNodesThatReportNoListeners(t *testing.T) {
	advice := []client.Condition{{Severity: client.SeverityInfo, Message: "S3 uses plain HTTP"}}
	mixed := []client.CheckResult{{Name: "listeners", OK: true, Conditions: advice, UnlistedNodes: []string{"b1", "c1"}}}
	require.Regexp(t, "do not report their listeners.*: b1 c1", renderDoctor(mixed, nil, false))
	require.NotContains(t, renderDoctor([]client.CheckResult{{Name: "listeners", OK: true}}, nil, false), "not report")
}
