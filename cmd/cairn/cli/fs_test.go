package cli_test

import (
	"encoding/hex"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestFilesystemScripts(t *testing.T) { runFilesystemScripts(t, "fs") }

// TestBackupScripts has an S3 service in memory besides.
func TestBackupScripts(t *testing.T) { runFilesystemScripts(t, "backups", serveS3(t)...) }

// runFilesystemScripts runs a folder of testdata against the admin API over filesystems in memory,
// whose mounts come over the network.
func runFilesystemScripts(t *testing.T, folder string, env ...string) {
	st, key, dir := memstore.New(fsm.New()), [32]byte{1}, t.TempDir()
	users, keys := iam.New(st, key), kms.New(st, key)
	made, _, err := gateway.RootKeys(t.Context(), users, filepath.Join(dir, "credentials"))
	require.NoError(t, err)
	root := sigv4.AccessKey{ID: made.AccessKey, Secret: made.Secret}
	_, err = users.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	log := slog.New(slog.DiscardHandler)
	s, err := admin.Start(admin.Config{
		Addr: "127.0.0.1:0", Dir: dir, Nodes: func() []*node.Node { return nil }, IAM: users, Keys: keys, Gatherer: prometheus.NewRegistry(), Logger: log,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	files, err := gateway.StartFiles(gateway.FilesConfig{
		Addr: "127.0.0.1:0", Credentials: nodeCredentials(t), Key: key, Store: st, Peers: memstore.NewPeers().Start("a1"), IAM: users, Keys: keys, Region: "us-east-1", Logger: log, Requests: log,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, files.Close()) })
	require.NoError(t, s.Rebuild(admin.Services{Files: files}))
	var last *mounted
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", folder), RequireExplicitExec: true, RequireUniqueNames: true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"mount": func(ts *testscript.TestScript, _ bool, args []string) { // FILESYSTEM HOST
				last = mountAs(t, files, root, args[0], args[1])
			},
			"remove": func(ts *testscript.TestScript, _ bool, _ []string) { // the file of the last mount
				last.remove(t)
			},
			"refused": func(ts *testscript.TestScript, _ bool, _ []string) { // the last mount is
				_, err := last.rows.Attr(t.Context(), last.file)
				require.True(t, store.Is(err, store.KindNotFound) || store.Is(err, store.KindDenied), "%v", err)
			},
			"gone": func(ts *testscript.TestScript, _ bool, args []string) { // FILESYSTEM: it will be soon
				require.Eventually(t, func() bool {
					_, err := files.Find(t.Context(), args[0])
					return store.Is(err, store.KindNotFound)
				}, time.Minute, time.Millisecond)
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

func nodeCredentials(t *testing.T) *pki.Credentials {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	key, keyPEM, err := pki.NewKey()
	require.NoError(t, err)
	public, err := pki.PublicKey(key)
	require.NoError(t, err)
	cert, err := ca.SignNode(1, public, time.Now())
	require.NoError(t, err)
	creds, err := pki.NewCredentials(ca.CertPEM, cert, keyPEM, time.Now)
	require.NoError(t, err)
	return creds
}

// mounted is a session with a filesystem, and the file that it has made.
type mounted struct {
	rows *machine.Client
	who  machine.Caller
	dir  machine.Ino
	file machine.Ino
}

func (m *mounted) remove(t *testing.T) {
	_, err := m.rows.Remove(t.Context(), &machine.Remove{Caller: m.who, Dir: m.dir, Name: "b", Open: true})
	require.NoError(t, err)
}

// mountAs mounts a filesystem, and makes, opens and locks the file /a/b of 5 bytes.
func mountAs(t *testing.T, files *gateway.Files, key sigv4.AccessKey, name, host string) *mounted {
	ctx := t.Context()
	ca, err := hex.DecodeString(files.Fingerprint())
	require.NoError(t, err)
	st, err := remote.Open(ctx, remote.ClientConfig{Nodes: files.Addresses(ctx), CA: ca, Service: guard.Login{Region: files.Region(), Key: key}, Filesystem: name})
	require.NoError(t, err)
	t.Cleanup(st.Close)
	m := &mounted{rows: machine.NewClient(st, st.NS()), file: machine.Root}
	o, err := m.rows.OpenSession(ctx, &machine.OpenSession{Host: host, Lease: machine.MaxLease})
	require.NoError(t, err)
	who := machine.Caller{Session: o.Session}
	m.who = who
	for _, x := range []machine.Make{{Name: "a", Type: machine.TypeDir}, {Name: "b", Type: machine.TypeFile}} {
		x.Caller, x.Dir = who, m.file
		made, err := m.rows.Make(ctx, &x)
		require.NoError(t, err)
		m.dir, m.file = m.file, made.Ino
	}
	_, err = m.rows.Write(ctx, &machine.Write{Caller: who, Ino: m.file, Slices: []machine.Slice{{Data: []byte("12345")}}})
	require.NoError(t, err)
	_, err = m.rows.SetLock(ctx, &machine.SetLock{Ino: m.file, Lock: machine.Lock{Session: o.Session, Kind: machine.LockFlock, Write: true}})
	require.NoError(t, err)
	require.NoError(t, m.rows.Report(ctx, &machine.Report{Session: o.Session, Health: machine.Health{Version: "1.0", Cached: 1024, Unwritten: 3, Stalled: 2, Longest: 70}}))
	_, err = m.rows.Announce(ctx, &machine.Announce{Session: o.Session, Open: []machine.Ino{m.file}})
	require.NoError(t, err)
	return m
}
