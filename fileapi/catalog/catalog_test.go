package catalog

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

func world() (*memstore.Store, *Catalog) {
	st := memstore.New(fsm.New())
	return st, process(st)
}

// process is another process's catalogue.
func process(st store.Store) *Catalog { return New(st, slog.New(slog.DiscardHandler)) }

func create(t require.TestingT, c *Catalog, name, owner string) *Filesystem {
	f, _, err := c.Create(ctx, name, owner, &Settings{})
	require.NoError(t, err)
	return f
}

func mount(t require.TestingT, c *Catalog, f *Filesystem, host string) machine.SessionID {
	o, err := c.Rows(f).OpenSession(ctx, &machine.OpenSession{Host: host, Lease: machine.MinLease})
	require.NoError(t, err)
	return o.Session
}

func TestNames(t *testing.T) {
	_, c := world()
	home := create(t, c, "home", "alice")
	require.Equal(t, "fs-00000000000000001", home.ID())
	require.Equal(t, home, create(t, c, "home", "alice"), "it may be repeated")
	_, _, err := c.Create(ctx, "home", "bob", &Settings{})
	require.True(t, store.Is(err, store.KindExists))
	web := create(t, c, "web", "bob")

	for name, want := range map[string]*Filesystem{"home": home, home.ID(): home, "web": web, web.ID(): web} {
		f, err := c.Find(ctx, name)
		require.NoError(t, err)
		require.Equal(t, want, f)
	}
	for _, name := range []string{"", "nope", "fs-", "fs-00000000000000009", "fs-1", "fs-0000000000000000g", "fs-+0000000000000001"} {
		_, err := c.Find(ctx, name)
		require.True(t, store.Is(err, store.KindNotFound), "%q: %v", name, err)
	}
	for _, name := range []string{"", "fs-x", "a/b", "a:b", ".a", string(make([]byte, 129))} {
		_, _, err := c.Create(ctx, name, "alice", &Settings{})
		require.True(t, store.Is(err, store.KindInvalid), "%q: %v", name, err)
	}
	all, err := c.List(ctx, "bob")
	require.NoError(t, err)
	require.Equal(t, []*Filesystem{web}, all)
}

func TestDeletionWaitsForMounts(t *testing.T) {
	st, c := world()
	now := time.Now()
	st.SetClock(func() time.Time { return now })
	f := create(t, c, "home", "alice")
	mount(t, c, f, "web1")
	err := c.Delete(ctx, f, false)
	require.Equal(t, machine.ReasonMounted, store.ReasonOf(err))
	require.ErrorContains(t, err, "web1")
	require.False(t, f.Deleting)

	// The mount died. Whoever deletes has it forgotten, in its time.
	for range 2 {
		require.Error(t, err)
		now = now.Add(2 * machine.MinLease * time.Millisecond)
		err = c.Delete(ctx, f, false)
	}
	require.NoError(t, err)
	require.True(t, f.Deleting)
	_, _, err = c.Create(ctx, "home", "alice", &Settings{})
	require.ErrorContains(t, err, "being deleted")
	require.NoError(t, c.Tidy(ctx))
	require.NotEqual(t, f.NS, create(t, c, "home", "bob").NS)
}

func TestSpace(t *testing.T) {
	_, c := world()
	f := create(t, c, "home", "alice")
	who := machine.Caller{Session: mount(t, c, f, "web1")}
	make := func(dir machine.Ino, name string, typ machine.Type) machine.Ino {
		m, err := c.Rows(f).Make(ctx, &machine.Make{Caller: who, Dir: dir, Name: name, Type: typ})
		require.NoError(t, err)
		return m.Ino
	}
	file := make(make(machine.Root, "a", machine.TypeDir), "b", machine.TypeFile)
	_, err := c.Rows(f).Write(ctx, &machine.Write{Caller: who, Ino: file, Slices: []machine.Slice{{Off: 1 << 20, Data: []byte("12345")}}})
	require.NoError(t, err)
	for path, inodes := range map[string]uint64{"": 3, "/": 3, "/a": 2, "a//b": 1} {
		s, err := c.Space(ctx, f, path)
		require.NoError(t, err)
		require.Equal(t, machine.Space{Used: machine.Usage{Bytes: 5, Inodes: inodes}}, s, path)
	}
	for _, path := range []string{"/b", "/a/b/c"} {
		_, err = c.Space(ctx, f, path)
		require.Error(t, err)
	}

	// Limits change one by one. Only directories and users have them.
	require.NoError(t, c.Limit(ctx, f, "/a", func(l *machine.Usage) { l.Bytes = 5 }))
	require.NoError(t, c.Limit(ctx, f, "/a", func(l *machine.Usage) { l.Inodes = 7 }))
	require.Error(t, c.Limit(ctx, f, "/a/b", func(l *machine.Usage) { l.Inodes = 7 }))
	require.NoError(t, c.LimitUser(ctx, f, 7, func(l *machine.Usage) { l.Bytes = 9 }))
	require.NoError(t, c.LimitUser(ctx, f, 7, func(l *machine.Usage) { l.Inodes = 1 }))
	s, err := c.Space(ctx, f, "/a")
	require.NoError(t, err)
	require.Equal(t, machine.Usage{Bytes: 5, Inodes: 7}, s.Limit)
	users, err := c.Users(ctx, f)
	require.NoError(t, err)
	require.Equal(t, []machine.User{
		{UID: 0, Space: machine.Space{Used: machine.Usage{Bytes: 5, Inodes: 3}}},
		{UID: 7, Space: machine.Space{Limit: machine.Usage{Bytes: 9, Inodes: 1}}},
	}, users)
	_, err = c.Rows(f).Write(ctx, &machine.Write{Caller: who, Ino: file, Slices: []machine.Slice{{Off: 2 << 20, Data: []byte("6")}}})
	require.Equal(t, machine.ReasonQuota, store.ReasonOf(err))
}

