package simulator

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement/rangeplan"
)

func TestMetadataSpreadsAsItGrows(t *testing.T) {
	var report strings.Builder
	require.NoError(t, RunMetadata(&report, Metadata{Nodes: 30, NodesPerGroup: 2, Objects: 2e10, Limits: rangeplan.Limits{Bytes: 4 << 30, Writes: 3000}}))
	figure := func(unit string) float64 {
		x, err := strconv.ParseFloat(regexp.MustCompile(`([\d.]+) ` + unit).FindStringSubmatch(report.String())[1], 64)
		require.NoError(t, err)
		return x
	}
	require.EqualValues(t, 60, figure("metadata groups"))
	require.LessOrEqual(t, figure("of the mean"), 1.21)
	require.Less(t, figure("% of the metadata"), 50.0)
}
