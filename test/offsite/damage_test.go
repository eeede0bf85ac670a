package offsite

import (
	"errors"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/restore"
	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/node/offsite/verify"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/server"
	"github.com/cairn-storage/cairn/store"
)

// blobsAt returns the files of the blobs in a directory.
func blobsAt(t *testing.T, to target.Location) []string {
	return must(filepath.Glob(to.URL + "/*/blobs/*/*"))(t)
}

// blobOfSize returns the file of the one blob with about size bytes.
func blobOfSize(t *testing.T, to target.Location, size int64) string {
	found := slices.DeleteFunc(blobsAt(t, to), func(file string) bool {
		has := must(os.Stat(file))(t).Size()
		return has < size || has > size+10*kib
	})
	require.Len(t, found, 1)
	return found[0]
}

func flipBit(t *testing.T, file string) {
	b := must(os.ReadFile(file))(t)
	b[len(b)/2] ^= 1
	require.NoError(t, os.WriteFile(file, b, 0o600))
}

// pagesOf returns the files with the rows of a bucket in the newest point.
func pagesOf(c *cluster, bucket string) (files []string) {
	t, ctx := c.t, c.t.Context()
	p := must((&restore.Order{Kit: c.kit()}).Find(ctx))(t)
	ns := must(c.cell.Store().Lookup(ctx, store.NameBucket, bucket))(t).NS()
	for _, table := range p.Tables() {
		for _, page := range must(p.Index(ctx, table))(t).Rows {
			if row, _ := meta.ParseExportKey(page.First); row.NS == ns {
				files = append(files, p.Store.Where(p.PagePrefix()+page.Name))
			}
		}
	}
	return files
}

func TestDamageIsNamedAndTheRestRestored(t *testing.T) {
	t.Parallel()
	to := inDir(t)
	c := newCluster(t, oneNode, to).start()
	c.createBucket("data")
	c.createBucket("unlucky")
	c.put("unlucky", "a", content(0, 10))
	for i, key := range []string{"flipped", "missing", "sound"} {
		c.put("data", key, content(key, (200+100*i)*kib))
	}
	must(c.admin.CreateFilesystem(t.Context(), client.CreateFilesystemRequest{Name: "home"}))(t)
	home := c.mount("home")
	require.NoError(t, errors.Join(home.write(home.mkdir("ann"), "cut", content(0, 500*kib)), home.write(machine.Root, "sound", content(0, 600*kib))))
	p := c.point()
	flipBit(t, blobOfSize(t, to, 200*kib))
	flipBit(t, pagesOf(c, "unlucky")[0])
	require.NoError(t, os.Remove(blobOfSize(t, to, 300*kib)))
	require.NoError(t, os.Truncate(blobOfSize(t, to, 500*kib), 1000))

	const lostFile = `filesystem home: file "/ann/cut"`
	found := c.verifyAll(newest)
	require.EqualValues(t, 4, found.Faults)
	require.Subset(t, found.Affected, []string{`bucket data: key "flipped"`, `bucket data: key "missing"`, "bucket unlucky: its metadata", lostFile})
	c.await("the damage to show", func(s *client.OffsiteStatus) bool { return s.Verified.Faults == 4 })

	back := toRestore(t, oneNode, c.kit(), newest).start()
	require.Len(t, back.restored.Damaged, 4)
	require.Contains(t, strings.Join(back.restored.Damaged, "\n"), lostFile)
	require.Equal(t, c.objects("data", "sound"), back.objects("data", "sound"))
	require.Len(t, must(back.admin.CheckRestore(t.Context(), nil))(t).Dangling, 3)

	require.Len(t, must(c.restoreOne(p, "bucket", "data", "", "copy"))(t).Damaged, 2)
	require.Equal(t, c.objects("data", "sound"), c.objects("copy", ""))
	require.Len(t, must(c.restoreOne(p, "filesystem", "home", "", "copy"))(t).Damaged, 1)
	copied := c.files("copy")
	require.Len(t, copied, 2)
	maps.DeleteFunc(copied, func(name, _ string) bool { return strings.HasPrefix(name, "ann/cut.damaged-") })
	require.Equal(t, state{"sound": c.files("home")["sound"]}, copied)

	healed := c.point()
	c.await("the next run to mend it", func(s *client.OffsiteStatus) bool { return s.Verified.Point == healed.ID && s.Verified.Faults == 0 })
	c.await("the old point's page to stay in the status", func(s *client.OffsiteStatus) bool { return s.Missing == 1 })
	require.EqualValues(t, 1, c.verifyAll(at(p)).Faults, "the old point has its blobs again")

	// A run notices a loss by itself.
	for _, file := range append(blobsAt(t, to), pagesOf(c, "data")...) {
		c.point()
		require.NoError(t, os.Remove(file))
	}
	require.Zero(t, c.verifyAll(at(c.point())).Faults)
}

