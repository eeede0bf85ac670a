package compaction

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// deaths are the ways in which bytes die. Each returns how many stay live.
var deaths = map[string]func(e *env) (live int){
	"small overwrites": func(e *env) int {
		e.overwrite(e.file("f", mib), 512, 256, 24)
		return mib
	},
	"overwrites": func(e *env) int {
		e.overwrite(e.file("f", 6*mib), 64*kib, 32, 12)
		return 6 * mib
	},
	"overwrites of an odd size": func(e *env) int {
		e.overwrite(e.file("f", 5*mib), 300_001, 3, 20)
		return 5 * mib
	},
	"a third overwritten": func(e *env) int {
		e.write(e.file("f", 3*mib), mib, mib)
		return 3 * mib
	},
	"truncation": func(e *env) int {
		for i := range 5 {
			e.truncate(e.file(fmt.Sprint(i), mib), 1000)
		}
		return 5000
	},
	"holes": func(e *env) int {
		n := e.file("f", 5*mib)
		for off := 0; off < 5*mib; off += 16 * kib {
			e.punch(n, off, 12*kib)
		}
		return 5 * mib / 4
	},
	"small files in one blob": func(e *env) int {
		const count, size = 100, 20 * kib
		b := e.random(count * size)
		p := e.put(machine.Root, b)
		for i := range count {
			n := e.file(fmt.Sprint(i), 0)
			_, err := e.Rows.Write(ctx, &machine.Write{
				Caller: e.who, Ino: n, Home: machine.Root, Blobs: []store.Placed{p}, Slices: []machine.Slice{{Len: size, At: uint32(i * size)}},
			})
			require.NoError(e.t, err)
			e.expect(n, 0, b[i*size:][:size])
		}
		for i := range count {
			if i%10 != 0 {
				e.remove(fmt.Sprint(i))
			}
		}
		return count * size / 10
	},
	"clones of a part": func(e *env) int { // together they count more bytes than the blob has
		n := e.file("f", 2*mib)
		for i := range 8 {
			e.clone(n, mib, e.file(fmt.Sprint(i), 0), 0, 512*kib)
		}
		e.remove("f")
		return 512 * kib
	},
	"a copy within the file": func(e *env) int { // the number of bytes in extents stays the same
		n := e.file("f", 2*mib)
		e.clone(n, 0, n, mib, mib)
		return mib
	},
	"shared with snapshots": func(e *env) int {
		n := e.file("f", 2*mib)
		e.truncate(n, mib)
		for i := range 4 {
			e.snapshot(fmt.Sprint(i), "f")
			e.write(n, 10*kib, i*100*kib)
		}
		return mib + 40*kib
	},
	"a deleted snapshot": func(e *env) int {
		n := e.file("f", 2*mib)
		past := e.snapshot("s", "f")
		e.truncate(n, 200*kib)
		time.Sleep(restTime)
		require.NoError(e.t, e.Rows.DeleteSnapshot(ctx, &machine.DeleteSnapshot{Name: "s"}))
		delete(e.want, past)
		return 200 * kib
	},
	"a put through S3": func(e *env) int { // its blob lies in two chunks, and belongs to the directory
		b := e.random(6 * mib)
		a, err := e.Rows.Put(ctx, &machine.Put{
			Path: machine.Path{Dir: machine.Root, Names: []string{"f"}}, Blobs: []store.Placed{e.put(machine.Root, b)}, Home: machine.Root,
		})
		require.NoError(e.t, err)
		e.want[a.Ino] = b
		e.punch(a.Ino, mib, 4*mib)
		return 2 * mib
	},
}

func TestSpaceComesBack(t *testing.T) {
	for name, die := range deaths {
		for _, k := range []kind{plain, encrypted, unindexed} {
			if k == encrypted && name == "a put through S3" { // encrypted filesystems have no S3 view
				continue
			}
			t.Run(name+"/"+string(k), func(t *testing.T) {
				simulate(t, k, func(t *testing.T, e *env) {
					if k != unindexed {
						e.start()
					}
					live := die(e)
					require.Greater(t, e.kept(), live*13/10, "there is nothing to reclaim")
					before := e.attrs()
					p := e.start()
					time.Sleep(restTime)
					e.requireBound(live)
					require.Equal(t, before, e.attrs())

					time.Sleep(restTime)
					does := p.does.Load()
					e.check()
					require.Equal(t, does, p.does.Load(), "commands at rest")
				})
			})
		}
	}
}

