package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	files "github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/store"
)

// bubbleFiles renames and links files between the directories of a filesystem, whose ranges keep changing.
type bubbleFiles struct {
	*bubble
	splitFilesystem
	moves []fileMove
}

// fileMove is a file that was made in one directory, and then given its name in another.
type fileMove struct {
	name     string
	from, to files.Ino
	link     bool
	done     bool // otherwise the outcome is unknown
}

func (b *bubble) makeFilesystem() *bubbleFiles {
	return &bubbleFiles{bubble: b, splitFilesystem: makeSplitFilesystem(b.t, b.Node("a1"))}
}

// splitFilesystem has a session, and three directories in a range each.
type splitFilesystem struct {
	ns   store.NS
	who  files.Caller
	dirs []files.Ino
}

func makeSplitFilesystem(t *testing.T, n *node.Node) splitFilesystem {
	ctx := t.Context()
	row, err := n.Store().CreateName(ctx, store.Name{Kind: store.NameFilesystem, Name: "fs", Owner: "o"})
	require.NoError(t, err)
	f := splitFilesystem{ns: store.MakeNS(store.KindFile, row.ID), dirs: []files.Ino{files.Root}}
	c := files.NewClient(n.Store(), f.ns)
	_, err = c.Format(ctx, &files.Format{Mode: 0o777})
	require.NoError(t, err)
	require.NoError(t, c.Divide(ctx))
	s, err := c.OpenSession(ctx, &files.OpenSession{Lease: files.MaxLease})
	require.NoError(t, err)
	f.who.Session = s.Session
	for _, name := range []string{"a", "b"} {
		dir, err := c.Make(ctx, &files.Make{Caller: f.who, Dir: files.Root, Name: name, Type: files.TypeDir, Mode: 0o777})
		require.NoError(t, err)
		require.NoError(t, n.Ranges().Split(ctx, f.ns, dir.Ino.Key()))
		f.dirs = append(f.dirs, dir.Ino)
	}
	return f
}

// reshape moves a range, or merges it and splits it off again.
func (f *bubbleFiles) reshape(ctx context.Context) {
	rng := rand.New(rand.NewPCG(f.seed, 2+bubbleClients))
	for retry.Sleep(ctx, 2*time.Second) == nil {
		name, key := f.Names()[rng.IntN(len(f.Names()))], f.dirs[1+rng.IntN(2)].Key()
		n := f.Node(name)
		f.through(name, func(store.Store) {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			if rng.IntN(2) == 0 {
				_ = n.Ranges().Move(ctx, f.ns, key, 1+rng.Uint32N(2))
			} else {
				_ = n.Ranges().Merge(ctx, f.ns, key)
				time.Sleep(500 * time.Millisecond)
			}
			_ = n.Ranges().Split(ctx, f.ns, key)
		})
	}
}

// try sends requests through any node, and returns their error, or one if the node has lost its power.
func (f *bubbleFiles) try(rng *rand.Rand, send func(context.Context, *files.Client) error) (err error) {
	ctx, cancel := context.WithTimeout(f.t.Context(), 5*time.Second)
	defer cancel()
	if !f.through(f.Names()[rng.IntN(len(f.Names()))], func(st store.Store) { err = send(ctx, files.NewClient(st, f.ns)) }) {
		return &store.Error{Kind: store.KindTimeout}
	}
	return err
}

func (f *bubbleFiles) run(ctx context.Context) {
	rng := rand.New(rand.NewPCG(f.seed, 3+bubbleClients))
	for i := 0; retry.Sleep(ctx, 300*time.Millisecond) == nil; i++ {
		order := rng.Perm(len(f.dirs))
		m := fileMove{name: fmt.Sprint(i), from: f.dirs[order[0]], to: f.dirs[order[1]], link: i%3 == 0}
		var made *files.Made
		err := f.try(rng, func(ctx context.Context, c *files.Client) (err error) {
			made, err = c.Make(ctx, &files.Make{Caller: f.who, Dir: m.from, Name: m.name, Type: files.TypeFile})
			return err
		})
		if err != nil {
			continue
		}
		m.done = f.try(rng, func(ctx context.Context, c *files.Client) (err error) {
			if m.link {
				_, err = c.Link(ctx, &files.Link{Caller: f.who, Ino: made.Ino, Dir: m.to, Name: m.name})
			} else {
				_, err = c.Rename(ctx, &files.Rename{Caller: f.who, Dir: m.from, Name: m.name, ToDir: m.to, ToName: m.name})
			}
			return err
		}) == nil
		f.moves = append(f.moves, m)
		err = f.try(rng, func(ctx context.Context, c *files.Client) (err error) {
			if i%8 == 0 {
				_, err = c.TakeSnapshot(ctx, &files.TakeSnapshot{Name: m.name})
			} else if m.done { // the name is taken, so this is aborted
				_, err = c.Link(ctx, &files.Link{Caller: f.who, Ino: made.Ino, Dir: m.to, Name: m.name})
				assert.Error(f.t, err, "a second link of %+v", m)
			}
			return err
		})
		assert.Contains(f.t, []store.ErrKind{store.KindExists, store.KindTimeout, store.KindUnavailable, store.KindCanceled}, kindOr(err, store.KindExists), "%v", err)
	}
}

func kindOr(err error, none store.ErrKind) store.ErrKind {
	if err == nil {
		return none
	}
	return store.KindOf(err)
}

// check finds each file under its old or its new name, in the present and in each snapshot.
func (f *bubbleFiles) check() error {
	ctx, c := f.t.Context(), files.NewClient(f.Node("a1").Store(), f.ns)
	snapshots, err := c.Snapshots(ctx)
	if err != nil {
		return err
	}
	present, err := c.Space(ctx, files.Root)
	if err != nil {
		return err
	}
	for _, s := range append(snapshots.List, files.Snapshot{Used: present.Used}) {
		names, inodes := map[files.Ino]map[string]*files.Attr{}, map[files.Ino]bool{}
		for _, dir := range f.dirs {
			names[dir], err = listAsOf(ctx, c, dir, s.Name)
			if err != nil {
				return err
			}
			for _, a := range names[dir] {
				inodes[a.Ino] = true
			}
		}
		require.Len(f.t, inodes, int(s.Used.Inodes), "the usage of snapshot %q", s.Name)
		for _, m := range f.moves {
			old, now := names[m.from][m.name], names[m.to][m.name]
			switch {
			case now == nil:
				require.True(f.t, s.Name != "" || old != nil && !m.done, "%+v is lost", m)
				require.True(f.t, old == nil || old.Links == 1, "%+v has a link too many in %q", m, s.Name)
			case m.link:
				require.Equal(f.t, old, now, "%+v in %q", m, s.Name)
				require.EqualValues(f.t, 2, now.Links, "%+v in %q", m, s.Name)
			default:
				require.Nil(f.t, old, "%+v has both names in %q", m, s.Name)
			}
		}
	}
	f.logf("%d files and %d snapshots are consistent", len(f.moves), len(snapshots.List))
	return nil
}

// listAsOf returns the entries of a directory in a snapshot, or without one in the present.
func listAsOf(ctx context.Context, c *files.Client, dir files.Ino, snapshot string) (map[string]*files.Attr, error) {
	if snapshot != "" {
		a, err := c.Lookup(ctx, &files.Caller{}, files.SnapshotsOf(dir), snapshot)
		if err != nil {
			return nil, err
		}
		dir = a.Ino
	}
	l, err := c.Entries(ctx, dir, 0, files.MaxPage, true)
	names := map[string]*files.Attr{}
	for _, x := range l.List {
		names[x.Name] = x.Attr
	}
	return names, err
}
