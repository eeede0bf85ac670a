package mover_test

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/mover"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var (
	ctx     = context.Background()
	ns      = store.MakeNS(store.KindObject, 1)
	errDied = errors.New("the mover died")

	toIA      = machine.Transition{StorageClass: "STANDARD_IA", Class: store.ClassWide, Tell: machine.Transitioned}
	toOneZone = machine.Transition{StorageClass: "ONEZONE_IA", Class: store.ClassOneZone, Tell: machine.Transitioned}
	toGlacier = machine.Transition{StorageClass: "GLACIER", Class: store.ClassArchive, Tell: machine.Transitioned}
	toDeep    = machine.Transition{StorageClass: "DEEP_ARCHIVE", Class: store.ClassArchive, Tell: machine.Transitioned}
)

const key = "k"

// world is one key of a bucket that has events, on a store that remembers the class of each blob.
type world struct {
	*memstore.Store
	t       require.TestingT
	rules   machine.Rules
	objects *machine.Client
	now     time.Time
	classes map[store.BlobID]store.Class
	alike   bool // the wide class is kept as the standard one
	copies  int
	// meanwhile, if set, runs before each copy and each command of a move, which fails by its error.
	meanwhile func() error
}

func newWorld(t require.TestingT, versioning machine.Versioning) *world {
	w := &world{Store: memstore.New(machine.New()), t: t, now: time.Unix(1_800_000_000, 0), classes: map[store.BlobID]store.Class{}}
	w.SetClock(func() time.Time { return w.now })
	w.rules = machine.Rules{Gen: 1, Versioning: versioning, Events: true}
	w.objects = machine.NewClient(w.Store).Under(w.rules, machine.Cause{})
	return w
}

func (w *world) InClass(ref store.Ref, class store.Class) bool {
	has := w.classes[ref.Blob]
	return has == class || w.alike && has == store.ClassStandard && class == store.ClassWide
}

func (w *world) place(class store.Class, payload []byte) store.Placed {
	p, err := w.Put(ctx, store.Owner{NS: ns, Key: []byte(key)}, class, bytes.Clone(payload))
	require.NoError(w.t, err)
	w.classes[p.Blob] = class
	return p
}

// body cuts data into blobs of a size; 0 keeps it in the row.
func (w *world) body(data []byte, size int) (b machine.Body) {
	if size == 0 {
		return machine.Body{Inline: data}
	}
	for ; len(data) > 0; data = data[min(size, len(data)):] {
		b.Placed = append(b.Placed, w.place(store.ClassStandard, data[:min(size, len(data))]))
	}
	return b
}

func (w *world) put(data []byte, blobSize int) machine.VersionID {
	info, err := w.objects.Put(ctx, ns, key, &machine.Put{Body: w.body(data, blobSize), Size: int64(len(data)), MD5: md5.Sum(data)})
	require.NoError(w.t, err)
	return info.Version
}

// upload makes an object of parts, which are not numbered in a row.
func (w *world) upload(blobSizes []int, parts ...[]byte) machine.VersionID {
	id, err := w.objects.CreateUpload(ctx, ns, key, &machine.Upload{})
	require.NoError(w.t, err)
	var list []machine.CompletePart
	for i, data := range parts {
		p := &machine.PutPart{Body: w.body(data, blobSizes[i]), Number: 2*i + 3, Size: int64(len(data)), MD5: md5.Sum(data)}
		_, err := w.objects.PutPart(ctx, ns, key, id, p)
		require.NoError(w.t, err)
		list = append(list, machine.CompletePart{Number: p.Number, ETag: fmt.Sprintf("%x", p.MD5)})
	}
	info, err := w.objects.Complete(ctx, ns, key, id, &machine.Complete{Parts: list})
	require.NoError(w.t, err)
	return info.Version
}

