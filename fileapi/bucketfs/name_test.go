package bucketfs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// TestEveryPartHasItsOwnName draws parts that are likely to meet.
func TestEveryPartHasItsOwnName(t *testing.T) {
	long := strings.Repeat("é", 200)
	rapid.Check(t, func(t *rapid.T) {
		some := rapid.SampledFrom([]string{"", ".", "..", "a", "a\n", "\x00", "a\x00", long, long + "x", "b~0123456789abcdef"})
		names := map[string]string{}
		for range 8 {
			part, dir := some.Draw(t, "part"), rapid.Bool().Draw(t, "directory")
			if rapid.Bool().Draw(t, "of another") {
				part = nameOf(part, dir, true)
			}
			what := part
			if dir {
				what += "/"
			}
			name := nameOf(part, dir, !dir)
			require.NotContains(t, []string{"", ".", ".."}, name)
			require.NotContains(t, name, "\x00")
			require.LessOrEqual(t, len(name), machine.MaxName)
			if was, ok := names[name]; ok {
				require.Equal(t, was, what)
			}
			names[name] = what
		}
	})
}

func TestTimes(t *testing.T) {
	for text, want := range map[string]int64{"1700000000": 17e17, "1.5": 15e8, "-1.000000007": -1_000_000_007, "3.1234567899": 3_123_456_789} {
		got, ok := parseTime(text)
		require.True(t, ok, text)
		require.Equal(t, want, got, text)
		again, ok := parseTime(formatTime(got))
		require.True(t, ok)
		require.Equal(t, want, again)
	}
	for _, text := range []string{"", "x", "1.x", "2026-01-01T00:00:00Z", "99999999999999999999"} {
		_, ok := parseTime(text)
		require.False(t, ok, text)
	}
}
