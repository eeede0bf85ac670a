package remote

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/storetest"
)

// TestStore runs the suite of stores over TLS. A client has one namespace and no
// names to make, so each of the suite's namespaces has a client, and names are the
// cluster's.
func TestStore(t *testing.T) {
	storetest.Run(t, func(t testing.TB, _ store.Machine) store.Store {
		c, st := inMemory(t)
		return &confined{Names: st, Jobs: st, c: c, node: c.node(st).Addr(), clients: map[store.NS]*remote.Client{}, blobs: map[store.BlobID]*remote.Client{}}
	})
}

type confined struct {
	store.Names
	store.Jobs
	c    *cluster
	node string

	mu      sync.Mutex
	clients map[store.NS]*remote.Client
	blobs   map[store.BlobID]*remote.Client // who put them
	last    *remote.Client
}

func (x *confined) of(ns store.NS) *remote.Client {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.clients[ns] == nil {
		name := fmt.Sprintf("fs%d", ns.ID())
		x.c.filesystem(name, "somebody")
		x.clients[ns] = x.c.open(x.c.root, name, x.node)
	}
	x.last = x.clients[ns]
	return x.last
}

func (x *confined) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	c := x.of(ns)
	return c.Do(ctx, c.NS(), key, cmd, placed...)
}

func (x *confined) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	c := x.of(ns)
	return c.Ask(ctx, c.NS(), key, query)
}

func (x *confined) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	c := x.of(owner.NS)
	p, err := c.Put(ctx, store.Owner{NS: c.NS(), Key: owner.Key}, class, payload)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.blobs[p.Blob] = c
	return p, err
}

func (x *confined) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	x.mu.Lock()
	c := x.blobs[ref.Blob]
	if c == nil {
		c = x.last
	}
	x.mu.Unlock()
	return c.Get(ctx, ref, off, n)
}

func (x *confined) Reading() func()     { return x.last.Reading() }
func (x *confined) Buffer(n int) []byte { return x.last.Buffer(n) }
func (x *confined) FreeBuffer(b []byte) { x.last.FreeBuffer(b) }

// epoch is a time without a fraction.
var epoch = time.UnixMilli(1_800_000_000_000)

func denies(t *testing.T, err error) {
	t.Helper()
	require.Equal(t, store.KindDenied, store.KindOf(err), "%v", err)
}

func TestWhoMayMount(t *testing.T) {
	c, st := inMemory(t)
	node := c.node(st).Addr()
	alice, aliceKey := c.user("alice")
	_, bobKey := c.user("bob")
	c.filesystem("home", alice)

	c.open(aliceKey, "home", node)
	c.open(c.root, "home", node)
	_, err := c.client(bobKey, "home", node)
	denies(t, err)
	_, err = c.client(aliceKey, "none", node)
	denies(t, err)
	wrong := aliceKey
	wrong.Secret += "x"
	_, err = c.client(wrong, "home", node)
	denies(t, err)

	other, _ := inMemory(t)
	c.print = other.print
	_, err = c.client(aliceKey, "home", node)
	denies(t, err)
}

func TestOthersAreOutOfReach(t *testing.T) {
	ctx := context.Background()
	c, st := inMemory(t)
	alice, aliceKey := c.user("alice")
	bob, bobKey := c.user("bob")
	c.filesystem("a", alice)
	c.filesystem("b", bob)
	a, b := c.open(aliceKey, "a", c.node(st).Addr()), c.open(bobKey, "b", c.node(st).Addr())

	n, err := a.ReadName(ctx, store.NameFilesystem, "a")
	require.NoError(t, err)
	require.Equal(t, store.MakeNS(store.KindFile, n.ID), a.NS())
	_, err = a.ReadName(ctx, store.NameFilesystem, "b")
	denies(t, err)
	_, err = a.Lookup(ctx, store.NameAccount, "alice")
	denies(t, err)
	_, err = a.Do(ctx, b.NS(), []byte("k"), add("k"))
	denies(t, err)

	theirs, err := b.Put(ctx, store.Owner{NS: b.NS(), Key: []byte("k")}, store.ClassStandard, []byte("bob's"))
	require.NoError(t, err)
	for range 2 { // asked, and remembered
		_, err = a.Get(ctx, theirs.Ref, 0, 5)
		denies(t, err)
	}
	_, err = a.Do(ctx, a.NS(), []byte("k"), bind("k", theirs.Ref), theirs)
	denies(t, err)
	forged := theirs
	forged.Missing = 1
	_, err = b.Do(ctx, b.NS(), []byte("k"), bind("k", theirs.Ref), forged)
	denies(t, err)
	_, err = b.Do(ctx, b.NS(), []byte("k"), bind("k", theirs.Ref), theirs)
	require.NoError(t, err)
}

// A token of another filesystem, or of none, opens nothing.
func TestForgedTokens(t *testing.T) {
	now := newSeals([32]byte{1})
	m := guard.Mount{Client: 1<<62 + 5, Filesystem: "fs", Who: iam.Reference{Account: "alice"}, FS: store.MakeNS(store.KindFile, 7), Grant: guard.Grant{Root: 9, User: &catalog.User{UID: 1000}}}
	token, err := now.token(&session{m, epoch})
	require.NoError(t, err)
	got, err := now.open(token)
	require.NoError(t, err)
	require.Equal(t, m, got.Mount)
	require.True(t, epoch.Equal(got.Expires))
	_, err = newSeals([32]byte{2}).open(token)
	denies(t, err)
	for i := range token {
		b := []byte(token)
		b[i] = 'A' + (b[i]-'A'+1)%26
		_, err = now.open(string(b))
		denies(t, err)
		_, err = now.open(token[:i])
		denies(t, err)
	}
}

func TestClientNumbers(t *testing.T) {
	s := newSeals([32]byte{1})
	n := s.clientNumber(1, [protocol.NonceSize]byte{1}, "alice")
	require.Equal(t, n, s.clientNumber(1, [protocol.NonceSize]byte{1}, "alice"), "the same after a renewal")
	require.EqualValues(t, 1, n>>62, "apart from the numbers of nodes")
	for _, other := range []uint64{
		s.clientNumber(2, [protocol.NonceSize]byte{1}, "alice"), s.clientNumber(1, [protocol.NonceSize]byte{2}, "alice"), s.clientNumber(1, [protocol.NonceSize]byte{1}, "bob"),
	} {
		require.NotEqual(t, n, other)
	}
}
