package catalog

import (
	"path"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// shell makes and removes files as a mount does.
type shell struct {
	t    *testing.T
	rows *machine.Client
	who  machine.Caller
}

func (s *shell) find(name string) machine.Ino {
	at := machine.Root
	for part := range strings.SplitSeq(strings.Trim(name, "/"), "/") {
		if part != "" {
			a, err := s.rows.Lookup(ctx, &s.who, at, part)
			require.NoError(s.t, err)
			at = a.Ino
		}
	}
	return at
}

// make makes an inode; a name that ends in "/" is a directory's.
func (s *shell) make(names ...string) {
	for _, name := range names {
		x := &machine.Make{Caller: s.who, Dir: s.find(path.Dir(strings.TrimSuffix(name, "/"))), Name: path.Base(name), Type: machine.TypeFile}
		if strings.HasSuffix(name, "/") {
			x.Type = machine.TypeDir
		}
		_, err := s.rows.Make(ctx, x)
		require.NoError(s.t, err)
	}
}

func (s *shell) remove(names ...string) {
	for _, name := range names {
		x := &machine.Remove{Caller: s.who, Dir: s.find(path.Dir(strings.TrimSuffix(name, "/"))), Name: path.Base(name), Directory: strings.HasSuffix(name, "/")}
		_, err := s.rows.Remove(ctx, x)
		require.NoError(s.t, err)
	}
}

// trash returns the paths of what is in the trash.
func (s *shell) trash(c *Catalog, f *Filesystem) (out []string) {
	all, err := c.Trash(ctx, f)
	require.NoError(s.t, err)
	for _, x := range all {
		out = append(out, x.Path)
	}
	return out
}

func TestRestoredByPath(t *testing.T) {
	st, c := world()
	now := time.Now()
	st.SetClock(func() time.Time { now = now.Add(time.Millisecond); return now })
	f := create(t, c, "home", "alice")
	require.NoError(t, c.SetTrash(ctx, f, 24*time.Hour))
	s := &shell{t, c.Rows(f), machine.Caller{Session: mount(t, c, f, "web1")}}
	s.make("/live/", "/live/x", "/a/", "/a/b/", "/a/b/f", "/a/b/g")
	s.remove("/live/x", "/a/b/f")
	s.make("/a/b/f")
	newer := s.find("/a/b/f")
	s.remove("/a/b/f", "/a/b/g", "/a/b/", "/a/")
	require.Equal(t, []string{"/live/x", "/a/b/f", "/a/b/f", "/a/b/g", "/a/b", "/a"}, s.trash(c, f))

	_, err := c.Restore(ctx, f, "/a/c")
	require.True(t, store.Is(err, store.KindNotFound), "%v", err)
	n, err := c.Restore(ctx, f, "a/b")
	require.NoError(t, err)
	require.Equal(t, 4, n, "a, b, f and g")
	require.Equal(t, newer, s.find("/a/b/f"))
	s.find("/a/b/g")
	require.Equal(t, []string{"/live/x", "/a/b/f"}, s.trash(c, f), "the older f stays there")
	_, err = c.Restore(ctx, f, "/a/b/f")
	require.True(t, store.Is(err, store.KindExists), "%v", err)

	require.NoError(t, c.EmptyTrash(ctx, f))
	require.Empty(t, s.trash(c, f))
}
