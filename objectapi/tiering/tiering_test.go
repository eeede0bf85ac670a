package tiering

import (
	"encoding/hex"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

var (
	start = time.Date(2026, 1, 15, 10, 30, 0, 0, time.UTC)
	aws   = Pace{calendar.Real, StandardTime}
)

func request(tier string, days int32) *Request {
	r := &Request{Tier: tier}
	if days != 0 {
		r.Days = &days
	}
	return r
}

func TestFormat(t *testing.T) {
	s := State{Tier: Archive, Accessed: 1, Restore: Restore{Speed: Standard, Ready: 2, Expires: 3, Announced: true}}
	require.Equal(t, "01"+"03"+"0000000000000001"+"02"+"0000000000000002"+"0000000000000003"+"01", hex.EncodeToString(s.Encode()))
	back, err := Parse(s.Encode())
	require.NoError(t, err)
	require.Equal(t, s, back)

	_, err = Parse([]byte{2})
	require.True(t, store.Is(err, store.KindUnknownFormat))
	for _, b := range [][]byte{{1}, append(s.Encode(), 0), State{Tier: 9}.Encode()} {
		_, err = Parse(b)
		require.True(t, store.Is(err, store.KindCorrupt), "%x", b)
	}
}

// RS-4
func TestRestoreTimes(t *testing.T) {
	for _, c := range []struct {
		class, tier string
		pace        Pace
		takes       time.Duration
	}{
		{class.Glacier, "Expedited", aws, time.Minute},
		{class.Glacier, "", aws, 3 * time.Hour},
		{class.Glacier, "Bulk", aws, 5 * time.Hour},
		{class.DeepArchive, "Standard", aws, 12 * time.Hour},
		{class.DeepArchive, "Bulk", aws, 48 * time.Hour},
		{class.DeepArchive, "Bulk", Pace{calendar.Real, time.Minute}, 16 * time.Minute},
		{class.DeepArchive, "Bulk", Pace{calendar.Day(10 * time.Second), StandardTime}, 20 * time.Second},
	} {
		s, err := State{}.Request(c.class, request(c.tier, 1), start, c.pace)
		require.NoError(t, err)
		require.True(t, s.Closed(c.class, start.Add(c.takes-time.Millisecond)), "%+v", c)
		require.False(t, s.Closed(c.class, start.Add(c.takes)), "%+v", c)
	}
}

// RS-2, RS-3, RS-4, RS-8, IT-4
func TestRestoresThatAreRefused(t *testing.T) {
	ongoing, err := State{}.Request(class.Glacier, request("Standard", 1), start, aws)
	require.NoError(t, err)
	for i, c := range []struct {
		state State
		class string
		r     *Request
		code  s3err.Code
	}{
		{State{}, "", request("", 1), s3err.ObjectAlreadyInActiveTier},
		{State{}, class.GlacierIR, request("", 1), s3err.ObjectAlreadyInActiveTier},
		{State{Tier: ArchiveInstant}, class.IntelligentTiering, request("", 0), s3err.ObjectAlreadyInActiveTier},
		{State{Tier: Archive}, class.IntelligentTiering, request("", 1), s3err.InvalidArgument},
		{State{Tier: DeepArchive}, class.IntelligentTiering, request("Expedited", 0), s3err.InvalidArgument},
		{State{}, class.DeepArchive, request("Expedited", 1), s3err.InvalidArgument},
		{State{}, class.Glacier, request("", 0), s3err.MalformedXML},
		{State{}, class.Glacier, request("", -1), s3err.InvalidArgument},
		{State{}, class.Glacier, request("Fast", 1), s3err.MalformedXML},
		{State{}, class.Glacier, &Request{Type: "SELECT"}, s3err.NotImplemented},
		{ongoing, class.Glacier, request("Standard", 1), s3err.RestoreAlreadyInProgress},
		{ongoing, class.Glacier, request("Bulk", 1), s3err.RestoreAlreadyInProgress},
	} {
		_, err := c.state.Request(c.class, c.r, start, aws)
		require.ErrorIs(t, err, s3err.New(c.code), "case %d", i)
	}
}

// RS-3
func TestAFasterTierNeverDelaysARestore(t *testing.T) {
	bulk, err := State{}.Request(class.Glacier, request("Bulk", 1), start, aws)
	require.NoError(t, err)
	for after, ready := range map[time.Duration]time.Duration{time.Hour: 4 * time.Hour, 4 * time.Hour: 5 * time.Hour} {
		s, err := bulk.Request(class.Glacier, request("Standard", 1), start.Add(after), aws)
		require.NoError(t, err)
		require.Equal(t, start.Add(ready), s.Restore.Ready.Std())
	}
}

func config(inner string) []byte {
	return []byte("<" + Root + "><Id>a</Id><Status>Enabled</Status>" + inner + "</" + Root + ">")
}

func tiering(tier Tier, days int) string {
	return fmt.Sprintf("<Tiering><AccessTier>%s</AccessTier><Days>%d</Days></Tiering>", tier, days)
}

// IT-2
func TestConfigurationsThatAreRefused(t *testing.T) {
	for inner, code := range map[string]s3err.Code{
		"":                        s3err.MalformedXML,
		tiering(Infrequent, 100):  s3err.MalformedXML,
		tiering(Archive, 89):      s3err.InvalidArgument,
		tiering(Archive, 731):     s3err.InvalidArgument,
		tiering(DeepArchive, 179): s3err.InvalidArgument,

		tiering(Archive, 90) + tiering(Archive, 91):                                         s3err.MalformedXML,
		tiering(Archive, 200) + tiering(DeepArchive, 200):                                   s3err.InvalidArgument,
		tiering(Archive, 90) + "<Filter><Prefix>a</Prefix><Tag><Key>k</Key></Tag></Filter>": s3err.MalformedXML,
	} {
		_, err := Setting.Parse(config(inner))
		require.ErrorIs(t, err, s3err.New(code), inner)
	}
}

// IT-1, IT-2
func TestWhereAVersionBelongs(t *testing.T) {
	c, err := Setting.Parse(config("<Filter><And><Prefix>cold/</Prefix><Tag><Key>k</Key><Value>v</Value></Tag></And></Filter>" +
		tiering(Archive, 100) + tiering(DeepArchive, 180)))
	require.NoError(t, err)
	configs := []bucket.Entry[Config]{{Value: c}}
	rec := &machine.Record{Modified: store.TimeOf(start), Meta: machine.Meta{Tags: []machine.Pair{{Name: "k", Value: "v"}}}}
	wanted := func(s State, key string, days int) Tier {
		return s.Wanted(key, rec, configs, calendar.Real.After(start, days), calendar.Real)
	}
	for days, tier := range map[int]Tier{29: Frequent, 30: Infrequent, 89: Infrequent, 90: ArchiveInstant, 99: ArchiveInstant, 100: Archive, 179: Archive, 180: DeepArchive} {
		require.Equal(t, tier, wanted(State{}, "cold/a", days), "%d days", days)
	}
	require.Equal(t, ArchiveInstant, wanted(State{}, "warm/a", 999))
	require.Equal(t, Archive, wanted(State{Tier: Archive}, "warm/a", 999), "only a restore ends an archive")
	require.Equal(t, Archive, wanted(State{Tier: Archive, Restore: Restore{Speed: Bulk}}, "cold/a", 999))

	read, news := State{Tier: ArchiveInstant}.Read(rec, start.AddDate(0, 0, 95), calendar.Real)
	require.True(t, news)
	_, news = read.Read(rec, start.AddDate(0, 0, 95).Add(13*time.Hour), calendar.Real)
	require.False(t, news)
	require.Equal(t, Frequent, wanted(read, "cold/a", 124))
	require.Equal(t, Infrequent, wanted(read, "cold/a", 125))

	c.Status = "Disabled"
	require.Equal(t, ArchiveInstant, wanted(State{}, "cold/a", 999))
	c.Status, rec.Tags = "Enabled", nil
	require.Equal(t, ArchiveInstant, wanted(State{}, "cold/a", 999))
}
