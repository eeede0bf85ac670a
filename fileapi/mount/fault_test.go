package mount

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// Whatever is away for a minute, applications wait, and nothing is lost or there twice.
func TestOutage(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var until atomic.Int64
		away := func() error {
			if time.Now().UnixNano() < until.Load() {
				return store.Errorf(store.KindUnavailable, "test", "no quorum")
			}
			return nil
		}
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(context.Context, []byte, []byte) error { return away() }
			f.BeforeAsk = func(context.Context, []byte, []byte) error { return away() }
			f.BeforePut = func(context.Context, store.Owner, []byte) error { return away() }
			f.BeforeGet = func(context.Context, store.Ref, int, int) error { return away() }
		})
		f, log := e.create(a, "f", 0), e.create(a, "log", 0)
		data, lines := noise(1, 6<<20), []byte(nil)
		for i := range 6 {
			until.Store(time.Now().Add(time.Minute).UnixNano())
			e.write(f, int64(i)<<20, data[i<<20:(i+1)<<20])
			e.write(log, -1, []byte{'a' + byte(i)})
			lines = append(lines, 'a'+byte(i))
			require.NoError(t, f.Sync(ctx))
			require.NoError(t, log.Sync(ctx))
			until.Store(time.Now().Add(time.Minute).UnixNano())
			require.True(t, bytes.Equal(data[:(i+1)<<20], e.read(f, 0, len(data))))
			until.Store(time.Now().Add(time.Minute).UnixNano())
			_, err := a.Make(ctx, &machine.Make{Dir: machine.Root, Name: string(lines), Type: machine.TypeDir, Mode: 0o755, Exclusive: true})
			require.NoError(t, err)
		}
		e.done(f)
		e.done(log)
		require.Equal(t, lines, e.content(a, "log"))
	})
}

// A command whose outcome is unknown is repeated if that does no harm.
func TestUnknownOutcomes(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var lose atomic.Int32
		a := e.mount(func(f *memstore.Faulty) {
			f.AfterDo = func(context.Context, []byte, []byte) error {
				if lose.Add(-1) >= 0 {
					return store.Errorf(store.KindTimeout, "test", "the reply is lost")
				}
				return nil
			}
		})
		f := e.create(a, "f", 0)
		for i, size := range []int{100, 20_000, 5 << 20} {
			data := noise(uint64(i), size)
			e.write(f, 0, data)
			lose.Store(3)
			require.NoError(t, f.Sync(ctx))
			require.True(t, bytes.Equal(data, e.read(f, 0, size)))
		}
		require.Equal(t, 2, e.mem.Stats().Referenced, "what the first commands named is let go")
		lose.Store(1)
		e.write(f, -1, []byte("x"))
		requireFails(t, f.Sync(ctx), store.KindTimeout, "")
		require.NoError(t, f.Sync(ctx), "it is told once")
		e.done(f)
	})
}

// A file that cannot be kept says so where applications look.
func TestNoSpace(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		require.NoError(t, a.rows.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 1000}}))
		f := e.create(a, "f", 0)
		e.write(f, 0, noise(1, 2000))
		time.Sleep(2 * maxAge)
		requireFails(t, f.Flush(ctx, 1), store.KindNoSpace, machine.ReasonSpace)
		require.NoError(t, f.Flush(ctx, 1))
		e.write(f, 0, noise(1, 500))
		e.done(f)
	})
}

// Writers wait when the blobs are away and the memory is full, and go on.
func TestMemoryIsBounded(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		began := time.Now()
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforePut = func(context.Context, store.Owner, []byte) error {
				if time.Since(began) < time.Minute {
					return store.Errorf(store.KindUnavailable, "test", "not now")
				}
				return nil
			}
		})
		data := noise(1, 1<<20)
		f := e.create(a, "f", 0)
		most := int64(0)
		for i := range 60 {
			e.write(f, int64(i)<<20, data)
			a.memory.mu.Lock()
			most = max(most, a.memory.used)
			a.memory.mu.Unlock()
		}
		require.GreaterOrEqual(t, time.Since(began), time.Minute)
		require.LessOrEqual(t, most, a.cfg.Memory+maxPiece)
		e.done(f)
		a.memory.mu.Lock()
		defer a.memory.mu.Unlock()
		require.Zero(t, a.memory.used)
	})
}

// A reader whose blob was deleted under him looks where the bytes are now.
func TestMovedBytes(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var gone atomic.Int32
		b := e.mount(func(f *memstore.Faulty) {
			f.BeforeGet = func(_ context.Context, ref store.Ref, _, _ int) error {
				if gone.Add(-1) >= 0 {
					return &store.Error{Op: "test", Kind: store.KindNotFound, Resource: ref.Blob.String()}
				}
				return nil
			}
		})
		data := noise(1, 100_000)
		f := e.create(b, "f", 0)
		e.write(f, 0, data)
		require.NoError(t, f.Sync(ctx))
		gone.Store(2)
		require.Equal(t, data, e.read(f, 0, len(data)))
		gone.Store(1000)
		_, err := f.Read(ctx, make([]byte, 10), 0)
		requireFails(t, err, store.KindCorrupt, "")
		e.done(f)
	})
}

// Who closes a mount whose store is away is told what he loses.
func TestCloseWithoutAStore(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var away atomic.Bool
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(context.Context, []byte, []byte) error {
				if away.Load() {
					return store.Errorf(store.KindUnavailable, "test", "away")
				}
				return nil
			}
		})
		e.forget(a)
		f := e.create(a, "f", 0)
		away.Store(true)
		e.write(f, 0, noise(1, 9<<20))
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		requireFails(t, a.Close(limited), store.KindTimeout, "")
	})
}

// A sequential reader finds what comes next in memory.
func TestReadAhead(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var gets atomic.Int32
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeGet = func(_ context.Context, _ store.Ref, _, n int) error {
				if n == 1<<16 {
					gets.Add(1)
				}
				time.Sleep(10 * time.Millisecond)
				return nil
			}
		})
		data := noise(1, 12<<20)
		f := e.create(a, "f", 0)
		e.write(f, 0, data)
		require.NoError(t, f.Sync(ctx))
		for at := 0; at < len(data); at += 1 << 16 {
			require.True(t, bytes.Equal(data[at:at+1<<16], e.read(f, int64(at), 1<<16)))
		}
		require.Less(t, gets.Load(), int32(40), "of 192 reads, so many waited for a blob alone")
		e.done(f)
	})
}
