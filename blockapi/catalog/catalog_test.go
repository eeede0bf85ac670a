package catalog_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

// env is a catalogue in memory. What is made in it is old enough to be tidied.
type env struct {
	t *testing.T
	*memstore.Store
	*catalog.Catalog
	families *machine.Client
}

func newEnv(t *testing.T) *env {
	s := memstore.New(machine.New())
	s.SetClock(func() time.Time { return time.Now().Add(-24 * time.Hour) })
	return &env{t, s, catalog.New(s), machine.NewClient(s)}
}

// volume makes a volume in a family of its own.
func (e *env) volume(owner string) catalog.VolumeID {
	f, err := e.CreateFamily(ctx, owner, "")
	require.NoError(e.t, err)
	b, err := e.families.CreateVolume(ctx, f.NS, &machine.CreateVolume{Attributes: machine.Attributes{User: owner, Spec: machine.Spec{Size: 1}}})
	require.NoError(e.t, err)
	require.NoError(e.t, e.Keep(ctx, f))
	return catalog.VolumeID{Family: f.NS, Branch: b}
}

// remove deletes a volume and its rows.
func (e *env) remove(id catalog.VolumeID, keepDays uint32) {
	require.NoError(e.t, e.families.DeleteVolume(ctx, id.Family, &machine.DeleteVolume{Branch: id.Branch, Retain: keepDays}))
	for more := true; more; {
		p, err := e.families.Sweep(ctx, id.Family)
		require.NoError(e.t, err)
		more = p.More
	}
}

func (e *env) entries(kind store.NameKind) int {
	list, err := e.ListNames(ctx, kind, "", "", 1000)
	require.NoError(e.t, err)
	return len(list)
}

func TestNames(t *testing.T) {
	e := newEnv(t)
	a, b := e.volume("alice"), e.volume("bob")
	require.NoError(t, e.Free(ctx, "db"))
	require.NoError(t, e.Bind(ctx, "db", "alice", a))
	require.NoError(t, e.Bind(ctx, "db", "alice", a), "repeated")
	require.True(t, store.Is(e.Bind(ctx, "db", "bob", b), store.KindExists))
	require.True(t, store.Is(e.Free(ctx, "db"), store.KindExists))
	for _, s := range []string{"db", a.String()} {
		got, err := e.Resolve(ctx, s)
		require.NoError(t, err)
		require.Equal(t, a, got)
	}
	names, err := e.Names(ctx, "alice")
	require.NoError(t, err)
	require.Equal(t, map[catalog.VolumeID]string{a: "db"}, names)

	e.remove(a, 0)
	require.NoError(t, e.Free(ctx, "db"), "the name of a volume that is gone is free")
	require.NoError(t, e.Bind(ctx, "db", "bob", b))
	e.remove(b, 7)
	require.True(t, store.Is(e.Free(ctx, "db"), store.KindExists), "in the recycle bin")

	for _, s := range []string{"", "nobody"} {
		_, err = e.Resolve(ctx, s)
		require.True(t, store.Is(err, store.KindNotFound))
		require.Equal(t, machine.ReasonVolume, store.ReasonOf(err))
	}
	_, err = e.Resolve(ctx, "vol-1")
	require.True(t, store.Is(err, store.KindInvalid))
	for _, s := range []string{"", "-a", ".a", "a/b", "a@b", "a b", "é", "vol-x", "snap-x", string(make([]byte, 129))} {
		require.True(t, store.Is(catalog.CheckName(s), store.KindInvalid), s)
	}
	require.NoError(t, catalog.CheckName("db-1.data_2"))
}

// TestNameFormat holds names to what is stored: a byte of format, the id as text.
func TestNameFormat(t *testing.T) {
	e := newEnv(t)
	id := e.volume("alice")
	require.NoError(t, e.Bind(ctx, "db", "alice", id))
	n, err := e.ReadName(ctx, store.NameExport, "db")
	require.NoError(t, err)
	require.Equal(t, "\x01"+id.String(), string(n.Attrs))
	for attrs, kind := range map[string]store.ErrKind{"\x02" + id.String(): store.KindUnknownFormat, "\x01vol-1": store.KindCorrupt, "": store.KindCorrupt} {
		n.Attrs = []byte(attrs)
		n, err = e.UpdateName(ctx, n)
		require.NoError(t, err)
		_, err := e.Resolve(ctx, "db")
		require.Equal(t, kind, store.KindOf(err), "%q", attrs)
		require.Equal(t, kind, store.KindOf(e.Free(ctx, "db")), "%q", attrs)
	}
}

func TestFamilies(t *testing.T) {
	e := newEnv(t)
	a, b, c := e.volume("alice").Family, e.volume("bob").Family, e.volume("carol").Family
	require.NoError(t, e.Admit(ctx, b, "alice"))
	require.NoError(t, e.Admit(ctx, b, "alice"))
	require.NoError(t, e.Admit(ctx, c, catalog.Everyone))
	for _, x := range []struct {
		user   string
		shared bool
		want   []store.NS
	}{
		{"alice", false, []store.NS{a, b}}, {"alice", true, []store.NS{a, b, c}}, {"bob", false, []store.NS{b}},
		{"carol", true, []store.NS{c}}, {"nobody", false, nil}, {"", false, []store.NS{a, b, c}},
	} {
		got, err := e.Families(ctx, x.user, x.shared)
		require.NoError(t, err)
		require.Equal(t, x.want, got, "%s %v", x.user, x.shared)
	}
}

// TestTidy removes what deletions and crashes left, and nothing else.
func TestTidy(t *testing.T) {
	e := newEnv(t)
	kept, gone, binned := e.volume("alice"), e.volume("alice"), e.volume("alice")
	_, err := e.CreateFamily(ctx, "alice", "crashed")
	require.NoError(t, err)
	for name, id := range map[string]catalog.VolumeID{"kept": kept, "gone": gone, "binned": binned} {
		require.NoError(t, e.Bind(ctx, name, "alice", id))
		require.NoError(t, e.Admit(ctx, id.Family, "bob"))
	}
	e.remove(gone, 0)
	e.remove(binned, 7)
	for range 2 {
		require.NoError(t, e.Tidy(ctx))
		names, err := e.Names(ctx, "")
		require.NoError(t, err)
		require.Equal(t, map[catalog.VolumeID]string{kept: "kept", binned: "binned"}, names)
		for _, user := range []string{"", "alice", "bob"} {
			list, err := e.Families(ctx, user, true)
			require.NoError(t, err)
			require.Equal(t, []store.NS{kept.Family, binned.Family}, list)
		}
		require.Equal(t, 2, e.entries(store.NameBlock))
	}

	e.SetClock(time.Now)
	fresh, err := e.CreateFamily(ctx, "alice", "now")
	require.NoError(t, err)
	require.NoError(t, e.Tidy(ctx))
	again, err := e.CreateFamily(ctx, "alice", "now")
	require.NoError(t, err)
	require.Equal(t, fresh.NS, again.NS, "a family whose volume is being made stays")
}
