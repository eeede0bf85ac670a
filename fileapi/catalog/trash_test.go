package catalog

import (
	"fmt"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// shell makes and removes files as a mount does, in a filesystem with a trash.
type shell struct {
	t    *testing.T
	c    *Catalog
	f    *Filesystem
	rows *machine.Client
	who  machine.Caller
	now  atomic.Int64    // in milliseconds; it moves with each command
	by   machine.Remover // of the next removals
}

// The kinds of filesystem. An old one has not been upgraded to cluster version 4.
const whole, split, old = "whole", "split", "old"

func newShell(t *testing.T, kind string) *shell {
	st, c := world()
	s := &shell{t: t, c: c}
	s.now.Store(time.Now().UnixMilli())
	st.SetClock(func() time.Time { return time.UnixMilli(s.now.Add(1)) })
	name, err := st.CreateName(ctx, store.Name{Kind: store.NameFilesystem, Name: "home", Owner: "alice"})
	require.NoError(t, err)
	s.f = filesystemOf(name)
	s.rows = c.Rows(s.f)
	_, err = s.rows.Format(ctx, &machine.Format{Mode: 0o755})
	require.NoError(t, err)
	require.NoError(t, s.rows.SetTrash(ctx, &machine.SetTrash{Keep: machine.MaxTrash}))
	if kind != old {
		require.NoError(t, c.format(ctx, s.f))
	}
	if kind == split {
		l, err := s.rows.Layout(ctx)
		require.NoError(t, err)
		for i, region := 0, l.First; i < 63; i++ {
			if i%8 == 0 {
				st.Split(s.f.NS, region.Key())
			}
			region = l.End(region)
		}
	}
	s.who.Session = mount(t, c, s.f, "web1")
	return s
}

func eachShell(t *testing.T, test func(*testing.T, *shell), kinds ...string) {
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) { test(t, newShell(t, kind)) })
	}
}

func (s *shell) wait(d time.Duration) time.Time { return time.UnixMilli(s.now.Add(d.Milliseconds())) }

func (s *shell) find(name string) machine.Ino {
	a, err := locate(ctx, s.rows, name)
	require.NoError(s.t, err)
	return a.Ino
}

func (s *shell) dirOf(name string) machine.Ino {
	return s.find(path.Dir(strings.TrimSuffix(name, "/")))
}

// make makes an inode; a name that ends in "/" is a directory's.
func (s *shell) make(names ...string) {
	for _, name := range names {
		x := &machine.Make{Caller: s.who, Dir: s.dirOf(name), Name: path.Base(name), Type: machine.TypeFile, Mode: 0o750}
		if strings.HasSuffix(name, "/") {
			x.Type = machine.TypeDir
		}
		_, err := s.rows.Make(ctx, x)
		require.NoError(s.t, err)
	}
}

func (s *shell) link(from, to string) {
	_, err := s.rows.Link(ctx, &machine.Link{Caller: s.who, Ino: s.find(from), Dir: s.dirOf(to), Name: path.Base(to)})
	require.NoError(s.t, err)
}

// as has a process do the next removals.
func (s *shell) as(process uint32) *shell {
	s.by = machine.Remover{Process: process, Step: s.by.Step + 1}
	return s
}

func (s *shell) listing() *shell {
	s.by.Step++
	s.by.Listed = s.by.Step
	return s
}

func (s *shell) creating() *shell {
	s.by.Creates = true
	return s
}

func (s *shell) remove(names ...string) {
	for _, name := range names {
		s.by.Step++
		x := &machine.Remove{Caller: s.who, Dir: s.dirOf(name), Name: path.Base(name), Directory: strings.HasSuffix(name, "/"), Remover: s.by}
		_, err := s.rows.Remove(ctx, x)
		require.NoError(s.t, err)
	}
}

// tree describes everything below a directory.
func (s *shell) tree(dir string) map[string]string {
	all := map[string]string{}
	l, err := s.rows.Entries(ctx, s.find(dir), 0, machine.MaxPage, true)
	require.NoError(s.t, err)
	for _, e := range l.List {
		all[e.Name] = fmt.Sprint(e.Ino, e.Attr.Links, e.Attr.Mode, e.Attr.Mtime)
		if e.Type == machine.TypeDir {
			for name, is := range s.tree(path.Join(dir, e.Name)) {
				all[path.Join(e.Name, name)] = is
			}
		}
	}
	return all
}

// trash returns the paths of what is in the trash.
func (s *shell) trash() (out []string) {
	all, err := s.c.Trash(ctx, s.f)
	require.NoError(s.t, err)
	for _, x := range all {
		out = append(out, x.Path)
	}
	return out
}

func (s *shell) restore(o RestoreOptions) *Restored {
	r, err := s.c.Restore(ctx, s.f, o)
	require.NoError(s.t, err)
	return r
}

