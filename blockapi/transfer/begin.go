package transfer

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// begin finds out what can be taken over from what is in the archive, and sees to it that
// it stays there.
func (e *export) begin(ctx context.Context, snap Snapshot) error {
	for {
		from, err := e.best(ctx, &snap)
		if err != nil {
			return err
		}
		e.m, e.day = manifest{Snapshot: snap}, day(e.bucket.Now())
		if from == nil {
			if err := e.save(ctx); err != nil {
				return err
			}
			return e.compare(ctx)
		}
		m, err := e.adopt(ctx, from)
		if err != nil {
			return err
		}
		if m == nil {
			continue
		}
		if from.Same(&snap) {
			e.m.Maps, e.m.Base = m.Maps, m.Base
			if from.State == Complete {
				e.stored = slices.Clone(m.Maps)
			}
		}
		return e.compare(ctx)
	}
}

// adopt keeps what an entry names from being collected, and returns its manifest; nil if the
// entry has changed or gone meanwhile. Until the next save nobody adopts the export itself,
// as nothing is done yet: it may name what is being collected.
func (e *export) adopt(ctx context.Context, from *Entry) (*manifest, error) {
	m, err := e.manifest(ctx, from.pointer, from.at)
	if store.Is(err, store.KindCorrupt) {
		return nil, nil // collected: it is not listed again
	}
	if err != nil {
		return nil, err
	}
	e.m.Base = from.at
	if err := e.save(ctx); err != nil {
		return nil, err
	}
	at, err := e.pointer(ctx, from.pointer)
	if err != nil || at != from.at {
		return nil, err
	}
	return m, nil
}

// best returns the entry that has most in common with a snapshot, nil if none has anything.
func (e *export) best(ctx context.Context, snap *Snapshot) (found *Entry, err error) {
	all, err := e.List(ctx)
	most := 1
	for i := range all {
		if n := e.common(&all[i], snap); n >= most {
			found, most = &all[i], n
		}
	}
	return found, err
}

// common rates an entry: itself, as far as it got; one whose differences the cluster
// knows; one that has to be compared by contents; and 0 for one that is of no use.
func (e *export) common(x *Entry, snap *Snapshot) int {
	switch {
	case x.State == Damaged, x.Done == 0:
		return 0
	case x.Same(snap):
		return 5 + x.Done
	case x.State != Complete:
		return 0
	case e.src.Has(&x.Snapshot) && x.Volume == snap.Volume:
		return 4
	case e.src.Has(&x.Snapshot):
		return 3
	case x.Volume == snap.Volume:
		return 2
	case x.Name == snap.Name && x.Name != "":
		return 1
	}
	return 0
}

// compare finds out which chunks have to be read, and what is stored already.
func (e *export) compare(ctx context.Context) (err error) {
	var since *Snapshot
	if e.m.Base != "" {
		var base manifest
		switch err := e.getDocument(ctx, e.m.Base, asManifest, &base); {
		case err == nil:
			if e.base = base.Maps; e.src.Has(&base.Snapshot) {
				since, e.since = &base.Snapshot, true
			}
		case !store.Is(err, store.KindCorrupt): // without a base all is read
			return err
		}
	}
	err = e.touch(ctx, since)
	if since != nil && (store.Is(err, store.KindNotFound) || store.Is(err, store.KindInvalid)) {
		e.since = false // the cluster has lost it meanwhile: compare contents
		err = e.touch(ctx, nil)
	}
	if err != nil {
		return err
	}
	e.there, err = e.listData(ctx)
	return err
}

// touch finds out which chunks may differ from another snapshot, or from zeroes.
func (e *export) touch(ctx context.Context, since *Snapshot) error {
	e.touched = make([]bool, int(e.m.Snapshot.SizeGiB)*chunksAMap)
	for chunk, err := range e.src.Chunks(ctx, since) {
		if err != nil {
			return err
		}
		if chunk < len(e.touched) {
			e.touched[chunk] = true
		}
	}
	return nil
}
