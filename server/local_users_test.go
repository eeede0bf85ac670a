package server_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/internal/localuser/localusertest"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server"
)

const listedUser, otherUser = 4242, 4243

// startDev starts a dev cluster that admits listedUser.
func startDev(t *testing.T) *server.Server {
	cfg := newConfig(t)
	cfg.Dev = cfg.Engine.(*local.Cell)
	cfg.Settings.NFS = anyPort
	cfg.Settings.LocalUsers = []string{"4242"}
	s, err := server.Start(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	_, _, err = s.RootCredentials(t.Context())
	require.NoError(t, err)
	return s
}

func adminClient(t *testing.T, d *net.Dialer, cfg client.Config) *client.Client {
	cfg.HTTPClient = &http.Client{Transport: &http.Transport{DialContext: d.DialContext, DisableKeepAlives: true}}
	api, err := client.New(cfg)
	require.NoError(t, err)
	return api
}

// forward returns an address whose first connection goes on to target through a dialer.
func forward(t *testing.T, d *net.Dialer, target string) string {
	l, err := net.Listen("tcp", anyPort)
	require.NoError(t, err)
	out, err := d.Dial("tcp", target)
	require.NoError(t, err)
	t.Cleanup(func() { _ = errors.Join(l.Close(), out.Close()) })
	go func() {
		in, err := l.Accept()
		if err != nil {
			return
		}
		defer in.Close()
		go func() { _, _ = io.Copy(out, in) }()
		_, _ = io.Copy(in, out)
	}()
	return l.Addr().String()
}

func TestOnlyListedLocalUsersNeedNoCredentials(t *testing.T) {
	admitted := []*net.Dialer{{}, localusertest.Dialer(t, listedUser)}
	other := localusertest.Dialer(t, otherUser)
	ctx, at := t.Context(), startDev(t).Addresses()
	api := adminClient(t, admitted[0], client.Config{Address: at.Admin})
	_, err := api.CreateVolume(ctx, client.CreateVolumeRequest{Name: "db", SizeGiB: 1})
	require.NoError(t, err)
	_, err = api.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: "home"})
	require.NoError(t, err)
	_, err = api.UpdateNFSExport(ctx, "home", client.NFSExportUpdate{Enabled: new(true), Allow: []client.NFSRule{{Network: "127.0.0.1"}}})
	require.NoError(t, err)

	openVolume := func(d *net.Dialer) error {
		c, err := nbd.Connect(ctx, "tcp", forward(t, d, at.NBD), "db")
		if err != nil {
			return err
		}
		return errors.Join(c.Read(make([]byte, 512), 0), c.Close())
	}
	mount := func(d *net.Dialer) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		dials := 0
		c, err := nfsclient.Connect(ctx, nfsclient.Config{Host: time.Now().String(), Dial: func(ctx context.Context) (net.Conn, error) {
			dials++
			if dials > 1 { // the server has closed the connection
				cancel()
			}
			return d.DialContext(ctx, "tcp", at.NFS)
		}})
		if err != nil {
			return err
		}
		defer c.Abandon()
		_, err = c.Mount(ctx, "home")
		return err
	}
	for _, d := range admitted {
		require.NoError(t, openVolume(d))
		require.NoError(t, mount(d))
		_, err = adminClient(t, d, client.Config{Address: at.Admin}).ListVolumes(ctx)
		require.NoError(t, err)
	}

	require.ErrorContains(t, openVolume(other), "local_users")
	require.ErrorIs(t, mount(other), context.Canceled)
	web := &http.Client{Transport: &http.Transport{DialContext: other.DialContext, DisableKeepAlives: true}}
	for path, want := range map[string]int{"/v1/status": 403, "/v1/volumes": 403, "/metrics": 403, "/debug/pprof/": 403, "/healthz": 200} {
		resp, err := web.Get(at.Admin + path)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, want, resp.StatusCode, path)
	}

	key, err := api.CreateAccessKey(ctx, "root")
	require.NoError(t, err)
	signed := client.Config{Address: at.Admin, Credentials: client.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret}}
	_, err = adminClient(t, other, signed).ListVolumes(ctx)
	require.NoError(t, err, "any local user may use a key")
}

func TestDevChecksCredentialsThatItIsGiven(t *testing.T) {
	ctx, s := t.Context(), startDev(t)
	root, _, err := s.RootCredentials(ctx)
	require.NoError(t, err)
	with := func(token, id, secret string) *client.Client {
		return adminClient(t, &net.Dialer{}, client.Config{Address: s.Addresses().Admin, Token: token, Credentials: client.Credentials{AccessKeyID: id, SecretAccessKey: secret}})
	}
	_, err = with("", root.AccessKey, root.Secret).CreateAccount(ctx, "tenant")
	require.NoError(t, err)
	tenant, err := with("", "", "").CreateAccessKey(ctx, "tenant")
	require.NoError(t, err)
	for name, api := range map[string]*client.Client{
		"wrong token":  with("wrong", "", ""),
		"wrong secret": with("", root.AccessKey, strings.Repeat("x", 40)),
		"no rights":    with("", tenant.ID, tenant.Secret),
	} {
		_, err := api.CreateAccount(ctx, "another")
		refusal, ok := errors.AsType[*client.Error](err)
		require.True(t, ok, name)
		require.Equal(t, client.KindDenied, refusal.Kind, name)
	}
	require.Equal(t, http.StatusForbidden, statusOf(t, s.Addresses().Admin+"/v1/status?X-Amz-Signature=0"))
}

// An operator may have made the directories of a node and its disks, and left them open to everybody.
func TestOtherUsersReadNoFileOfANode(t *testing.T) {
	cfg := newConfig(t)
	s, err := server.Start(t.Context(), cfg)
	require.NoError(t, err)
	require.NoError(t, s.Close())
	node := local.FounderDir(cfg.Settings.Dir)
	given := map[string]bool{cfg.Settings.Dir: true, node: true, filepath.Join(node, "disk"): true}
	public := map[string]bool{"ca.pem": true, "meta.marks": true, "peers.json": true} // a certificate, and counters
	require.NoError(t, fs.WalkDir(os.DirFS(cfg.Settings.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || given[filepath.Join(cfg.Settings.Dir, name)] || public[entry.Name()] {
			return err
		}
		info, err := entry.Info()
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %v", name, info.Mode())
		}
		if entry.IsDir() {
			return fs.SkipDir
		}
		return nil
	}))
}
