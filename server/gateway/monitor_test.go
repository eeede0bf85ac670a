package gateway

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/blockapi/control"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/internal/arena"
	object "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/sources"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// What S3, a volume and a filesystem do appears under AWS's names for their owner (D.7).
func TestMonitorReportsWhatServicesCount(t *testing.T) {
	ctx, log, began := t.Context(), slog.New(slog.DiscardHandler), time.Now()
	st := memstore.New(object.New(), block.New(), filefsm.New(), table.Machine{})
	users := iam.New(st, [32]byte{1})
	alice, err := users.CreateAccount(ctx, "alice")
	require.NoError(t, err)
	key, err := users.CreateKey(ctx, "alice")
	require.NoError(t, err)
	v, err := StartVolumes(VolumesConfig{
		Store: st, Journals: memstore.NewJournals(1, 1, 1), Peers: memstore.NewPeers().Start("a1"), IAM: users, Logger: log, Requests: log,
	})
	require.NoError(t, err)
	files := catalog.New(st, log)
	m, err := StartMonitor(MonitorConfig{Store: st, IAM: users, Volumes: v, Files: &Files{Catalog: files}, Logger: log, Requests: log})
	require.NoError(t, err)
	s, err := Start(Config{Addr: "127.0.0.1:0", Store: st, IAM: users, Keys: sse.New(st, [32]byte{1}), Region: "us-east-1", Monitor: m, Logger: log})
	require.NoError(t, err)

	c := s3.New(s3.Options{
		Region: "us-east-1", BaseEndpoint: new(s.URL()), UsePathStyle: true, Credentials: credentials.NewStaticCredentialsProvider(key.ID, key.Secret, ""),
	})
	bucket := new("photos")
	_, err = c.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: bucket})
	require.NoError(t, err)
	_, err = c.PutBucketMetricsConfiguration(ctx, &s3.PutBucketMetricsConfigurationInput{
		Bucket: bucket, Id: new("all"), MetricsConfiguration: &types.MetricsConfiguration{Id: new("all")},
	})
	require.NoError(t, err)
	_, err = c.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: new("cat"), Body: strings.NewReader("meow")})
	require.NoError(t, err)
	_, err = c.HeadObject(ctx, &s3.HeadObjectInput{Bucket: bucket, Key: new("dog")})
	require.Error(t, err)

	x := &control.CreateVolume{}
	x.Size = 1
	volume, err := v.Create(ctx, alice.CanonicalID, x)
	require.NoError(t, err)
	d, err := v.host.Open(ctx, volume.ID)
	require.NoError(t, err)
	require.NoError(t, d.Write(ctx, arena.Get(4096), 0, false))
	d.Close()

	fs, _, err := files.Create(ctx, "shared", alice.CanonicalID, &catalog.Settings{})
	require.NoError(t, err)
	var mounts traffic.Counter
	mounts.Add(fs.NS, fs.Name, traffic.Read, 100)
	mounts.Add(fs.NS, fs.Name, traffic.Metadata, 20)
	m.service.AddSource(sources.Mounts(files, &mounts))

	require.NoError(t, s.Close())
	require.NoError(t, v.Close())
	m.Close()

	sums := map[string]float64{}
	listed, _, err := m.service.Metrics.List(ctx, alice.CanonicalID, metric.Filter{Within: time.Hour}, nil)
	require.NoError(t, err)
	for _, of := range listed {
		points, err := m.service.Metrics.Read(ctx, alice.CanonicalID, metric.Query{Metric: of, From: began.Add(-time.Hour), To: began.Add(time.Hour), Period: time.Minute})
		require.NoError(t, err)
		for _, p := range points {
			sums[of.MetricName] += p.Sum
		}
	}
	emit := func(owner string, p metric.Point) {
		require.Equal(t, alice.CanonicalID, owner)
		sums[p.MetricName] = p.Sum
	}
	require.NoError(t, sources.Buckets(st).Measure(ctx, emit))
	entry, err := st.Lookup(ctx, store.NameFilesystem, fs.Name)
	require.NoError(t, err)
	_, err = sources.Filesystems(files).MeasureOne(ctx, entry, emit)
	require.NoError(t, err)
	require.Subset(t, sums, map[string]float64{
		"PutRequests": 1, "HeadRequests": 1, "4xxErrors": 1, "5xxErrors": 0, "BucketSizeBytes": 4, "NumberOfObjects": 1,
		"VolumeWriteOps": 1, "VolumeWriteBytes": 4096, "VolumeReadOps": 0, "DataReadIOBytes": 100, "TotalIOBytes": 120, "StorageBytes": 0,
	})
}
