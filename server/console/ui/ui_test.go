package ui

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFormats(t *testing.T) {
	for want, got := range map[string]string{
		"0 B": Bytes(0), "1,023 B": Bytes(1023), "1.5 KiB": Bytes(1536), "100 GiB": Bytes(int64(100) << 30), "16 EiB": Bytes(^uint64(0)),
		"1,234,567": Count(1234567), "-100": Count(-100), "1 key": Counted(1, "key"), "0 keys": Counted(0, "key"), "0.017/s": Rate(1.0 / 60),
		"0.25 ms": Seconds(0.00025), "1.5 s": Seconds(1.5), "10 min": Seconds(600.0), "3 days": Seconds(3 * 86400.0),
		"a⟨U+000A⟩⟨U+202E⟩é": Visible("a\n\u202eé"), "Two zones are down.": Sentence("two zones are down"), "a1 is down.": Sentence("a1 is down."),
	} {
		assert.Equal(t, want, got)
	}
}

func TestChart(t *testing.T) {
	from := time.Unix(0, 0)
	c := Chart{From: from, To: from.Add(4 * time.Minute), Step: time.Minute, Format: Rate, Series: []Series{{Name: "<S3>", Values: map[int64]float64{0: 15, 120: 7.5, 180: 27}}}}
	require.Equal(t, 30.0, c.top())
	require.Equal(t, "M75.0 60.0h0L225.0 120.0L375.0 90.0L525.0 12.0", c.path(c.Series[0], 30))
	c.Gaps = true
	require.Equal(t, "M75.0 60.0h0M375.0 90.0h0L525.0 12.0", c.path(c.Series[0], 30))

	var page strings.Builder
	require.NoError(t, c.Render(t.Context(), &page))
	require.Contains(t, page.String(), "&lt;S3&gt;: 7.5/s")

	c.Format, c.Series[0].Values[0] = Bytes[float64], 2.5*(1<<20)
	require.Equal(t, "3 MiB", Bytes(c.top()))
}