// run returns all plain bytes of a piece.
func (w *world) run(p machine.Piece) []byte {
	if p.Data != nil {
		return p.Data
	}
	got, err := w.Get(ctx, p.Ref, 0, p.Stored())
	require.NoError(w.t, err)
	defer got.Release()
	stored := bytes.Join(got.Parts(), nil)
	if p.Frame.Codec == frame.Raw {
		return stored
	}
	plain := make([]byte, p.Frame.Size)
	require.NoError(w.t, frame.Expand(plain, stored))
	return plain
}

func (w *world) read(o *machine.Object) (data []byte) {
	for _, p := range o.Pieces {
		data = append(data, w.run(p)...)
	}
	return data
}

func (w *world) object(v machine.VersionID) (*machine.Object, error) {
	return w.objects.Get(ctx, ns, key, machine.Window{Of: v, Len: -1})
}

func (w *world) interrupt() error {
	if w.meanwhile == nil {
		return nil
	}
	return w.meanwhile()
}

func (w *world) move(v machine.VersionID, to machine.Transition) error {
	hook := func(context.Context, []byte, []byte) error { return w.interrupt() }
	rows := &memstore.Faulty{Store: w.Store, BeforeDo: hook, AfterDo: hook}
	m := mover.Move{Objects: machine.NewClient(rows).Under(w.rules, machine.Cause{}), Blobs: w, NS: ns, Key: key, Version: v, To: to}
	m.Copy = func(_ context.Context, _ *machine.Record, p machine.Piece, class store.Class, compress bool) (store.Placed, frame.Frame, error) {
		if err := w.interrupt(); err != nil {
			return store.Placed{}, frame.Frame{}, err
		}
		w.copies++
		run := w.run(p)
		f := frame.Frame{Size: uint32(len(run))}
		if compress {
			run, f.Codec = frame.Compress(make([]byte, len(run)), run)
		}
		return w.place(class, run), f, nil
	}
	return m.Run(ctx)
}

func (w *world) transitions() (n int) {
	changes, _, err := w.objects.Outbox(ctx, ns, machine.Events, nil, machine.MaxPage)
	require.NoError(w.t, err)
	for _, c := range changes {
		if c.Kind == machine.Transitioned {
			n++
		}
	}
	return n
}

func text(n int) []byte {
	var b bytes.Buffer
	for i := 0; b.Len() < n; i++ {
		fmt.Fprintf(&b, "line %d of an object of %d bytes, %0200d\n", i, n, 0)
	}
	return b.Bytes()[:n]
}

// S3-05: a transition changes the class and where the bytes are, and nothing else.
func TestEveryKindOfBodyMoves(t *testing.T) {
	first, last := text(machine.MinPart), text(100)
	for name, c := range map[string]struct {
		make  func(*world) machine.VersionID
		blobs int
	}{
		"empty":    {func(w *world) machine.VersionID { return w.put(nil, 0) }, 0},
		"inline":   {func(w *world) machine.VersionID { return w.put(last, 0) }, 0},
		"refs":     {func(w *world) machine.VersionID { return w.put(text(3000), 1000) }, 3},
		"manifest": {func(w *world) machine.VersionID { return w.put(text(150_000), 1000) }, 150},
		"parts":    {func(w *world) machine.VersionID { return w.upload([]int{64 << 10, 3 << 20, 0}, first, first, last) }, 82},
	} {
		w := newWorld(t, machine.Enabled)
		v := c.make(w)
		before, err := w.object(v)
		require.NoError(t, err)
		want := w.read(before)
		w.put([]byte("newer"), 0)
		w.now = w.now.Add(time.Minute)

		for range 2 {
			require.NoError(t, w.move(v, toGlacier), name)
		}
		require.Equal(t, []int{c.blobs, 1}, []int{w.copies, w.transitions()}, name)
		require.Len(t, w.GC(), c.blobs, name)
		after, err := w.object(v)
		require.NoError(t, err)
		require.True(t, bytes.Equal(want, w.read(after)), name)
		for _, p := range after.Pieces {
			require.True(t, p.Data != nil || w.classes[p.Ref.Blob] == store.ClassArchive && p.Stored() < p.Len/2, name)
		}
		before.StorageClass, before.Class, before.Stay.Since = "GLACIER", store.ClassArchive, store.TimeOf(w.now)
		require.Equal(t, before.Record, after.Record, name)

		require.NoError(t, w.move(v, toDeep), name)
		require.Equal(t, []int{c.blobs, 2}, []int{w.copies, w.transitions()}, "%s: only the name changes", name)
		require.NoError(t, w.Audit(), name)
	}
}

