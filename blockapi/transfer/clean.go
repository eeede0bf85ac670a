package transfer

import (
	"context"
	"errors"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/store"
)

const (
	// forgotten is after how many days without a save an export is given up.
	forgotten = 7
	// young is how many days later, by the names of days, an export may still name what it
	// has stored.
	young = 1
)

// Cleaned is what Clean has deleted.
type Cleaned struct {
	Objects int   `json:"objects"`
	Bytes   int64 `json:"bytes"`
}

// Delete takes a snapshot out of the archive; its data goes with the next Clean.
func (a *Archive) Delete(ctx context.Context, name string) error {
	all, err := a.List(ctx)
	if err != nil {
		return err
	}
	found := map[string]string{} // pointers by key
	for _, e := range all {
		if strings.HasPrefix(e.pointer, complete) && (e.Export == name || strings.HasPrefix(e.Export, name+"-")) {
			found[e.Export] = e.pointer
		}
	}
	if len(found) > 1 {
		return &store.Error{Op: "delete export", Kind: store.KindInvalid, Resource: name, Err: errors.New("several match"), Hint: "give the full name, as `cairn volume exports list` shows it"}
	}
	for _, pointer := range found {
		return a.bucket.Delete(ctx, a.root+pointer)
	}
	return a.none(ctx, name)
}

// Clean deletes the data that no snapshot and no export names. It is safe beside running
// exports, and other calls of Clean.
func (a *Archive) Clean(ctx context.Context) (c Cleaned, err error) {
	named := newNames()
	if err := a.forget(ctx); err != nil {
		return c, err
	}
	today := a.bucket.Now()
	for range 2 { // an export that begins, or ends, is missed once at most
		for _, kind := range []string{running, complete} {
			if err := a.mark(ctx, kind, named); err != nil {
				return c, err
			}
		}
	}
	g, within := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	last := daysBefore(today, young+1)
	for o, err := range a.bucket.List(within, a.dataKey("")) {
		if err != nil {
			return c, errors.Join(err, g.Wait())
		}
		if written, _, _ := strings.Cut(o.Key, "/"); len(written) != len(last) || written > last || named.has(ref(o.Key)) {
			continue
		}
		c.Objects, c.Bytes = c.Objects+1, c.Bytes+o.Size
		g.Go(func() error { return a.bucket.Delete(within, a.dataKey(ref(o.Key))) })
	}
	return c, g.Wait()
}

// forget gives up exports that were broken off long ago.
func (a *Archive) forget(ctx context.Context) error {
	for o, err := range a.bucket.List(ctx, a.root+running) {
		if err != nil {
			return err
		}
		at, err := a.pointer(ctx, running+o.Key)
		if err != nil {
			return err
		}
		if saved, _, _ := strings.Cut(string(at), "/"); saved < daysBefore(a.bucket.Now(), forgotten) {
			if err := a.bucket.Delete(ctx, a.root+running+o.Key); err != nil {
				return err
			}
		}
	}
	return nil
}

// mark adds all that the pointers of a kind lead to. A running export stores again what it
// finds missing, so that does not stop this; in a complete snapshot it does.
func (a *Archive) mark(ctx context.Context, kind string, named names) error {
	pass := func(err error) error {
		if kind == running && store.Is(err, store.KindCorrupt) {
			return nil
		}
		return err
	}
	for o, err := range a.bucket.List(ctx, a.root+kind) {
		if err != nil {
			return err
		}
		at, err := a.pointer(ctx, kind+o.Key)
		if err != nil {
			return err
		}
		for at != "" && !named.has(at) {
			var m manifest
			if err := pass(a.getDocument(ctx, at, asManifest, &m)); err != nil {
				return err
			}
			for _, r := range m.Maps {
				if err := pass(a.markMap(ctx, r, named)); err != nil {
					return err
				}
			}
			named.add(at)
			at = m.Base
		}
	}
	return nil
}

func (a *Archive) markMap(ctx context.Context, at ref, named names) error {
	if at == "" || named.has(at) {
		return nil
	}
	chunks, err := a.getMap(ctx, at)
	if err != nil {
		return err
	}
	for _, r := range chunks {
		named.add(r)
	}
	named.add(at)
	return nil
}
