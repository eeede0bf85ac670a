package cluster

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// form is how an object is stored. A value's form is its remainder modulo forms.
type form = history.Value

const (
	asInline form = iota
	asCopies
	asPackable
	asCoded
	forms
)

var objectSizes = workload.Sizes(func(v history.Value) int {
	return [forms]int{asInline: 8, asCopies: 8, asPackable: 20_000, asCoded: 128<<10 + 1 + int(v%1000)}[v%forms]
})

// serial makes values and keys unique across all buckets.
var serial atomic.Int64

func newValue(f form) history.Value { return history.Value(serial.Add(1))*forms + f }

// recorder performs the operations of package history on a bucket, through a node's store.
type recorder struct {
	ns  store.NS
	log *history.Log

	mu    sync.Mutex
	names []string // of the keys from firstNamedKey on
	lost  []string // reads of rows whose blobs were gone
}

// firstNamedKey is above the keys that a workload chooses.
const firstNamedKey = 1 << 30

func newRecorder(bucket store.Name) *recorder {
	return &recorder{ns: store.MakeNS(store.KindObject, bucket.ID), log: history.NewLog()}
}

// key returns the number by which the history knows an object.
func (r *recorder) key(name string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.names, name) {
		r.names = append(r.names, name)
	}
	return firstNamedKey + slices.Index(r.names, name)
}

func (r *recorder) name(key int) string {
	if key < firstNamedKey {
		return fmt.Sprint("k", key)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.names[key-firstNamedKey]
}

// newWrite returns an operation that puts a new value.
func (r *recorder) newWrite(name string, f form) history.Op {
	return history.Op{Kind: history.Write, Key: r.key(name), Value: newValue(f)}
}

// do performs an operation once and fills in the response.
func (r *recorder) do(st store.Store, op *history.Op) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	switch {
	case op.Kind == history.Read:
		op.Value, err = r.get(ctx, st, r.name(op.Key))
	case op.Value == history.Absent:
		_, err = machine.NewClient(st).Delete(ctx, r.ns, r.name(op.Key), machine.Removal{})
	default:
		err = r.put(ctx, st, *op)
	}
	switch {
	case store.Is(err, store.KindPrecondition) || store.ReasonOf(err) == machine.ReasonKey:
		op.Refused = op.Kind == history.Swap
		return nil
	case store.Is(err, store.KindUnavailable):
		return errors.Join(history.ErrNoEffect, err)
	}
	return err
}

func (r *recorder) put(ctx context.Context, st store.Store, op history.Op) error {
	name := r.name(op.Key)
	data := objectSizes.Content(op.Value)
	p := &machine.Put{Size: int64(len(data)), MD5: md5.Sum(data), Body: machine.Body{Inline: data}}
	if op.Expect != history.Absent {
		p.Cond.ETag = fmt.Sprintf("%x", md5.Sum(objectSizes.Content(op.Expect)))
	} else {
		p.Cond.Absent = op.Kind == history.Swap
	}
	if op.Value%forms != asInline {
		placed, err := r.putBlob(ctx, st, name, data)
		if err != nil {
			return fmt.Errorf("%w: %v", history.ErrNoEffect, err)
		}
		p.Body = machine.Body{Placed: []store.Placed{placed}}
	}
	_, err := machine.NewClient(st).Put(ctx, r.ns, name, p)
	return err
}

func (r *recorder) putBlob(ctx context.Context, st store.Store, name string, data []byte) (store.Placed, error) {
	return st.Put(ctx, store.Owner{NS: r.ns, Key: []byte(name)}, store.ClassStandard, data)
}

// get reads an object, blob included.
func (r *recorder) get(ctx context.Context, st store.Store, name string) (history.Value, error) {
	o, err := machine.NewClient(st).Get(ctx, r.ns, name, machine.Whole)
	if err != nil {
		return history.Absent, err
	}
	p := o.Pieces[0]
	if p.Data != nil {
		return objectSizes.Identify(p.Data), nil
	}
	b, err := st.Get(ctx, p.Ref, p.Off, p.Len)
	if store.Is(err, store.KindNotFound) || store.Is(err, store.KindCorrupt) {
		r.mu.Lock()
		r.lost = append(r.lost, fmt.Sprintf("%s: %v", name, err))
		r.mu.Unlock()
	}
	if err != nil {
		return history.Absent, fmt.Errorf("read blob: %v", err)
	}
	defer b.Release()
	return objectSizes.Identify(slices.Concat(b.Parts()...)), nil
}

// known counts the operations whose outcome is known.
func (r *recorder) known() (n int) {
	for _, op := range r.log.Ops() {
		if op.Error == "" {
			n++
		}
	}
	return n
}

// awaitKnown waits until n more operations have a known outcome.
func (r *recorder) awaitKnown(t *testing.T, n int) {
	t.Helper()
	until := r.known() + n
	require.Eventually(t, func() bool { return r.known() >= until }, time.Minute, 10*time.Millisecond)
}

// requireLinearizable checks the history. The clients must have stopped.
func (r *recorder) requireLinearizable(t *testing.T) {
	t.Helper()
	require.Empty(t, r.lost)
	shortest, err := history.Check(r.log.Ops())
	for _, op := range shortest {
		t.Log(r.name(op.Key), op)
	}
	require.NoError(t, err)
	t.Logf("%d operations are linearizable, %d with a known outcome", len(r.log.Ops()), r.known())
}