// broken is a store that a process dies with: it does some commands and changes of names,
// and then none.
type broken struct {
	store.Store
	left int
}

func (b *broken) ends() error {
	if b.left--; b.left < 0 {
		return store.Errorf(store.KindUnavailable, "call", "the process died")
	}
	return nil
}

func (b *broken) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if err := b.ends(); err != nil {
		return nil, err
	}
	return b.Store.Do(ctx, ns, key, cmd, placed...)
}

func (b *broken) CreateName(ctx context.Context, n store.Name) (store.Name, error) {
	if err := b.ends(); err != nil {
		return store.Name{}, err
	}
	return b.Store.CreateName(ctx, n)
}

func (b *broken) UpdateName(ctx context.Context, n store.Name) (store.Name, error) {
	if err := b.ends(); err != nil {
		return store.Name{}, err
	}
	return b.Store.UpdateName(ctx, n)
}

func (b *broken) DeleteName(ctx context.Context, kind store.NameKind, name string, gen uint64) error {
	if err := b.ends(); err != nil {
		return err
	}
	return b.Store.DeleteName(ctx, kind, name, gen)
}

// TestProcessesDie has processes die in the middle of making, deleting and tidying
// filesystems. In the end each is there whole, or gone with all that it had; and one of
// which the deletion was reported does not come back.
func TestProcessesDie(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		st, c := world()
		now := time.Now()
		st.SetClock(func() time.Time { return now })
		var deleted store.NS
		var made bool
		for range rapid.IntRange(1, 12).Draw(t, "processes") {
			p := process(&broken{st, rapid.IntRange(0, 6).Draw(t, "steps")})
			switch rapid.IntRange(0, 2).Draw(t, "what") {
			case 0:
				if f, _, err := p.Create(ctx, "home", "alice", &Settings{}); err == nil {
					require.NotEqual(t, deleted, f.NS, "it came back")
					s := mount(t, c, f, "web1")
					_, err := c.Rows(f).Make(ctx, &machine.Make{Caller: machine.Caller{Session: s}, Dir: machine.Root, Name: "a", Type: machine.TypeFile})
					if store.ReasonOf(err) != machine.ReasonExists {
						require.NoError(t, err)
					}
					require.NoError(t, c.Rows(f).CloseSession(ctx, &machine.CloseSession{Session: s}))
					made = true
				}
			case 1:
				f, err := c.Find(ctx, "home")
				if err != nil {
					require.False(t, made, "it was lost")
					continue
				}
				made = false // from the first step on, nobody may count on it
				if p.Delete(ctx, f, false) == nil {
					deleted = f.NS
				}
			case 2:
				_ = p.Tidy(ctx)
			}
			now = now.Add(time.Second)
		}
		c.now = func() time.Time { return now.Add(tidyEvery) }
		require.NoError(t, c.Tidy(ctx))
		all, err := c.List(ctx, "")
		require.NoError(t, err)
		for _, f := range all {
			require.False(t, f.Deleting)
			require.NotEqual(t, deleted, f.NS)
			require.NoError(t, c.Delete(ctx, f, false))
		}
		require.NoError(t, c.Tidy(ctx))
		ever := create(t, c, "last", "alice").NS.ID() - 1
		require.Equal(t, int(ever)+6, st.Stats().Rows, "a row of each that was ended, and those of an empty one")
	})
}
