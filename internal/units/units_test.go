package units

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "4096": 4096, "010": 10, "12 bytes": 12, "7B": 7, "1k": 1024, "500MiB": 500 << 20, "10GB": 10 << 30, "10gib": 10 << 30,
		"4Gi": 4 << 30, " 10 GiB\r\n": 10 << 30, "10\u00a0G": 10 << 30, "1.5T": 3 << 39, ".5m": 1 << 19, "0.1K": 102, "7E": 7 << 60,
	} {
		got, err := ParseSize(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "G", "-1G", "1.5", "1,5G", "1e3", "0x10", "10GG", "10 Gbit", "1G1M", "NaN", strings.Repeat("9", 1000)} {
		_, err := ParseSize(text)
		require.ErrorContains(t, err, "is not a size", text)
	}
	for _, text := range []string{"8E", "9223372036854775808"} {
		_, err := ParseSize(text)
		require.ErrorContains(t, err, "too large", text)
	}
}

func TestParseCount(t *testing.T) {
	for text, want := range map[string]int64{"0": 0, "500": 500, "2K": 2000, "1.5 m": 1_500_000, "2KiB": 2000} {
		got, err := ParseCount(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for _, text := range []string{"", "1.5", "-1", "many", "10000P"} {
		_, err := ParseCount(text)
		require.Error(t, err, text)
	}
}

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "14d": 14 * day, "10 min": 10 * time.Minute, "10M": 10 * time.Minute, "1h 30m": 90 * time.Minute, "1.5 Hours": 90 * time.Minute,
		"2 weeks": 14 * day, "1d12h": 36 * time.Hour, "250MS": 250 * time.Millisecond, "-5s": -5 * time.Second, "+1y": 365 * day,
	} {
		got, err := ParseDuration(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got, text)
	}
	for text, want := range map[string]string{
		"600": "needs a unit, as in 600s", "1h30": "needs a unit", "": "not a duration", "d": "not a duration", "3 months": "not a duration",
		"1 2h": "not a duration", "--1s": "not a duration", "10:00": "not a duration", "300y": "too large",
	} {
		_, err := ParseDuration(text)
		require.ErrorContains(t, err, want, text)
	}
}

func TestDurationsRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := time.Duration(rapid.Int64().Draw(t, "ns")).Truncate(rapid.SampledFrom([]time.Duration{1, time.Minute, time.Hour, day}).Draw(t, "unit"))
		for _, text := range []string{d.String(), FormatDuration(d)} {
			got, err := ParseDuration(text)
			require.NoError(t, err)
			require.Equal(t, d, got)
		}
	})
}