// A large file that loses its name while nothing is mounted does not wait for the next tidying.
func TestRemovedFilesGoWithoutAMount(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		e.write(e.file("f", 0), kib, 0)
		a, err := e.Rows.Lookup(ctx, &e.who, machine.Root, "f")
		require.NoError(t, err)
		_, err = e.Rows.Write(ctx, &machine.Write{Caller: e.who, Ino: a.Ino, Size: 1 << 30})
		require.NoError(t, err)
		e.remove("f")
		require.NoError(t, e.Rows.CloseSession(ctx, &machine.CloseSession{Session: e.who.Session}))
		require.Equal(t, kib, e.kept())
		e.start()
		time.Sleep(restTime)
		require.Zero(t, e.kept())
	})
}

// Blobs that are too small for an erasure code are merged, even if they come one by one.
func TestSmallBlobsAreMerged(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		e.start()
		n := e.file("log", 0)
		for i := range 16 {
			e.write(n, 32*kib, i*32*kib)
			time.Sleep(restTime)
		}
		for _, x := range e.extents(n) {
			require.GreaterOrEqual(t, int(x.Blob.Len), machine.SmallBlob)
		}
		e.requireBound(512 * kib)
		e.check()
	})
}

func TestClassesAndFilesStayApart(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		classes := []store.Class{store.ClassStandard, store.ClassEconomy, store.ClassArchive}
		files := []machine.Ino{e.file("a", 0), e.file("b", 0)}
		for _, n := range files {
			for i, class := range classes {
				e.class = class
				e.write(n, mib, i*mib)
				e.punch(n, i*mib, 800*kib)
			}
		}
		e.start()
		time.Sleep(restTime)
		e.requireBound(6 * 224 * kib)
		for _, n := range files {
			for i, x := range e.extents(n) {
				require.Equal(t, classes[i], e.engine.class[x.Blob])
				require.Equal(t, x.Len, x.Blob.Len, "the blob has bytes of another file")
			}
		}
		e.check()
	})
}

func TestWorkFollowsTheGarbage(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		n := e.file("f", 0)
		for i := range 300 {
			e.write(e.file(fmt.Sprint(i), 0), kib, 0)
		}
		e.write(n, mib, 0)
		e.write(n, kib, 500)
		e.write(n, mib, machine.ChunkSize)
		p := e.start()
		time.Sleep(restTime)
		require.Zero(t, p.puts.Load(), "a dense blob was copied")

		p.asks.Store(0)
		p.does.Store(0)
		time.Sleep(time.Minute)
		require.LessOrEqual(t, p.asks.Load(), int64(25))
		require.Zero(t, p.does.Load())

		p.asks.Store(0)
		e.punch(n, machine.ChunkSize, 700*kib)
		time.Sleep(restTime)
		require.EqualValues(t, 1, p.puts.Load())
		require.Less(t, p.asks.Load(), int64(15))
	})
}

// While a filesystem is busy, nearly dead blobs are rewritten at once and the others later.
func TestBusyFilesystem(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		empty, full, hot := e.file("empty", mib), e.file("full", mib), e.file("hot", 0)
		e.truncate(empty, 200*kib)
		e.truncate(full, 700*kib)
		e.start()
		churn := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
				e.write(hot, 100, 0)
				e.punch(hot, 0, 90)
			}
		}
		churn(time.Minute)
		require.EqualValues(t, 200*kib, e.extents(empty)[0].Blob.Len)
		require.EqualValues(t, mib, e.extents(full)[0].Blob.Len)
		churn(20 * time.Minute)
		require.EqualValues(t, 700*kib, e.extents(full)[0].Blob.Len)
		e.check()
	})
}

// Files change between the copy and the switch.
func TestChangesDuringTheCopy(t *testing.T) {
	for name, change := range map[string]func(e *env, n machine.Ino) (live int){
		"overwrite":     func(e *env, n machine.Ino) int { e.write(n, 200*kib, 100*kib); return 400 * kib },
		"overwrite all": func(e *env, n machine.Ino) int { e.write(n, 400*kib, 0); return 400 * kib },
		"remove":        func(e *env, _ machine.Ino) int { e.remove("f"); return 0 },
		"snapshot":      func(e *env, n machine.Ino) int { e.snapshot("s", "f"); e.truncate(n, 0); return 400 * kib },
		"clone": func(e *env, n machine.Ino) int {
			e.clone(n, 7, e.file("g", 0), 1, 300*kib)
			e.remove("f")
			return 300 * kib
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, plain, func(t *testing.T, e *env) {
				n := e.file("f", mib)
				e.truncate(n, 400*kib)
				copied, changed := make(chan struct{}, 10), make(chan struct{})
				e.start(func(f *memstore.Faulty) {
					f.BeforePut = func(context.Context, store.Owner, []byte) error {
						copied <- struct{}{}
						<-changed
						return nil
					}
				})
				<-copied
				live := change(e, n)
				close(changed)
				time.Sleep(restTime)
				e.requireBound(live)
				e.check()
			})
		})
	}
}

