package simulator

import (
	"bytes"
	"encoding/xml"
	"io"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPictureHasAllBytesAfterEveryEvent(t *testing.T) {
	cfg := Default()
	cfg.Nodes, cfg.Disks, cfg.Rack, cfg.Fill = 25, 2, 2, 0.5
	fills, err := Run(io.Discard, cfg)
	require.NoError(t, err)
	for _, f := range fills {
		var sum float64
		for _, share := range slices.Concat(f.Zones...) {
			sum += share
		}
		require.InDelta(t, 25, sum, 1e-6, "disks' worth of bytes: %s", f.Event)
	}

	var b bytes.Buffer
	require.NoError(t, WriteSVG(&b, fills))
	var svg struct {
		Charts []struct{} `xml:"g"`
	}
	require.NoError(t, xml.Unmarshal(b.Bytes(), &svg))
	require.Len(t, svg.Charts, 8)
}

func TestOutlineJoinsEqualBars(t *testing.T) {
	require.Equal(t, "M10 0V50.0H12V0.0H13V100.0H14V0z", string(outline(10, []float64{0.5, 0.5, 0, 1.2})))
}
