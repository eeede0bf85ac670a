package expire

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/target"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const day = 24 * time.Hour

var start = time.Date(2027, 1, 1, 0, 30, 0, 0, time.UTC)

func idAt(after time.Duration, gaps ...string) archive.PointID {
	return archive.IDOf(&pb.OffsitePoint{TakenMs: start.Add(after).UnixMilli(), Gaps: gaps})
}

func TestRuleThinsOutOldPoints(t *testing.T) {
	var kept []archive.PointID
	for at := time.Duration(0); at < 70*day; at += time.Hour {
		kept, _ = Rule{Hourly: 2, Daily: 2, Weekly: 2, Monthly: 3}.Split(append(kept, idAt(at)))
	}
	require.Equal(t, []archive.PointID{
		"20270131-233000-000", "20270228-233000-000", "20270307-233000-000", "20270310-233000-000", "20270311-223000-000", "20270311-233000-000",
	}, kept)
}

func TestNewestCompletePointOutlastsPartialOnes(t *testing.T) {
	kept, _ := Rule{}.Split([]archive.PointID{idAt(0), idAt(day), idAt(400*day, "gap"), idAt(401*day, "gap")})
	require.Equal(t, []archive.PointID{idAt(day), idAt(401*day, "gap")}, kept)
}

// forgetful omits an object from its listings.
type forgetful struct {
	target.Store
	omitted string
}

func (s forgetful) List(ctx context.Context, prefix string, visit func(string, int64) error) error {
	return s.Store.List(ctx, prefix, func(name string, size int64) error {
		if name == s.omitted {
			return nil
		}
		return visit(name, size)
	})
}

func TestSweepSparesWhatAPointNeeds(t *testing.T) {
	ctx := t.Context()
	a, err := archive.New(target.Dir(t.TempDir()), "folder", record.Keys{})
	require.NoError(t, err)
	series := "0"
	// run stores a blob and its table, and returns their objects.
	run := func(at time.Duration, completes bool) (blob, page string) {
		id := store.MakeBlobID(1, uint32(store.TimeOf(start.Add(at)).CreatedSeconds()), 1, 1)
		w := a.NewWriter(ctx, series, archive.Layout{})
		require.NoError(t, errors.Join(a.Store.Put(ctx, a.BlobName(id), []byte{0}), w.Add(id[:], nil)))
		w.AddBlob(id, 1)
		tables, err := w.AppendTo(ctx, nil)
		require.NoError(t, err)
		if completes {
			p := &archive.Point{Archive: a, ID: idAt(at), OffsitePoint: &pb.OffsitePoint{Groups: []*pb.OffsiteGroup{{Tables: tables}}}}
			require.NoError(t, p.Commit(ctx))
			series = string(p.ID)
		}
		return a.Store.Where(a.BlobName(id)), a.Store.Where(a.PagePrefix() + tables[0].Index.Name)
	}
	expiredBlob, expiredPage := run(0, true)
	oldBlob, oldPage := run(3*day, true)
	newBlob, newPage := run(6*day, true)
	lateBlob, latePage := run(6*day-11*time.Hour, false) // of the next run, and referenced after the last cut

	a.Store = forgetful{a.Store, a.PointName(idAt(3 * day))}
	o, err := Points(ctx, a, Rule{Daily: 2}, []archive.PointID{idAt(day), idAt(3 * day), idAt(4 * day)})
	require.NoError(t, err)
	require.Equal(t, []archive.PointID{idAt(3 * day), idAt(6 * day)}, o.Kept)
	require.Equal(t, []archive.PointID{idAt(4 * day)}, o.Vanished)

	_, err = Sweep(ctx, a, append(o.Vanished, o.Kept...), &record.Meter{})
	require.ErrorContains(t, err, "no space is freed")
	require.FileExists(t, expiredBlob)

	require.NoError(t, os.Remove(newPage)) // it has a spare
	missing, err := Sweep(ctx, a, o.Kept, &record.Meter{})
	require.NoError(t, err)
	require.Equal(t, 1, missing)

	require.NoError(t, a.Store.Put(ctx, a.PointName(idAt(7*day)), []byte("junk")))
	o, err = Points(ctx, a, Rule{Daily: 2}, o.Kept)
	require.NoError(t, err)
	require.Empty(t, o.Expired, "a damaged manifest takes no point's place")
	require.NoFileExists(t, expiredBlob)
	require.NoFileExists(t, expiredPage)
	for _, file := range []string{oldBlob, oldPage, newBlob, lateBlob, latePage} {
		require.FileExists(t, file)
	}
}

func TestAPointInUseDoesNotExpire(t *testing.T) {
	points := []archive.PointID{idAt(0), idAt(day), idAt(2 * day)}
	_, expired := Rule{InUse: points[:1]}.Split(points)
	require.Equal(t, points[1:2], expired)
}