// A step ends with the last whole blob of its window.
func TestBlobsAcrossTheEndOfAStep(t *testing.T) {
	w := newWorld(t, machine.Unversioned)
	v := w.put(make([]byte, 70<<20), 7<<20)
	require.NoError(t, w.move(v, toIA))
	require.Equal(t, 10, w.copies)
}

func TestAMoveGoesOnWhereItWas(t *testing.T) {
	w := newWorld(t, machine.Unversioned)
	v := w.put(text(200_000), 1000)
	w.meanwhile = func() error {
		if w.copies == machine.MaxSwaps+10 {
			return errDied
		}
		return nil
	}
	require.ErrorIs(t, w.move(v, toIA), errDied)
	o, err := w.object(v)
	require.NoError(t, err)
	require.Empty(t, o.StorageClass)
	require.Zero(t, w.transitions())

	w.meanwhile, w.copies = nil, 0
	clear(w.classes) // the row alone tells
	require.NoError(t, w.move(v, toIA))
	require.Equal(t, 200-machine.MaxSwaps, w.copies)
}

// The first has a step behind it when another takes those blobs elsewhere, and dies.
func TestAMoveThatWasOvertakenDoesNotFinish(t *testing.T) {
	w := newWorld(t, machine.Unversioned)
	v := w.put(text((machine.MaxSwaps+1)*100), 100)
	w.meanwhile = func() error {
		if w.copies == machine.MaxSwaps+1 {
			w.meanwhile = func() error {
				if o, err := w.object(v); err != nil || o.Stay.To == store.ClassOneZone {
					return errDied
				}
				return nil
			}
			require.ErrorIs(t, w.move(v, toOneZone), errDied)
			w.meanwhile = nil
		}
		return nil
	}
	require.Equal(t, store.KindConflict, store.KindOf(w.move(v, toGlacier)))
	require.Zero(t, w.transitions())
}

func TestWhatIsAppendedMeanwhileMovesToo(t *testing.T) {
	w := newWorld(t, machine.Unversioned)
	v := w.put(text(2000), 1000)
	w.meanwhile = func() error {
		w.meanwhile = nil
		r, number, err := w.objects.NextPart(ctx, ns, key)
		require.NoError(t, err)
		_, err = w.objects.Append(ctx, ns, key, r.Stamp(), &machine.PutPart{Body: w.body(text(500), 500), Number: number, Size: 500})
		return err
	}
	require.NoError(t, w.move(v, toGlacier))
	o, err := w.object(v)
	require.NoError(t, err)
	require.Equal(t, append(text(2000), text(500)...), w.read(o))
	require.Equal(t, []any{"GLACIER", 3}, []any{o.StorageClass, w.copies})
}

func TestWhatIsKeptAlikeIsNotCopied(t *testing.T) {
	w := newWorld(t, machine.Unversioned)
	w.alike = true
	require.NoError(t, w.move(w.put(text(200_000), 1000), toIA))
	require.Equal(t, []int{0, 1}, []int{w.copies, w.transitions()})
}