func TestDataThatTheClusterLostMakesAPartialPoint(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := newCluster(t, oneNode, inDir(t)).start()
	complete := c.point()
	c.createBucket("data")
	c.put("data", "lost", content(0, 200*kib))
	n := c.cell.Live()[0]
	require.NoError(t, n.Backups().EachRef(ctx, func(_ store.NS, _ string, id store.BlobID) {
		disk := n.Root().View().PG(placement.PGID(id.PG())).Holders[0]
		require.NoError(t, data.NewClient(n.Fabric()).Delete(ctx, n.ID(), disk, []store.BlobID{id}))
	}))
	for range 2 { // the second run must not forget it
		p := must(c.admin.RunOffsite(ctx, nil))(t)
		require.False(t, p.Complete)
		require.Contains(t, p.Gaps[0], `bucket data: key "lost"`)
	}
	c.await("the failure to show", func(s *client.OffsiteStatus) bool { return s.Newest.ID == complete.ID && s.Error != "" })
	require.Equal(t, complete.ID, c.verifyAll(newest).Point)
	c.put("data", "lost", nil)
	c.point()
}

func TestExpiryFreesOnlyWhatNoPointNeeds(t *testing.T) {
	t.Parallel()
	to := inDir(t)
	c := newCluster(t, oneNode, to)
	c.behind.Store(int64(10 * 24 * time.Hour))
	c.offsite.KeepHourly, c.offsite.KeepDaily, c.offsite.KeepWeekly, c.offsite.KeepMonthly = 0, 0, 0, 0
	c.start().createBucket("data")
	c.put("data", "kept", content(0, 200*kib))
	c.put("data", "deleted", content(0, 300*kib))
	c.point()
	c.put("data", "deleted", nil)
	c.point()
	require.Len(t, blobsAt(t, to), 2)
	c.stop()
	c.behind.Store(0)
	p := c.start().point()
	require.Len(t, must(c.admin.OffsitePoints(t.Context()))(t), 1)
	require.Zero(t, c.verifyAll(at(p)).Faults)
	require.Equal(t, []string{blobOfSize(t, to, 200*kib)}, blobsAt(t, to))
}

func TestOneBadObjectCostsLittle(t *testing.T) {
	t.Parallel()
	ctx, to := t.Context(), inDir(t)
	c := newCluster(t, oneNode, to).start()
	c.createBucket("data")
	c.put("data", "a", content(0, 200*kib))
	c.put("data", "z", content(0, 10))
	c.point()
	c.put("data", "m", content(0, 10))
	p := c.point()
	pages := pagesOf(c, "data")
	point := must((&restore.Order{Kit: c.kit()}).Find(ctx))(t)
	for _, table := range point.Tables() {
		for _, page := range must(point.Index(ctx, table))(t).Rows {
			file := point.Store.Where(point.PagePrefix() + page.Name)
			if row, _ := meta.ParseExportKey(page.First); page.Spare != "" || slices.Contains(pages, file) && string(row.Key) == "m" {
				flipBit(t, file)
			}
		}
		flipBit(t, point.Store.Where(point.PagePrefix()+table.Index.Name))
	}
	unreadable := blobOfSize(t, to, 200*kib)
	require.NoError(t, errors.Join(os.Remove(unreadable), os.Mkdir(unreadable, 0o700)))

	require.NotZero(t, must(c.restoreOne(p, "bucket", "data", "", "copy"))(t).Faults)
	require.Equal(t, c.objects("data", "z"), c.objects("copy", ""))
	c.await("the damage to show", func(s *client.OffsiteStatus) bool { return s.Verified.Faults > 0 })
	require.Contains(t, c.verifyAll(newest).Affected, `bucket data: key "a"`)

	back := toRestore(t, oneNode, c.kit(), newest)
	order := must(restore.LoadOrder(local.FounderDir(back.dir)))(t)
	order.SkipUnreadable = true
	require.NoError(t, order.Save(local.FounderDir(back.dir)))
	require.Len(t, back.start().restored.Damaged, 2)
	require.Equal(t, c.objects("data", "z"), back.objects("data", "z"))
}

