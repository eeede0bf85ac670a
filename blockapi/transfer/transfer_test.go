package transfer

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/store"
)

func (e *env) export(a *Archive, s *snapshot) *Progress {
	e.t.Helper()
	p := &Progress{}
	require.NoError(e.t, a.Export(e.t.Context(), s.Snapshot, s, p))
	return p
}

// requireImports reads a snapshot back and compares it with the model.
func (e *env) requireImports(a *Archive, s *snapshot) {
	e.t.Helper()
	x, err := a.Find(e.t.Context(), s.ID)
	require.NoError(e.t, err)
	require.Equal(e.t, s.Snapshot, x.Snapshot)
	got := newRestored()
	require.NoError(e.t, a.Import(e.t.Context(), x, got, &Progress{}))
	want := maps.Clone(s.chunks)
	maps.DeleteFunc(want, func(_ int, n uint64) bool { return n == 0 })
	require.Equal(e.t, want, got.chunks)
}

// TestOnlyChangesAreSent exports a volume that changes and grows, with a cluster that can
// tell what has changed and with one that has forgotten the older snapshots.
func TestOnlyChangesAreSent(t *testing.T) {
	for name, known := range map[string]bool{"changes known": true, "changes unknown": false} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			a := e.archive("backups", offsite.NewKey([]byte("secret")))
			v := newVolume("1", 2)
			v.chunks = map[int]uint64{0: 1, 1: 2, 255: 3, 256: 4, 300: 5}
			first := v.snapshot()
			require.EqualValues(t, 5*ChunkSize, e.export(a, first).Read.Load())
			before := len(e.data("backups"))

			v.gib = 3
			v.chunks[1], v.chunks[300], v.chunks[600] = 7, 0, 8
			second := v.snapshot()
			if known {
				second.known = []*snapshot{first}
			}
			e.days.Add(1) // nothing is found by its name of today
			e.export(a, second)
			if known {
				require.EqualValues(t, 3, second.reads.Load())
			}
			// Maps and manifests are smaller.
			data := 0
			for _, k := range e.data("backups")[before:] {
				if e.size("backups", k) > 1000 {
					data++
				}
			}
			require.Equal(t, 2, data, "objects with data")
			e.requireImports(a, first)
			e.requireImports(a, second)

			again := e.export(a, second)
			require.Zero(t, again.Read.Load())
			require.Zero(t, again.Sent.Load())
			all, err := a.List(t.Context())
			require.NoError(t, err)
			require.Len(t, all, 2)
			require.Equal(t, Complete, all[1].State)
			require.EqualValues(t, 5*ChunkSize, all[1].Data)
		})
	}
}

func (e *env) size(bucket, key string) int64 {
	out, err := e.client.HeadObject(e.t.Context(), &s3.HeadObjectInput{Bucket: &bucket, Key: &key})
	require.NoError(e.t, err)
	return *out.ContentLength
}

// TestBrokenOffAnywhere ends an export at each of its requests, and goes on.
func TestBrokenOffAnywhere(t *testing.T) {
	e := newEnv(t)
	v := newVolume("1", 3)
	v.chunks = map[int]uint64{0: 1, 1: 2, 300: 3, 600: 4}
	for cut := int64(1); ; cut++ {
		bucket := fmt.Sprintf("cut-%d", cut)
		e.bucket(bucket)
		a := e.archive(bucket, nil)
		s := v.snapshot()
		var n atomic.Int64
		e.during(func(*http.Request) bool { return n.Add(1) < cut })
		err := a.Export(t.Context(), s.Snapshot, s, &Progress{})
		e.during(nil)
		if err == nil {
			require.Greater(t, cut, int64(15))
			return
		}
		require.Equal(t, store.KindUnavailable, store.KindOf(err))
		require.ErrorContains(t, err, "run the command again")
		_, err = a.Find(t.Context(), s.ID)
		if err == nil { // only the answer was lost
			e.requireImports(a, s)
			continue
		}
		all, err := a.List(t.Context())
		require.NoError(t, err)
		saved := 0
		if len(all) > 0 {
			require.Equal(t, Incomplete, all[0].State)
			saved = all[0].Done
		}
		s.reads.Store(0)
		e.export(a, s)
		require.LessOrEqual(t, s.reads.Load(), int64([]int{4, 2, 1, 0}[saved]), "what was saved is not read again")
		e.requireImports(a, s)
	}
}

