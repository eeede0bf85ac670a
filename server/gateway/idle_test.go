package gateway

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/blockapi/control"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	file "github.com/cairn-storage/cairn/fileapi/machine"
	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/s3client"
	object "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

const day = 24 * time.Hour

// countingStore counts the calls that the engine would send to other nodes.
type countingStore struct {
	*memstore.Store
	rows     [store.KindTable + 1]atomic.Int64
	written  atomic.Int64 // the bytes of commands
	listings atomic.Int64 // the entries of resources that listings have returned
}

func (s *countingStore) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	s.rows[ns.Kind()].Add(1)
	s.written.Add(int64(len(cmd)))
	return s.Store.Do(ctx, ns, key, cmd, placed...)
}

func (s *countingStore) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	s.rows[ns.Kind()].Add(1)
	return s.Store.Ask(ctx, ns, key, query)
}

func (s *countingStore) ListNames(ctx context.Context, kind store.NameKind, owner, after string, limit int) ([]store.Name, error) {
	page, err := s.Store.ListNames(ctx, kind, owner, after, limit)
	if len(page) > 1 && page[0].NS() != 0 {
		s.listings.Add(int64(len(page)))
	}
	return page, err
}

// services are those of one process, in virtual time.
type services struct {
	store   *countingStore
	owner   string
	role    string // for replication
	s3      s3client.Client
	volumes *Volumes
	files   *Files
	monitor *Monitor
}

func simulateServices(t *testing.T, f func(*testing.T, *services)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(store.Epoch2020.AddDate(5, 0, 0))) // a bubble begins in 2000
		log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
		st := &countingStore{Store: memstore.New(object.New(), block.New(), filefsm.New(), table.Machine{})}
		users := iam.New(st, [32]byte{1})
		keys := kms.New(st, [32]byte{1})
		peers := memstore.NewPeers().Start("a1")
		alice, err := users.CreateAccount(t.Context(), "alice")
		require.NoError(t, err)
		s := &services{store: st, owner: alice.CanonicalID}
		const trust = `{"Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":"s3.amazonaws.com"}}}`
		s.role = iamtest.World{T: t, Names: st, IAM: users}.Role("alice", trust, iamtest.Inline(iamtest.All))
		s.volumes, err = StartVolumes(VolumesConfig{Store: st, Keys: keys, Journals: memstore.NewJournals(1, 1, 1), Peers: peers, IAM: users, Logger: log, Requests: log})
		require.NoError(t, err)
		defer s.volumes.Close()
		s.files, err = StartFiles(FilesConfig{Store: st, Keys: keys, Peers: peers, IAM: users, Logger: log, Requests: log})
		require.NoError(t, err)
		defer s.files.Close()
		s.monitor, err = StartMonitor(MonitorConfig{Store: st, IAM: users, Volumes: s.volumes, Files: s.files, Logger: log, Requests: log})
		require.NoError(t, err)
		defer s.monitor.Close()
		g, err := s3api.New(s3api.Config{Store: st, IAM: users, Keys: sse.New(st, [32]byte{1}), Logger: log})
		require.NoError(t, err)
		defer g.Close()
		s.s3 = s3client.Client{Transport: g.Transport(&iam.Identity{CanonicalID: s.owner})}
		f(t, s)
	})
}

func (s *services) put(t *testing.T, bucket, key, setting, document string) {
	r := s3client.Request{Method: http.MethodPut, Bucket: bucket, Key: key, Document: []byte(document)}
	if setting != "" {
		r.Query = map[string][]string{setting: {""}}
	}
	_, err := s.s3.Do(t.Context(), r, nil)
	require.NoError(t, err)
}

// volume creates a volume and writes to it.
func (s *services) volume(t *testing.T, name string, tags ...block.Tag) *control.Volume {
	x := &control.CreateVolume{Name: name}
	x.Size = 1
	x.Tags = tags
	v, err := s.volumes.Create(t.Context(), s.owner, x)
	require.NoError(t, err)
	d, err := s.volumes.host.Open(t.Context(), v.ID)
	require.NoError(t, err)
	defer d.Close()
	page := arena.Get(4096)
	require.NoError(t, d.Write(t.Context(), page, 0, false))
	return v
}

// addEmpty creates n volumes, n filesystems and n buckets.
func (s *services) addEmpty(t *testing.T, n int) {
	for i := range n {
		x := &control.CreateVolume{Name: fmt.Sprint("empty-", i)}
		x.Size = 1
		_, err := s.volumes.Create(t.Context(), s.owner, x)
		require.NoError(t, err)
		_, _, err = s.files.Create(t.Context(), x.Name, s.owner, &catalog.Settings{})
		require.NoError(t, err)
		s.put(t, x.Name, "", "", "")
	}
}

