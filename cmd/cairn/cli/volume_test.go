package cli_test

import (
	"log/slog"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/node"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestVolumeScripts(t *testing.T) { runVolumeScripts(t, "volume") }

// TestExportScripts has an S3 service in memory besides.
func TestExportScripts(t *testing.T) { runVolumeScripts(t, "exports", serveS3(t)...) }

// runVolumeScripts runs a folder of testdata against the admin API over volumes in
// memory.
func runVolumeScripts(t *testing.T, folder string, env ...string) {
	st := memstore.New(machine.New())
	users := iam.New(st, [32]byte{1})
	_, err := users.CreateAccount(t.Context(), iam.RootAccount)
	require.NoError(t, err)
	log := slog.New(slog.DiscardHandler)
	dir := t.TempDir()
	s, err := admin.Start(admin.Config{
		Addr: "127.0.0.1:0", Dir: dir, Nodes: func() []*node.Node { return nil }, IAM: users, Keys: controltest.Keys(st),
		BucketKeys: sse.New(st, [32]byte{1}), Gatherer: prometheus.NewRegistry(), Logger: log,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	host := controltest.NewHost(t, st)
	volumes := control.New(control.Config{Store: st, Keys: controltest.Keys(st), Host: host, Logger: log})
	require.NoError(t, s.Rebuild(admin.Services{Volumes: volumes, VolumeOps: volumeops.New(volumes, "us-east-1", func() []string { return nil }), NBD: "127.0.0.1:10809"}))
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", folder), RequireExplicitExec: true, RequireUniqueNames: true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"connect": func(ts *testscript.TestScript, _ bool, args []string) { // ADDRESS VOLUME: a client over NBD
				client, err := host.Exports().Attach(t.Context(), nbd.Peer{Remote: args[0]}, args[1])
				ts.Check(err)
				ts.Defer(client.Detach)
			},
		},
		Setup: func(e *testscript.Env) error {
			e.Setenv("NO_COLOR", "1")
			e.Setenv("CAIRN_ADMIN", dir)
			e.Vars = append(e.Vars, env...)
			return nil
		},
	})
}

// serveS3 starts an S3 service in memory that has the bucket "backups", and returns the
// environment with which clients use it.
func serveS3(t *testing.T) []string {
	st := memstore.New(objects.New())
	users := iam.New(st, [32]byte{1})
	_, err := users.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	key, err := users.CreateKey(t.Context(), "alice")
	require.NoError(t, err)
	gateway, err := s3api.New(s3api.Config{Store: st, IAM: users, Keys: sse.New(st, [32]byte{7})})
	require.NoError(t, err)
	server := httptest.NewServer(gateway)
	t.Cleanup(func() {
		server.Close()
		gateway.Close()
	})
	_, err = s3.New(s3.Options{
		BaseEndpoint: &server.URL, Region: "us-east-1", UsePathStyle: true,
		Credentials: credentials.NewStaticCredentialsProvider(key.ID, key.Secret, ""),
	}).CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("backups")})
	require.NoError(t, err)
	return []string{"AWS_ENDPOINT_URL=" + server.URL, "AWS_ACCESS_KEY_ID=" + key.ID, "AWS_SECRET_ACCESS_KEY=" + key.Secret, "AWS_EC2_METADATA_DISABLED=true"}
}