// A worker dies at each of its calls in turn, before and after the effect. Another one finishes.
func TestCrashes(t *testing.T) {
	for calls, done := int64(0), false; !done; calls++ {
		simulate(t, unindexed, func(t *testing.T, e *env) {
			n := e.file("f", 512*kib)
			e.overwrite(n, 16*kib, 16, 4)
			e.snapshot("s", "f")
			e.truncate(e.file("g", 256*kib), 10*kib)
			var made atomic.Int64
			call := func() error {
				if made.Add(1) > calls {
					return store.Errorf(store.KindUnavailable, "call", "the process died")
				}
				return nil
			}
			e.start(func(f *memstore.Faulty) {
				f.BeforeDo = func(context.Context, []byte, []byte) error { return call() }
				f.AfterDo = f.BeforeDo
				f.BeforePut = func(context.Context, store.Owner, []byte) error { return call() }
				f.BeforeGet = func(context.Context, store.Ref, int, int) error { return call() }
			})
			time.Sleep(restTime)
			done = made.Load() <= calls
			e.start()
			e.check()
			e.engine.SetClock(func() time.Time { return time.Now().AddDate(0, 0, 2) }) // orphans go
			e.check()
			e.requireBound(522 * kib)
		})
		require.Less(t, calls, int64(200))
	}
}

// On a full cluster the worker tries the emptiest blob first, seldom, and resumes by itself when
// the reserve has room.
func TestFullCluster(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		for i, size := range []int{700, 400, 200, 300} {
			e.truncate(e.file(fmt.Sprint(i), mib), size*kib)
		}
		var room atomic.Bool
		p := e.start(func(f *memstore.Faulty) {
			f.BeforePut = func(ctx context.Context, _ store.Owner, b []byte) error {
				if room.Load() && capacity.UsesReserve(ctx) {
					return nil
				}
				if len(b) != 200*kib {
					t.Errorf("a copy of %d bytes came first", len(b))
				}
				return store.Errorf(store.KindNoSpace, "put blob", "the disks are full")
			}
		})
		time.Sleep(10 * time.Minute)
		require.Positive(t, p.puts.Load())
		require.Less(t, p.puts.Load(), int64(15))
		room.Store(true)
		time.Sleep(time.Minute + restTime)
		e.requireBound(1600 * kib)
		e.check()
	})
}

func TestUnreadableBlobHoldsUpNoOther(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		n := e.file("f", 0)
		for i := range 3 {
			e.write(n, mib, i*mib)
			e.punch(n, i*mib, 800*kib)
		}
		lost := e.extents(n)[1].Blob
		var back atomic.Bool
		e.start(func(f *memstore.Faulty) {
			f.BeforeGet = func(_ context.Context, ref store.Ref, _, _ int) error {
				if ref == lost && !back.Load() {
					return store.Errorf(store.KindUnavailable, "get blob", "too few disks")
				}
				return nil
			}
		})
		time.Sleep(restTime)
		require.Equal(t, mib+2*224*kib, e.kept())
		back.Store(true)
		e.check()
		e.requireBound(3 * 224 * kib)
	})
}

// A copy that does not read back as it was stored is never switched to.
func TestCopiesAreVerified(t *testing.T) {
	simulate(t, plain, func(t *testing.T, e *env) {
		n := e.file("f", mib)
		e.truncate(n, 200*kib)
		old := e.extents(n)[0].Blob
		p := e.start(func(f *memstore.Faulty) {
			f.BeforeGet = func(_ context.Context, ref store.Ref, _, _ int) error {
				if ref != old {
					e.engine.Damage(ref.Blob)
				}
				return nil
			}
		})
		e.check()
		require.Positive(t, p.puts.Load())
		require.Equal(t, mib, e.kept())
	})
}
