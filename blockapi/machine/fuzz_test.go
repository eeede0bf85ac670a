package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/wire/wiretest"
	"github.com/cairn-storage/cairn/store"
)

func FuzzRows(f *testing.F) { wiretest.FuzzRows(f, rowFormats()) }

// FuzzCommands runs arbitrary bytes as a command and as a query on a family
// that has something of everything: no panic, no internal error, and the counts
// stay true.
func FuzzCommands(f *testing.F) {
	for _, m := range messageFormats(f) {
		f.Add(m.Bytes)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		e := newEnv(t)
		v := e.create(1)
		e.flush(v, at{0, 1}, at{0, 2}, at{1, 0})
		clone := e.clone(e.snapshot(v))
		e.flush(v, at{0, 2})
		e.flush(clone, at{0, 1})
		e.deleteSnapshot(e.snapshot(clone))
		_, err := e.s.Do(ctx, e.ns, Key, b)
		wiretest.Harmless(t, err)
		if len(b) > 0 {
			_, err = e.s.Ask(ctx, e.ns, Key, b)
			wiretest.Harmless(t, err)
		}
		e.audit()
	})
}

// FuzzReplies decodes arbitrary bytes as replies, as a client of a faulty peer
// must.
func FuzzReplies(f *testing.F) {
	replies := []func() wirer{
		func() wirer { return &Takeover{} }, func() wirer { return &PageMap{} }, func() wirer { return &Blocks{} },
		func() wirer { return &Sparse{} }, func() wirer { return &Snapshots{} }, func() wirer { return &Volumes{} },
		func() wirer { return &Flushed{} }, func() wirer { return &Compacted{} },
	}
	e := newEnv(f)
	b := e.create(1)
	e.flush(b, at{0, 1}, at{0, 2})
	p, err := e.c.PageMap(ctx, e.ns, Target{Branch: b}, 0, 1)
	require.NoError(f, err)
	f.Add(uint8(1), encode(p))
	f.Add(uint8(0), encode(e.claim(b)))
	f.Fuzz(func(t *testing.T, kind uint8, b []byte) {
		_ = decode(b, replies[int(kind)%len(replies)](), store.KindInternal, "reply")
	})
}
