package mount

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// A kernel that has got a new size or time of change is not told of the pages once more: it would
// drop attributes that are under way to it, and read up to the old end.
func TestKernelsHearOfPagesOnlyIfAttributesHideTheChange(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		here, there := e.mount(), e.mount()
		var heard atomic.Int32
		there.OnChange(func(c Change) {
			if c.Pages {
				heard.Add(1)
			}
		})
		f, g := e.create(here, "f", 0), e.create(there, "f", 0)
		look := func(text string) *machine.Attr {
			a, err := there.Attr(ctx, g.n.no)
			require.NoError(t, err)
			require.Equal(t, text, string(e.read(g, 0, len(text))))
			synctest.Wait()
			return a
		}
		for _, text := range []string{"one", "two", "longer"} {
			time.Sleep(time.Second)
			e.write(f, 0, []byte(text))
			require.NoError(t, f.Sync(ctx))
			look(text)
		}
		require.Zero(t, heard.Load())

		was := look("longer")
		e.write(f, 0, []byte("hidden"))
		require.NoError(t, f.Sync(ctx))
		_, err := here.SetAttr(ctx, &machine.SetAttr{Ino: g.n.no, Set: machine.SetMtime, Mtime: was.Mtime})
		require.NoError(t, err)
		look("hidden")
		require.EqualValues(t, 1, heard.Load())
		e.done(f)
		e.done(g)
	})
}

func TestOnlyChangedHereSinceSeesAnotherHostsTruncation(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		here, there := e.mount(), e.mount()
		f := e.create(here, "f", 0)
		e.write(f, 0, []byte("one"))
		require.NoError(t, f.Sync(ctx))
		a, err := here.Attr(ctx, f.n.no)
		require.NoError(t, err)
		for range 2 * patience {
			e.write(f, 0, []byte("two"))
			require.NoError(t, f.Sync(ctx))
			require.True(t, here.OnlyChangedHereSince(ctx, f.n.no, a.Data))
			time.Sleep(time.Second)
		}
		require.NotNil(t, f.n.sole.Load(), "the answer now comes from the lease")

		_, err = there.SetAttr(ctx, &machine.SetAttr{Ino: f.n.no, Set: machine.SetSize, Size: 1})
		require.NoError(t, err)
		for range 2 * patience { // with and without a new lease
			require.False(t, here.OnlyChangedHereSince(ctx, f.n.no, a.Data))
			time.Sleep(time.Second)
		}
		e.done(f)
	})
}
