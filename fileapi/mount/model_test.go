package mount

import (
	"bytes"
	"flag"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/xgcm"
)

// model are two files, used on one mount until they are closed there and opened on another.
type model struct {
	*env
	files [2][]byte
	open  [2]*handle
	at    int // the mount
	stamp uint64
}

// quick has rapid make so many checks, unless its flags say how many.
func quick(t *testing.T, checks string) {
	given := map[string]bool{}
	flag.Visit(func(f *flag.Flag) { given[f.Name] = true })
	for name, value := range map[string]string{"rapid.checks": checks, "rapid.steps": "30"} {
		if !given[name] {
			require.NoError(t, flag.Lookup(name).Value.Set(value))
		}
	}
}

// TestModel compares files with slices of bytes: on the mount that writes after every step,
// and on the other after a close.
func TestModel(t *testing.T) {
	quick(t, "5")
	t.Run("plain", func(t *testing.T) { testModel(t, nil) })
	t.Run("encrypted", func(t *testing.T) { testModel(t, testKey) })
}

func testModel(t *testing.T, key *xgcm.Key) {
	synctest.Test(t, func(t *testing.T) {
		rapid.Check(struct{ rapid.TB }{t}, func(t *rapid.T) { // without its deadline, which is not of this time
			m := &model{env: newEnv(t)}
			m.key = key
			m.mount()
			m.mount()
			defer func() { // else a failure leaves goroutines
				for _, fs := range m.mounts {
					fs.stop()
					fs.tasks.Wait()
				}
			}()
			m.reopen(t)
			t.Repeat(map[string]func(*rapid.T){
				"write": m.random, "write more": m.random, "sequence": m.sequence, "append": m.append, "truncate": m.truncate,
				"punch": m.punch, "copy": m.copy, "set": m.set, "sync": m.sync, "wait": m.wait, "reopen": m.reopen, "": m.check,
			})
			m.mem.LoseReplies(0)
			m.reopen(t)
			m.check(t)
			for i := range m.open {
				m.done(m.open[i])
			}
			m.close()
		})
	})
}

func (m *model) pick(t *rapid.T) int { return rapid.IntRange(0, 1).Draw(t, "file") }

func offset(t *rapid.T) int {
	base := rapid.SampledFrom([]int{0, 0, 4096, 1 << 20, machine.ChunkSize - 5}).Draw(t, "near")
	return base + rapid.IntRange(0, 20).Draw(t, "off")*rapid.SampledFrom([]int{1, 1000}).Draw(t, "times")
}

func length(t *rapid.T) int {
	return rapid.SampledFrom([]int{1, 10, 3000, machine.MaxInline, 100_000, 1 << 20}).Draw(t, "bytes")
}

func (m *model) write(i, off, n int) {
	m.stamp++
	b := bytes.Repeat(noise(m.stamp, 101), n/101+1)[:n]
	if short := off + n - len(m.files[i]); short > 0 {
		m.files[i] = append(m.files[i], make([]byte, short)...)
	}
	copy(m.files[i][off:], b)
	m.env.write(m.open[i], int64(off), b)
}

func (m *model) random(t *rapid.T) { m.write(m.pick(t), offset(t), length(t)) }

func (m *model) sequence(t *rapid.T) {
	i, off, n := m.pick(t), offset(t), length(t)
	for range rapid.IntRange(2, 9).Draw(t, "writes") {
		m.write(i, off, n)
		off += n
	}
}

func (m *model) append(t *rapid.T) {
	i := m.pick(t)
	for range rapid.IntRange(1, 3).Draw(t, "appends") {
		m.stamp++
		b := noise(m.stamp, min(length(t), 20_000))
		m.files[i] = append(m.files[i], b...)
		m.env.write(m.open[i], -1, b)
	}
}

func (m *model) truncate(t *rapid.T) {
	i, size := m.pick(t), offset(t)
	m.files[i] = append(m.files[i][:min(size, len(m.files[i]))], make([]byte, max(0, size-len(m.files[i])))...)
	_, err := m.mounts[m.at].SetAttr(ctx, &machine.SetAttr{Ino: m.open[i].n.no, Set: machine.SetSize, Size: uint64(size)})
	require.NoError(t, err)
}

// set sets attributes, behind what was written: every mount sees both then.
func (m *model) set(t *rapid.T) {
	i, mode, mtime := m.pick(t), rapid.SampledFrom([]uint16{0o600, 0o666}).Draw(t, "mode"), rapid.Int64().Draw(t, "mtime")
	n := m.open[i].n.no
	_, err := m.mounts[m.at].SetAttr(ctx, &machine.SetAttr{Ino: n, Set: machine.SetMode | machine.SetMtime, Mode: mode, Mtime: mtime})
	require.NoError(t, err)
	for _, fs := range m.mounts {
		a, err := fs.Attr(ctx, n)
		require.NoError(t, err)
		require.Equal(t, []any{uint64(len(m.files[i])), mode, mtime}, []any{a.Size, a.Mode, a.Mtime})
	}
}

func (m *model) punch(t *rapid.T) {
	i, off, n := m.pick(t), offset(t), length(t)
	if off < len(m.files[i]) {
		clear(m.files[i][off:min(off+n, len(m.files[i]))])
	}
	require.NoError(t, m.open[i].Allocate(ctx, int64(off), int64(n), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE))
}

func (m *model) copy(t *rapid.T) {
	from, off := offset(t), offset(t)
	n, err := m.open[0].Copy(ctx, m.open[1], int64(from), int64(off), int64(length(t)))
	require.NoError(t, err)
	if n == 0 {
		return
	}
	if short := off + int(n) - len(m.files[1]); short > 0 {
		m.files[1] = append(m.files[1], make([]byte, short)...)
	}
	copy(m.files[1][off:], m.files[0][from:from+int(n)])
}

func (m *model) sync(t *rapid.T) { require.NoError(t, m.open[m.pick(t)].Sync(ctx)) }

func (m *model) wait(t *rapid.T) {
	m.mem.LoseReplies(rapid.IntRange(0, 5).Draw(t, "lost replies"))
	time.Sleep(time.Duration(rapid.IntRange(0, 5000).Draw(t, "ms")) * time.Millisecond)
}

func (m *model) reopen(t *rapid.T) {
	m.at = rapid.IntRange(0, 1).Draw(t, "mount")
	for i, name := range []string{"a", "b"} {
		if m.open[i] != nil {
			m.done(m.open[i])
		}
		m.open[i] = m.create(m.mounts[m.at], name, 0)
	}
}

func (m *model) check(t *rapid.T) {
	for i, f := range m.open {
		a, err := m.mounts[m.at].Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.Equal(t, uint64(len(m.files[i])), a.Size)
		off := rapid.IntRange(0, len(m.files[i])).Draw(t, "from")
		got := m.read(f, int64(off), 1<<20)
		want := m.files[i][off:min(off+1<<20, len(m.files[i]))]
		if !bytes.Equal(want, got) {
			k := 0
			for k < len(want) && k < len(got) && want[k] == got[k] {
				k++
			}
			t.Fatalf("file %d has %d bytes; of %d from %d on, %d came and the first wrong one is %d", i, len(m.files[i]), len(want), off, len(got), k)
		}
	}
}
