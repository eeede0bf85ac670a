package remote

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// Who may mount a filesystem can neither end it nor lift its limits, even as root.
func TestMountsAdministerNothing(t *testing.T) {
	ctx, st := t.Context(), memstore.New(fsm.New())
	c := newCluster(t, st)
	c.filesystem("fs", "somebody")
	cl := c.open(c.root, "fs", c.node(st).Addr())
	inside, mount := machine.NewClient(st, cl.NS()), machine.NewClient(cl, cl.NS())
	_, err := inside.Format(ctx, &machine.Format{Mode: 0o755})
	require.NoError(t, err)
	limit := machine.Usage{Inodes: 10}
	require.NoError(t, inside.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: limit}))

	for name, f := range map[string]func() error{
		"format":       func() error { _, err := mount.Format(ctx, &machine.Format{Mode: 0o777}); return err },
		"limit":        func() error { return mount.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root}) },
		"user's limit": func() error { return mount.SetUserLimit(ctx, &machine.SetUserLimit{UID: 1, Limit: limit}) },
		"end":          func() error { return mount.End(ctx, &machine.End{Force: true}) },
		"erase":        func() error { return mount.Erase(ctx) },
	} {
		require.True(t, store.Is(f(), store.KindDenied), name)
	}
	_, err = mount.OpenSession(ctx, &machine.OpenSession{Lease: machine.MinLease})
	require.NoError(t, err, "it is there")
	s, err := mount.Space(ctx, machine.Root)
	require.NoError(t, err)
	require.Equal(t, limit, s.Limit)
	users, err := mount.Users(ctx, 0, 10)
	require.NoError(t, err)
	require.Len(t, users.List, 1, "only the root directory's, without a limit")
}
