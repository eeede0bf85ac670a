package transfer

import (
	"context"
	"crypto/rand"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Source is a snapshot that is exported. It does not change. Read may be called
// concurrently.
type Source interface {
	// Has reports whether Chunks can tell the changes since another snapshot.
	Has(base *Snapshot) bool
	// Chunks returns the numbers of the chunks that may differ from those of base or, if
	// that is nil, from zeroes. One may come several times.
	Chunks(ctx context.Context, base *Snapshot) iter.Seq2[int, error]
	// Read fills p, of ChunkSize.
	Read(ctx context.Context, chunk int, p []byte) error
}

// export is a running export. Its fields do not change while chunks are under way.
type export struct {
	*Archive
	src      Source
	progress *Progress

	m     manifest  // what is behind the GiB that is under way is of an earlier attempt
	own   string    // the pointer
	at    ref       // of the manifest that it names
	day   string    // of the last save, and in the name of all that is stored until the next
	saved time.Time // here

	stored  []ref // maps of this snapshot, if it is complete already
	there   names // what the bucket had at the beginning
	base    []ref // its maps
	since   bool  // chunks that are not in touched are as in the base; else they are zeroes
	touched []bool
}

// Export stores a snapshot in the archive. Only what is not there is sent. When it
// returns without an error the snapshot is complete, and as durable as the store promises.
// If it is broken off, wherever, the next call for the same snapshot goes on.
func (a *Archive) Export(ctx context.Context, snap Snapshot, src Source, p *Progress) error {
	e := &export{Archive: a, src: src, progress: p, own: running + snap.key() + "/" + rand.Text()}
	if err := e.begin(ctx, snap); err != nil {
		return err
	}
	for number := range int(snap.SizeGiB) {
		if err := e.gib(ctx, number); err != nil {
			return err
		}
		if time.Since(e.saved) >= e.every {
			if err := e.save(ctx); err != nil {
				return err
			}
		}
	}
	if !slices.Equal(e.m.Maps, e.stored) {
		if err := e.finish(ctx); err != nil {
			return err
		}
	}
	_ = e.bucket.Delete(ctx, e.root+e.own) // else Clean does it
	return nil
}

// finish makes the snapshot complete.
func (e *export) finish(ctx context.Context) error {
	e.m.Base = ""
	if err := e.save(ctx); err != nil {
		return err
	}
	return e.point(ctx, complete+e.m.Snapshot.key())
}

// save makes what was done outlive this process, and keeps it from being collected.
func (e *export) save(ctx context.Context) (err error) {
	if e.at, err = e.putDocument(ctx, e.day, asManifest, &e.m); err != nil {
		return err
	}
	if err := e.point(ctx, e.own); err != nil {
		return err
	}
	e.day, e.saved = day(e.bucket.Now()), time.Now()
	return nil
}

// point lets a pointer name the manifest, if that is in time.
func (e *export) point(ctx context.Context, pointer string) error {
	if err := e.late(); err != nil {
		return err
	}
	if err := e.setPointer(ctx, pointer, e.at); err != nil {
		return err
	}
	// However long the write took, it was in time, or is taken back.
	if err := e.late(); err != nil {
		return errors.Join(err, e.bucket.Delete(ctx, e.root+pointer))
	}
	return nil
}

// late fails if what was stored since the last save may be collected already, as nothing
// names it yet.
func (e *export) late() error {
	if e.day >= daysBefore(e.bucket.Now(), young) {
		return nil
	}
	return &store.Error{
		Op: "export", Kind: store.KindTimeout, Resource: e.m.Snapshot.ID, Err: errors.New("nothing was saved for more than a day"),
		Hint: "run the command again to resume",
	}
}