// IT-1: an access while the object is on its way to an archive tier keeps it readable.
func TestAChangeOfTieringStopsAMove(t *testing.T) {
	w := newWorld(t, machine.Unversioned)
	v := w.put(text(3000), 1000)
	to := machine.Transition{Class: store.ClassArchive, Tiering: []byte("archived"), IfTiering: new([]byte)}
	w.meanwhile = func() error {
		_, err := w.objects.Update(ctx, ns, key, &machine.Update{Set: machine.AttrTiering, Meta: machine.Meta{Tiering: []byte("read")}})
		return err
	}
	require.Equal(t, store.KindConflict, store.KindOf(w.move(v, to)))
	require.Len(t, w.GC(), 3, "the copies")

	w.meanwhile, to.IfTiering, to.Tiering = nil, new([]byte("read")), []byte{}
	require.NoError(t, w.move(v, to))
	o, err := w.object(v)
	require.NoError(t, err)
	require.Empty(t, o.Tiering)
}

// Moves die, and are overtaken by others, by writes and by deletions, at any point. Every version
// has its bytes throughout, also for a reader who began before, and one that is not on its way has
// all its blobs in the class that it names (invariants 2, 4 and 17).
func TestModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, rapid.SampledFrom([]machine.Versioning{machine.Unversioned, machine.Enabled}).Draw(t, "versioning"))
		var ids []machine.VersionID
		live := map[machine.VersionID][]byte{}
		put := func() {
			if w.rules.Versioning == machine.Unversioned {
				clear(live)
			}
			data := text(60 * rapid.SampledFrom([]int{1, 4, 5, 2*machine.MaxSwaps + 1}).Draw(t, "blobs"))
			ids = append(ids, w.put(data, 60))
			live[ids[len(ids)-1]] = data
		}
		check := func() {
			for v, want := range live {
				o, err := w.object(v)
				require.NoError(t, err)
				require.True(t, bytes.Equal(want, w.read(o)))
				for _, p := range o.Pieces {
					require.True(t, o.Stay.Moved > 0 || w.classes[p.Ref.Blob] == o.Class, "a blob of %q", o.StorageClass)
				}
			}
		}
		var act func(depth int)
		move := func(v machine.VersionID, depth int) {
			to := rapid.SampledFrom([]machine.Transition{toIA, toOneZone, toGlacier, toDeep}).Draw(t, "to")
			calls, upset := rapid.SampledFrom([]int{-1, 0, 1, 4, 5, 64, 65, 66, 130, 131, 133}).Draw(t, "after"), false
			outer := w.meanwhile
			w.meanwhile = func() error {
				if calls--; calls != -1 {
					return nil
				}
				if upset = true; depth > 1 || rapid.Bool().Draw(t, "dies") {
					return errDied
				}
				act(depth + 1)
				return nil
			}
			err := w.move(v, to)
			w.meanwhile = outer
			switch o, gone := w.object(v); {
			case upset:
				require.True(t, err == nil || errors.Is(err, errDied) || store.Is(err, store.KindConflict) || store.Is(err, store.KindNotFound), "%v", err)
			case gone != nil:
				require.Equal(t, store.KindNotFound, store.KindOf(err))
			default:
				require.NoError(t, err)
				require.True(t, to.Reached(&o.Record))
			}
		}
		act = func(depth int) {
			v := ids[len(ids)-1-rapid.IntRange(0, len(ids)-1).Draw(t, "version")]
			switch rapid.IntRange(0, 7).Draw(t, "action") {
			case 6:
				put()
			case 7:
				_, err := w.objects.Delete(ctx, ns, key, machine.Removal{Of: v})
				require.NoError(t, err)
				delete(live, v)
			default:
				move(v, depth)
			}
			check()
		}
		put()
		for range 4 {
			done := w.Reading()
			reader, err := w.object(ids[len(ids)-1])
			want := live[ids[len(ids)-1]]
			act(0)
			w.now = w.now.Add(time.Hour)
			_, collectErr := w.Collect()
			require.NoError(t, collectErr)
			require.True(t, err != nil || bytes.Equal(want, w.read(reader)))
			done()
			check()
		}
		require.NoError(t, w.Audit())
	})
}
