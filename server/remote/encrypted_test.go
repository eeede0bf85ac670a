package remote

import (
	"bytes"
	"log/slog"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// Whoever is let in gets the filesystem's data key, as long as the key that wraps it is enabled.
// A mount that was there before is refused when its token has run out, and goes on when the key is
// enabled.
func TestEncryptedFilesystem(t *testing.T) {
	ctx, log := t.Context(), slog.New(slog.DiscardHandler)
	st := memstore.New(fsm.New())
	c := newCluster(t, st)
	id, key := c.user("alice")
	k, err := c.keys.Create(ctx, kms.Spec{Owner: id, Alias: "files"})
	require.NoError(t, err)
	e, err := catalog.NewEncryption(ctx, c.keys, id, "home", "files")
	require.NoError(t, err)
	_, _, err = catalog.New(st, log).Create(ctx, "home", id, &catalog.Settings{Encryption: e})
	require.NoError(t, err)
	_, _, err = catalog.New(st, log).Create(ctx, "plain", id, &catalog.Settings{})
	require.NoError(t, err)

	var ahead atomic.Int64
	cfg := c.config(st)
	cfg.Clock = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	node := c.start(cfg).Addr()
	require.Nil(t, c.open(key, "plain", node).DataKey())
	cl := c.open(key, "home", node)
	fs, err := mount.Open(ctx, mount.Config{Store: cl, FS: cl.NS(), Key: cl.DataKey(), Logger: log})
	require.NoError(t, err)
	_, f, err := fs.Create(ctx, &machine.Make{Dir: machine.Root, Name: "f", Type: machine.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
	require.NoError(t, err)
	data := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
	_, err = f.Write(ctx, data, 0)
	require.NoError(t, err)
	require.NoError(t, f.Sync(ctx))

	forbidding := &iam.ResourcePolicy{Text: `{"Statement":{"Effect":"Allow","Principal":"*","Action":"kms:*","Resource":"*",
		"Condition":{"StringNotLike":{"kms:ViaService":"elasticfilesystem.*"}}}}`}
	_, err = c.keys.PutPolicy(ctx, k.ID, forbidding)
	require.NoError(t, err)
	_, err = c.client(key, "home", node)
	require.Equal(t, kms.ReasonAccess, store.ReasonOf(err), "KM-8: a mount takes kms:Decrypt")
	admin, err := c.users.CreateKey(ctx, iam.RootAccount)
	require.NoError(t, err)
	root := sigv4.AccessKey{ID: admin.ID, Secret: admin.Secret}
	require.Equal(t, cl.DataKey(), c.open(root, "home", node).DataKey(), "the cluster's root makes backups")
	_, err = c.keys.PutPolicy(ctx, k.ID, nil)
	require.NoError(t, err)

	_, err = c.keys.Rotate(ctx, k.ID)
	require.NoError(t, err)
	_, err = c.keys.Disable(ctx, k.ID)
	require.NoError(t, err)
	_, err = c.client(key, "home", node)
	denies(t, err)
	require.Equal(t, kms.ReasonKeyState, store.ReasonOf(err))
	_, err = c.client(root, "home", node)
	denies(t, err)
	require.Equal(t, data, readAll(t, f, len(data)), "the token holds still")
	ahead.Add(int64(sessionLife))
	_, err = f.Read(ctx, make([]byte, 10), 0)
	denies(t, err)

	_, err = c.keys.Enable(ctx, k.ID)
	require.NoError(t, err)
	require.Equal(t, data, readAll(t, f, len(data)))
	other := c.open(key, "home", node)
	again, err := mount.Open(ctx, mount.Config{Store: other, FS: other.NS(), Key: other.DataKey(), Logger: log})
	require.NoError(t, err)
	a, err := again.Lookup(ctx, &machine.Caller{}, machine.Root, "f")
	require.NoError(t, err)
	g, err := again.Open(ctx, &machine.Caller{}, a.Ino, uint32(os.O_RDONLY))
	require.NoError(t, err)
	require.Equal(t, data, readAll(t, g, len(data)))
	for _, f := range []mount.File{f, g} {
		require.NoError(t, f.Close())
	}
	require.NoError(t, fs.Close(ctx))
	require.NoError(t, again.Close(ctx))
}

func readAll(t *testing.T, f mount.File, n int) []byte {
	b := make([]byte, n)
	got, err := f.Read(t.Context(), b, 0)
	require.NoError(t, err)
	return b[:got]
}