// TestOthersBesideAnExport exports a snapshot that shares data with an older one. Before each
// of its requests that one is deleted, and what nobody names is collected: at once, after days
// in which the export stood still, or so slowly that the export ends before.
func TestOthersBesideAnExport(t *testing.T) {
	e := newEnv(t)
	for _, how := range []string{"at-once", "late", "slowly"} {
		for at, more := int64(1), true; more; at++ {
			bucket := fmt.Sprintf("%s-%d", how, at)
			e.bucket(bucket)
			a := e.archive(bucket, nil)
			v := newVolume("1", 2)
			v.chunks = map[int]uint64{0: 1, 1: 2, 300: 3}
			first := v.snapshot()
			e.export(a, first)
			e.days.Add(5)
			v.chunks[1] = 4
			second := v.snapshot(first)
			clean := newCleaner(a, how == "slowly")
			var n atomic.Int64
			e.during(func(r *http.Request) bool {
				clean.hold(r)
				if n.Add(1) == at {
					if how == "late" {
						e.days.Add(8)
					}
					require.NoError(t, a.Delete(t.Context(), first.ID))
					clean.run(t.Context())
				}
				return true
			})
			err := a.Export(t.Context(), second.Snapshot, second, &Progress{})
			more = n.Load() >= at
			require.NoError(t, clean.wait())
			e.during(nil)
			if how == "late" && store.Is(err, store.KindTimeout) {
				e.export(a, second)
			} else {
				require.NoError(t, err, "%s, request %d", how, at)
			}
			e.requireImports(a, second)
		}
	}
	// All that is left of a deleted snapshot goes in the end.
	a := e.archive("at-once-1", nil)
	require.NoError(t, a.Delete(t.Context(), "snap-12"))
	e.days.Add(forgotten + 1)
	_, err := a.Clean(t.Context())
	require.NoError(t, err)
	require.Empty(t, e.keys("at-once-1"))
}

// cleaner runs Clean, and can hold it before it deletes the first data.
type cleaner struct {
	a       *Archive
	slow    bool
	reached chan struct{} // closed when it would delete, or is done
	once    sync.Once
	goOn    chan struct{}
	done    chan error
}

func newCleaner(a *Archive, slow bool) *cleaner {
	return &cleaner{a: a, slow: slow, reached: make(chan struct{}), goOn: make(chan struct{}), done: make(chan error, 1)}
}

// run returns when Clean is held or done.
func (c *cleaner) run(ctx context.Context) {
	go func() {
		_, err := c.a.Clean(ctx)
		c.done <- err
		c.once.Do(func() { close(c.reached) })
	}()
	<-c.reached
}

func (c *cleaner) hold(r *http.Request) {
	if c.slow && r.Method == http.MethodDelete && strings.Contains(r.URL.Path, "/data/") {
		c.once.Do(func() { close(c.reached) })
		<-c.goOn
	}
}

// wait lets Clean end, if it was run.
func (c *cleaner) wait() error {
	close(c.goOn)
	select {
	case <-c.reached:
		return <-c.done
	default:
		return nil
	}
}