func TestVanishedPointsAreReported(t *testing.T) {
	t.Parallel()
	to := inDir(t)
	c := newCluster(t, oneNode, to).start()
	require.NoError(t, os.RemoveAll(to.URL+"/points"))
	_, err := c.admin.VerifyOffsite(t.Context(), client.OffsiteVerifyRequest{}, nil)
	require.Error(t, err)
	c.await("a run that notices it", func(s *client.OffsiteStatus) bool { return len(s.Vanished) == 1 })
	c.point()
	c.await("the warning", func(s *client.OffsiteStatus) bool { return len(s.Vanished) == 1 })
	require.NoError(t, c.admin.ForgetOffsitePoints(t.Context()))
	c.point()
	c.await("its end", func(s *client.OffsiteStatus) bool { return len(s.Vanished) == 0 && s.Missing == 0 })
}

// A sample finds only a part of the damage, and there is more than a result can name.
func TestWidespreadDamageIsReplacedAtOnce(t *testing.T) {
	t.Parallel()
	to := inDir(t)
	c := newCluster(t, oneNode, to).start()
	c.createBucket("data")
	blobs := 300
	if long {
		blobs = verify.MaxNamed + 200
	}
	c.putMany("data", "", blobs, store.SmallBlob)
	c.point()
	damaged := blobsAt(t, to)[50:]
	for _, file := range damaged {
		flipBit(t, file)
	}
	sample := must(c.admin.VerifyOffsite(t.Context(), client.OffsiteVerifyRequest{}, nil))(t)
	require.Less(t, int(sample.Faults), len(damaged))
	p := c.point()
	require.Less(t, int(p.SentBytes), (len(damaged)+25)*store.SmallBlob, "sound blobs are not sent again")
	require.Zero(t, c.verifyAll(at(p)).Faults)
	require.Empty(t, must(filepath.Glob(to.URL+"/*/damaged/blobs/*/*"))(t))
}

func TestNoPointListsAMarkedBlob(t *testing.T) {
	t.Parallel()
	to := inDir(t)
	c := newCluster(t, oneNode, to).start()
	c.createBucket("data")
	c.put("data", "a", content(0, 200*kib))
	c.point()
	flipBit(t, blobsAt(t, to)[0])
	// As a verification that is interrupted before it tells the cluster.
	p := must((&restore.Order{Kit: c.kit()}).Find(t.Context()))(t)
	must(verify.Check(t.Context(), p, verify.Options{Depth: verify.All, Machines: server.StateMachines(), Meter: &record.Meter{}, Mark: true}))(t)
	require.Zero(t, c.verifyAll(at(c.point())).Faults)
}

func TestVerificationComparesRowsWithLists(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := newCluster(t, oneNode, inDir(t)).start()
	must(c.admin.CreateVolume(ctx, client.CreateVolumeRequest{Name: "db", SizeGiB: 1}))(t)
	require.NoError(t, c.attach("db").Write(content(0, 200*kib), 0, true))
	c.point()
	p := must((&restore.Order{Kit: c.kit()}).Find(ctx))(t)
	for _, g := range p.Groups[1:] {
		withoutList := p.NewWriter(ctx, "0", archive.Layout{})
		require.NoError(t, must(p.Chain(ctx, g.Tables))(t).Cursor(nil, nil).Each(ctx, withoutList.Add))
		g.Tables = must(withoutList.AppendTo(ctx, nil))(t)
	}
	require.NoError(t, p.Commit(ctx))
	found := c.verifyAll(newest)
	require.NotZero(t, found.Faults)
	require.Contains(t, found.Damaged[0], "does not list it")
	require.Contains(t, found.Affected[0], "volume db: MiB 0 to")
	require.Zero(t, c.verifyAll(at(c.point())).Faults)
}

func TestDamageWithoutAMarkMakesPointsPartial(t *testing.T) {
	v := newVault(t)
	c := newCluster(t, oneNode, v.Location).start()
	c.createBucket("data")
	c.put("data", "a", content(0, 200*kib))
	c.point()
	var replaced, full atomic.Bool
	full.Store(true)
	v.set(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		switch isMark := strings.Contains(r.URL.Path, "/damaged/"); {
		case isMark && r.Method == http.MethodPut && full.Load():
			respond(w, r, http.StatusBadRequest, "<Error><Code>QuotaExceeded</Code></Error>")
		case isBlob(r, http.MethodGet) && !replaced.Load():
			respond(w, r, http.StatusOK, "rot")
		default:
			replaced.CompareAndSwap(false, !isMark && isBlob(r, http.MethodPut))
			next.ServeHTTP(w, r)
		}
	})
	require.EqualValues(t, 1, c.verifyAll(newest).Faults)
	for range 2 {
		eventually(t, func() error {
			p, err := c.admin.RunOffsite(t.Context(), nil)
			require.True(t, err != nil || !p.Complete)
			return err
		})
	}
	full.Store(false)
	require.Zero(t, c.verifyAll(at(c.point())).Faults)
}
