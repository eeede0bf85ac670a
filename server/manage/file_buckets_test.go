package manage

import (
	"log/slog"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestABucketsUserMustReachItsDirectory(t *testing.T) {
	ctx := t.Context()
	files := &gateway.Files{Catalog: catalog.New(memstore.New(fsm.New()), slog.New(slog.DiscardHandler))}
	f, _, err := files.Create(ctx, "home", "alice", &catalog.Settings{})
	require.NoError(t, err)
	rows := files.Rows(f)
	session, err := rows.OpenSession(ctx, &machine.OpenSession{Host: "test", Lease: 30_000})
	require.NoError(t, err)
	super := machine.Caller{Session: session.Session}
	for _, top := range []machine.Make{
		{Caller: super, Dir: machine.Root, Name: "private", Type: machine.TypeDir, Mode: 0o700},
		{Caller: super, Dir: machine.Root, Name: "public", Type: machine.TypeDir, Mode: 0o755},
	} {
		made, err := rows.Make(ctx, &top)
		require.NoError(t, err)
		_, err = rows.Make(ctx, &machine.Make{Caller: super, Dir: made.Ino, Name: "d", Type: machine.TypeDir, Mode: 0o755})
		require.NoError(t, err)
	}
	require.NoError(t, rows.CloseSession(ctx, &machine.CloseSession{Session: session.Session}))

	expose := func(p *iam.Principal, path string, id *uint32) error {
		who := &iam.Identity{CanonicalID: "alice", Principal: p}
		c := caller.Signed(&http.Request{}, who, &iam.Origin{}, &audit.Call{})
		h := &Files{Files: files, Ops: fileops.New(files.Catalog, nil, "us-east-1")}
		_, err := h.bucketUser(c, f, &client.CreateFilesystemBucketRequest{Path: path, UID: id, GID: id})
		return err
	}
	user := &iam.Principal{Type: iam.TypeUser}
	id := new(uint32(1000))
	require.NoError(t, expose(user, "/public/d", id))
	require.ErrorContains(t, expose(user, "/private/d", id), "ClientRootAccess")
	require.ErrorContains(t, expose(user, "/public/d", nil), "ClientRootAccess")
	require.NoError(t, expose(nil, "/private/d", id))
}