func (s *shell) restoreFails(o RestoreOptions, kind store.ErrKind) {
	_, err := s.c.Restore(ctx, s.f, o)
	require.True(s.t, store.Is(err, kind), "%v", err)
}

func pathsOf(names []RestoredName) (out []string) {
	for _, x := range names {
		out = append(out, x.Path)
	}
	return out
}

func TestRestoredByPath(t *testing.T) {
	eachShell(t, func(t *testing.T, s *shell) {
		s.make("/live/", "/live/x", "/a/", "/a/b/", "/a/b/f", "/a/b/g")
		s.remove("/live/x", "/a/b/f")
		s.make("/a/b/f")
		newer := s.find("/a/b/f")
		s.remove("/a/b/f", "/a/b/g", "/a/b/", "/a/")
		require.Equal(t, []string{"/live/x", "/a/b/f", "/a/b/f", "/a/b/g", "/a/b", "/a"}, s.trash())

		s.restoreFails(RestoreOptions{Path: "/a/c"}, store.KindNotFound)
		require.Equal(t, []string{"/a", "/a/b", "/a/b/f", "/a/b/g"}, pathsOf(s.restore(RestoreOptions{Path: "a/b"}).Names))
		require.Equal(t, newer, s.find("/a/b/f"))
		s.find("/a/b/g")
		require.Equal(t, []string{"/live/x", "/a/b/f"}, s.trash(), "the older f stays there")
		s.restoreFails(RestoreOptions{Path: "/a/b/f"}, store.KindExists)

		require.NoError(t, s.c.EmptyTrash(ctx, s.f))
		require.Empty(t, s.trash())
	}, whole, split, old)
}

// Each way of removing /d follows the deletion of /d/old, and is undone without it.
func TestRestoreUndoesOneRemoval(t *testing.T) {
	all := []string{"/d/a", "/d/sub/b", "/d/sub/c", "/d/sub/", "/d/"}
	for name, remove := range map[string]func(*shell){
		"rm -r": func(s *shell) {
			s.as(1).remove("/d/old")
			s.as(2).listing().remove(all...)
		},
		"rm -r that was suspended": func(s *shell) {
			s.as(1).remove("/d/old")
			s.as(2).listing().remove(all[:2]...)
			s.wait(time.Hour)
			s.remove(all[2:]...)
		},
		"one program": func(s *shell) {
			s.as(1).remove("/d/old")
			s.listing().remove(all...)
		},
		"one program that lists nothing": func(s *shell) {
			s.as(1).remove("/d/old")
			s.wait(2 * time.Minute)
			s.remove(all...)
		},
		"rm -r of the contents, then rmdir": func(s *shell) {
			s.as(1).remove("/d/old")
			s.as(2).remove(all[:4]...)
			s.as(3).remove("/d/")
		},
		"a process for each name": func(s *shell) {
			s.as(1).creating().remove("/d/old")
			for i, name := range all {
				s.as(uint32(2 + i)).remove(name)
			}
		},
		"two processes at once": func(s *shell) {
			s.as(1).remove("/d/old")
			for i, name := range all {
				s.as(uint32(2 + i%2)).remove(name)
			}
		},
		"unknown processes": func(s *shell) {
			s.remove("/d/old")
			s.wait(11 * time.Second)
			s.remove(all[:2]...)
			s.wait(9 * time.Second)
			s.remove(all[2:]...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShell(t, whole)
			s.make("/d/", "/d/old", "/d/a", "/d/sub/", "/d/sub/b", "/d/sub/c")
			want := s.tree("/d")
			delete(want, "old")
			remove(s)
			r := s.restore(RestoreOptions{Path: "/d"})
			require.Equal(t, 1, r.Left)
			if name == "rm -r of the contents, then rmdir" || name == "unknown processes" {
				require.Equal(t, []string{"/d/old"}, pathsOf(r.Skipped), "it may have been part of the removal")
			} else {
				require.Empty(t, r.Skipped)
			}
			require.Equal(t, want, s.tree("/d"))
		})
	}
}

func TestRestoreOfEntriesFromBeforeTheUpgrade(t *testing.T) {
	for _, upgrade := range []bool{false, true} {
		s := newShell(t, old)
		s.make("/app/", "/app/db", "/app/db-journal")
		s.remove("/app/db-journal")
		s.wait(time.Minute)
		want := s.tree("/app")
		s.remove("/app/db", "/app/")
		if upgrade {
			require.NoError(t, s.c.Tidy(ctx))
		}
		s.restore(RestoreOptions{Path: "/app"})
		require.Equal(t, want, s.tree("/app"))
		upgraded, err := s.rows.RemovalsUpgraded(ctx)
		require.NoError(t, err)
		require.Equal(t, upgrade, upgraded)
	}
}

