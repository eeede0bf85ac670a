package backend

import (
	"crypto/rand"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store/memstore"
)

func newFilesystem(t *testing.T) mount.Config {
	mem := memstore.New(fsm.New())
	home, _, err := catalog.New(mem, slog.Default()).Create(t.Context(), "home", "alice", &catalog.Settings{})
	require.NoError(t, err)
	return mount.Config{Store: mem, FS: home.NS, Lease: 10 * time.Minute}
}

func newMount(t *testing.T, cfg mount.Config) *Mount {
	fs, err := mount.Open(t.Context(), cfg)
	require.NoError(t, err)
	m := &Mount{FS: fs, remover: machine.Remover{Process: 1}, release: func() {}}
	t.Cleanup(m.Close)
	return m
}

func begin(t *testing.T, m *Mount, path string) Upload {
	u := Upload{Mount: m, Path: path, ID: rand.Text()}
	require.NoError(t, u.Begin(t.Context()))
	return u
}

func upload(t *testing.T, m *Mount, path string) machine.Ino {
	require.NoError(t, begin(t, m, path).Complete(t.Context(), 0))
	n, err := m.Find(t.Context(), path)
	require.NoError(t, err)
	return n.Ino
}

func TestUploadKeepsUserAttributes(t *testing.T) {
	m := newMount(t, newFilesystem(t))
	_, err := m.SetXattr(t.Context(), &machine.SetXattr{Ino: upload(t, m, "a"), Name: "user.colour", Value: []byte("red")})
	require.NoError(t, err)
	value, err := m.Xattr(t.Context(), &m.user, upload(t, m, "a"), "user.colour")
	require.NoError(t, err)
	require.Equal(t, "red", string(value))
}

func TestUploadDropsTheOldHeaders(t *testing.T) {
	m := newMount(t, newFilesystem(t))
	for _, name := range []string{"user.content-encoding", "user.x-amz-meta-md5"} {
		_, err := m.SetXattr(t.Context(), &machine.SetXattr{Ino: upload(t, m, "a"), Name: name, Value: []byte("old")})
		require.NoError(t, err)
		all, err := m.Xattrs(t.Context(), &m.user, upload(t, m, "a"))
		require.NoError(t, err)
		require.Empty(t, all.List)
	}
}

func TestUploadNeverChangesTheGroup(t *testing.T) {
	m := newMount(t, newFilesystem(t))
	for _, ino := range []machine.Ino{machine.Root, upload(t, m, "a")} {
		_, err := m.SetAttr(t.Context(), &machine.SetAttr{Ino: ino, Set: machine.SetUID | machine.SetGID, UID: 65534, GID: 50})
		require.NoError(t, err)
	}
	m.user = machine.Caller{UID: 65534, GID: 65534}
	u := Upload{Mount: m, Path: "a", ID: rand.Text()}
	require.ErrorContains(t, u.Begin(t.Context()), "would lose its group 50")
}

func TestOnlyExpiredUploadsAreRemoved(t *testing.T) {
	m := newMount(t, newFilesystem(t))
	has := func(name string) bool {
		found, err := m.Has(t.Context(), "d/"+name)
		require.NoError(t, err)
		return found
	}
	upload(t, m, "d/.upload-notes")
	u := begin(t, m, "d/a")
	require.NoError(t, u.RemoveExpired(t.Context(), time.Now().Add(filebucket.TemporaryLife/2)))
	require.True(t, has(u.name()))
	require.NoError(t, u.RemoveExpired(t.Context(), time.Now().Add(2*filebucket.TemporaryLife)))
	require.False(t, has(u.name()))
	require.True(t, has(".upload-notes"))
	require.Error(t, u.Complete(t.Context(), 0))
}