func processCPU(t *testing.T) time.Duration {
	var usage syscall.Rusage
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestIdleResourcesCostNothingForADay(t *testing.T) {
	simulateServices(t, func(t *testing.T, s *services) {
		const used = 20 // the others stay empty
		each := used
		if os.Getenv("TEST_CAIRN_ALL") != "" {
			each = 10_000
		}
		s.addEmpty(t, each-used)
		var fs *catalog.Filesystem
		for i := range used {
			name := fmt.Sprint("idle-", i)
			s.volume(t, name)
			var err error
			fs, _, err = s.files.Create(t.Context(), name, s.owner, &catalog.Settings{})
			require.NoError(t, err)
			_, err = s.files.Rows(fs).TakeSnapshot(t.Context(), &file.TakeSnapshot{Name: "kept"})
			require.NoError(t, err)
			s.put(t, name, "", "", "")
			s.put(t, name, "", "versioning", `<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>`)
			if i > 0 {
				s.put(t, name, "", "replication", `<ReplicationConfiguration><Role>`+s.role+`</Role><Rule><Status>Enabled</Status><Prefix></Prefix>
					<Destination><Bucket>arn:aws:s3:::idle-0</Bucket></Destination></Rule></ReplicationConfiguration>`)
			}
			s.put(t, name, name, "", "data")
		}
		time.Sleep(time.Hour + 10*time.Minute)
		s.store.listings.Store(0)
		s.store.written.Store(0)
		for kind := range s.store.rows {
			s.store.rows[kind].Store(0)
		}
		began := time.Now()

		cpu := processCPU(t)
		time.Sleep(day)
		t.Logf("a day with %d of each resource: %v of CPU, %d calls for buckets and %d for metrics",
			each, processCPU(t)-cpu, s.store.rows[store.KindObject].Load(), s.store.rows[store.KindTable].Load())
		require.Zero(t, s.store.rows[store.KindFile].Load())
		require.Zero(t, s.store.rows[store.KindBlock].Load())
		require.LessOrEqual(t, s.store.rows[store.KindObject].Load(), int64(3*each), "the daily size in CloudWatch reads three columns")
		require.LessOrEqual(t, s.store.listings.Load(), int64(25*each), "the same, and the hourly search for orphaned journals")

		require.LessOrEqual(t, s.store.written.Load(), int64(each*8<<10), "one point a day of each size")
		require.Len(t, s.sizes(t, fs, began, time.Minute), 24*4, "CloudWatch still has a point every 15 minutes")
	})
}

// sizes returns the points of a filesystem's size in CloudWatch since a time.
func (s *services) sizes(t *testing.T, fs *catalog.Filesystem, from time.Time, period time.Duration) []metric.Datapoint {
	size := metric.Metric{Namespace: "AWS/EFS", MetricName: "StorageBytes", Dimensions: []metric.Dimension{
		{Name: "FileSystemId", Value: fs.ID()}, {Name: "StorageClass", Value: "Total"},
	}}
	points, err := s.monitor.Metrics().Read(t.Context(), s.owner, metric.Query{Metric: size, From: from, To: time.Now(), Period: period})
	require.NoError(t, err)
	return points
}

func TestAFilesystemHasOneSizeInEachSpanOfItsLife(t *testing.T) {
	simulateServices(t, func(t *testing.T, s *services) {
		began := time.Now()
		fs, _, err := s.files.Create(t.Context(), "home", s.owner, &catalog.Settings{})
		require.NoError(t, err)
		for i := range 5 {
			_, err = s.files.Rows(fs).TakeSnapshot(t.Context(), &file.TakeSnapshot{Name: fmt.Sprint("s", i)})
			require.NoError(t, err)
			time.Sleep(6*time.Hour - time.Minute)
		}
		listed, _, err := s.monitor.Metrics().List(t.Context(), s.owner, metric.Filter{MetricName: "StorageBytes", Within: 3 * time.Hour}, nil)
		require.NoError(t, err)
		require.Len(t, listed, 4)
		require.NoError(t, s.files.Delete(t.Context(), fs, true))

		time.Sleep(3*time.Hour + 5*time.Minute)
		require.Len(t, s.sizes(t, fs, began, time.Minute), 30*4)
		hours := s.sizes(t, fs, began, time.Hour)
		require.Len(t, hours, 30)
		for _, hour := range hours {
			require.EqualValues(t, 4, hour.Count, hour.Time)
		}
	})
}

// No command marks the end of a retention, and a new schedule changes no volume.
func TestIdleVolumesKeepTheirDueTimes(t *testing.T) {
	simulateServices(t, func(t *testing.T, s *services) {
		ctx := t.Context()
		tag := block.Tag{Key: "backup", Value: "yes"}
		scheduled := s.volume(t, "scheduled", tag)
		require.NoError(t, s.volumes.Delete(ctx, s.owner, s.volume(t, "binned").ID, 1, true))
		count := func(kind store.NameKind) int {
			n, err := s.store.CountNames(ctx, kind, s.owner)
			require.NoError(t, err)
			return n
		}
		time.Sleep(day - time.Hour)
		require.Equal(t, 2, count(store.NameExport))
		require.NoError(t, s.volumes.AddSchedule(ctx, &control.Schedule{Name: "hourly", Tag: tag, Every: time.Hour, Keep: 9}))

		time.Sleep(2*time.Hour + 30*time.Minute)
		require.Equal(t, 1, count(store.NameExport))
		require.Equal(t, 1, count(store.NameVolume))
		page, err := block.NewClient(s.store).Snapshots(ctx, scheduled.ID.Family, 0, 0, 9)
		require.NoError(t, err)
		require.Len(t, page.Snapshots, 3)
	})
}