func TestRestoreBringsBackHardLinks(t *testing.T) {
	eachShell(t, func(t *testing.T, s *shell) {
		s.make("/d/", "/d/a", "/d/sub/", "/other/", "/other/stays", "/other/goes")
		s.link("/d/a", "/d/b")
		s.link("/d/a", "/d/sub/c")
		s.link("/other/stays", "/d/stays")
		want := s.tree("/")["d"]
		s.link("/other/goes", "/d/sub/goes")
		s.as(1).remove("/other/goes")
		inside := s.tree("/d")
		s.as(2).listing().remove("/d/a", "/d/b", "/d/stays", "/d/sub/c", "/d/sub/goes", "/d/sub/", "/d/")
		s.restore(RestoreOptions{Path: "/d"})
		require.Equal(t, inside, s.tree("/d"))
		require.Equal(t, want, s.tree("/")["d"])
		require.Equal(t, []string{"/other/goes"}, s.trash())
	}, whole, split)
}

func TestRestoreSinceATime(t *testing.T) {
	eachShell(t, func(t *testing.T, s *shell) {
		s.make("/d/", "/d/old", "/d/db", "/d/taken", "/d/sub/", "/d/sub/f", "/d/gone/", "/d/gone/g", "/dd/", "/dd/x")
		s.as(1).remove("/d/old")
		at := s.wait(time.Second)
		s.make("/d/db-journal", "/d/new")
		s.as(2).creating().remove("/d/db-journal")
		s.as(3).remove("/d/db", "/d/new", "/d/taken", "/d/sub/f", "/d/sub/", "/d/gone/g", "/d/gone/", "/dd/x")
		s.make("/d/taken", "/d/sub/", "/d/gone")
		before := s.tree("/")
		s.restoreFails(RestoreOptions{Path: "/d"}, store.KindNotFound)
		s.restoreFails(RestoreOptions{Path: "/d", At: s.wait(time.Second)}, store.KindNotFound)

		plan := s.restore(RestoreOptions{Path: "/d", At: at, DryRun: true})
		require.Equal(t, before, s.tree("/"))
		require.Equal(t, []string{"/d/db", "/d/new", "/d/sub/f"}, pathsOf(plan.Names))
		require.Equal(t, []string{"/d/gone", "/d/gone/g", "/d/taken"}, pathsOf(plan.Skipped))
		require.Equal(t, plan, s.restore(RestoreOptions{Path: "/d", At: at}))
		require.Equal(t, before["d/taken"], s.tree("/")["d/taken"])
		require.Len(t, s.tree("/"), len(before)+3)
	}, whole, split)
}

func TestRestoreToAnotherPath(t *testing.T) {
	eachShell(t, func(t *testing.T, s *shell) {
		s.make("/d/", "/d/sub/", "/d/sub/f")
		want := s.tree("/d")
		s.as(1).remove("/d/sub/f", "/d/sub/", "/d/")
		s.make("/d/", "/d/x/", "/d/x/y/", "/d/x/y/g")
		s.restoreFails(RestoreOptions{Path: "/d"}, store.KindExists)
		s.restoreFails(RestoreOptions{Path: "/d", To: "/d/x"}, store.KindExists)
		s.restoreFails(RestoreOptions{Path: "/d", To: "/no/d"}, store.KindNotFound)
		s.restoreFails(RestoreOptions{Path: "/d", To: "/.snapshots"}, store.KindInvalid)
		s.restore(RestoreOptions{Path: "/d", To: "/d.old"})
		require.Equal(t, want, s.tree("/d.old"))

		at, g := s.wait(time.Second), s.find("/d/x/y/g")
		s.remove("/d/x/y/g")
		s.restore(RestoreOptions{Path: "/d", At: at, To: "/found"})
		require.Equal(t, g, s.find("/found/x/y/g"))
		require.Empty(t, s.tree("/d/x/y"))
	}, whole, split)
}

func TestRestoreListsWhatExceedsAQuota(t *testing.T) {
	eachShell(t, func(t *testing.T, s *shell) {
		s.make("/q/", "/q/d/", "/q/d/a", "/q/d/b")
		s.as(1).remove("/q/d/a", "/q/d/b", "/q/d/")
		require.NoError(t, s.c.Limit(ctx, s.f, "/q", func(u *machine.Usage) { u.Inodes = 2 }))
		r := s.restore(RestoreOptions{Path: "/q/d"})
		require.Len(t, r.Names, 2)
		require.Len(t, r.Skipped, 1)
		require.Equal(t, pathsOf(r.Skipped), s.trash())
		require.NoError(t, s.c.Limit(ctx, s.f, "/q", func(u *machine.Usage) { u.Inodes = 0 }))
		s.restore(RestoreOptions{Path: "/q/d", At: r.At.Std()})
		require.Len(t, s.tree("/q/d"), 2)
	}, whole, split)
}