// TestDamageIsNamed changes, moves and loses objects.
func TestDamageIsNamed(t *testing.T) {
	for name, key := range map[string]*offsite.Key{"plain": nil, "sealed": offsite.NewKey([]byte("secret"))} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			a := e.archive("backups", key)
			v := newVolume("1", 1)
			v.chunks = map[int]uint64{0: 1, 1: 2}
			s := v.snapshot()
			e.export(a, s)
			x, err := a.Find(t.Context(), "")
			require.NoError(t, err)
			for _, k := range e.data("backups") {
				b, err := a.bucket.Get(t.Context(), k, nil)
				require.NoError(t, err)
				bad := append([]byte(nil), b...)
				bad[len(bad)/2] ^= 1
				for what, spoil := range map[string]func() error{
					"is missing":   func() error { return a.bucket.Delete(t.Context(), k) },
					"its contents": func() error { return a.bucket.Put(t.Context(), k, bad) },
				} {
					require.NoError(t, spoil())
					err = a.Import(t.Context(), x, newRestored(), &Progress{})
					if err != nil { // else it is the manifest of a save
						require.Equal(t, store.KindCorrupt, store.KindOf(err))
						require.ErrorContains(t, err, "s3://backups/"+k)
						require.ErrorContains(t, err, what)
					}
				}
				// What is missing is stored again.
				require.NoError(t, a.bucket.Delete(t.Context(), k))
				e.export(a, s)
				e.requireImports(a, s)
				require.NoError(t, a.bucket.Put(t.Context(), k, b))
			}
		})
	}
}

// TestKeys looks at an archive with another key, and at what the store sees.
func TestKeys(t *testing.T) {
	e := newEnv(t)
	key := offsite.NewKey([]byte("secret"))
	v := newVolume("1", 1)
	v.chunks = map[int]uint64{0: 1}
	s := v.snapshot()
	e.export(e.archive("backups", key), s)
	for _, other := range []*offsite.Key{nil, offsite.NewKey([]byte("other"))} {
		_, err := e.archive("backups", other).Find(t.Context(), s.ID)
		require.Equal(t, store.KindNotFound, store.KindOf(err))
		require.ErrorContains(t, err, "a different key")
	}
	plain := make([]byte, ChunkSize)
	content(plain, 1)
	a := e.archive("backups", nil)
	for _, k := range e.keys("backups") {
		b, err := a.bucket.Get(t.Context(), k, nil)
		require.NoError(t, err)
		require.NotContains(t, string(b), string(plain[:100]))
		require.NotContains(t, string(b), s.Volume)
	}
	// What a volume wrote is no manifest, wherever it is moved.
	packed := key.Pack(nil, []byte(`{}`), asData)
	_, err := key.Unpack(nil, packed, asManifest)
	require.Error(t, err)
}

// TestExportsAtOnce runs several, also of the same snapshot.
func TestExportsAtOnce(t *testing.T) {
	e := newEnv(t)
	var all []*snapshot
	for _, id := range []string{"1", "2"} {
		v := newVolume(id, 2)
		v.chunks = map[int]uint64{0: 1, 1: 2, 300: 3}
		s := v.snapshot()
		all = append(all, s, &snapshot{Snapshot: s.Snapshot, chunks: s.chunks})
	}
	var g errgroup.Group
	for _, s := range all {
		g.Go(func() error { return e.archive("backups", nil).Export(t.Context(), s.Snapshot, s, &Progress{}) })
	}
	require.NoError(t, g.Wait())
	for _, s := range all {
		e.requireImports(e.archive("backups", nil), s)
	}
	data := 0
	for _, k := range e.data("backups") {
		if e.size("backups", k) > 1000 {
			data++
		}
	}
	require.Equal(t, 3, data, "volumes share what is the same")
	require.NotContains(t, strings.Join(e.keys("backups"), " "), running)
}

// TestExportDeletesNothing exports with a key that may not delete.
func TestExportDeletesNothing(t *testing.T) {
	e := newEnv(t)
	a := e.archive("backups", nil)
	v := newVolume("1", 1)
	v.chunks = map[int]uint64{0: 1}
	first := v.snapshot()
	e.during(func(r *http.Request) bool { return r.Method != http.MethodDelete })
	e.export(a, first)
	v.chunks[0] = 2
	second := v.snapshot(first)
	e.export(a, second)
	e.during(nil)
	e.requireImports(a, first)
	e.requireImports(a, second)
	all, err := a.List(t.Context())
	require.NoError(t, err)
	require.Len(t, all, 2)
	require.Equal(t, []string{Complete, Complete}, []string{all[0].State, all[1].State})
}
