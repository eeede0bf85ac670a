package migrate

import (
	"context"
	"encoding/gob"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// fewRemovals is how many a run makes whatever their share, unless they would empty a bucket.
const fewRemovals = 10

// TooMany reports whether removing some of all the versions or users that earlier runs made exceeds [Config.MaxDelete].
func (m *Migration) TooMany(some, all int64) bool {
	return some > fewRemovals && some*100 > all*int64(m.MaxDelete)
}

// removals are the copies in one bucket that the source no longer lists. They wait in a temporary file.
type removals struct {
	// Counted by the goroutine that lists.
	copies, gone int64
	late         int64 // copies that the source listed out of order

	served atomic.Int64 // entries of the file that the source still has

	mu      sync.Mutex // for the following
	file    *os.File
	encoder *gob.Encoder
}

// removal is an entry of that file.
type removal struct {
	Key, ID  string
	Imported wire.Imported
	Replaced bool // the source has another version with its id
}

// observe counts the copies of one key. If again is set, they were counted as gone before.
func (r *removals) observe(p plan, again bool) {
	staying := int64(len(p.present))
	for _, x := range p.copy {
		if x.replaces != nil {
			staying++
		}
	}
	if again {
		r.gone -= staying
		r.late += staying
		return
	}
	r.copies += staying
	for _, x := range p.stale {
		if x.to.Imported.Source != machine.ExpiredSource {
			r.copies++
			r.gone++
		}
	}
}

func (r *removals) add(stale []pair) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.file == nil {
		r.file, err = os.CreateTemp("", "cairn-migrate-")
		if err != nil {
			return permanent{fmt.Errorf("list the deleted versions: %w; set TMPDIR to a writable directory", err)}
		}
		_ = os.Remove(r.file.Name()) // at worst a temporary file stays
		r.encoder = gob.NewEncoder(r.file)
	}
	for _, x := range stale {
		if err := r.encoder.Encode(removal{x.to.Key, x.to.ID, *x.to.Imported, x.from != nil}); err != nil {
			return permanent{fmt.Errorf("list the deleted versions: %w; set TMPDIR to a directory with more room", err)}
		}
	}
	return nil
}

func (r *removals) close() {
	if r.file != nil {
		_ = r.file.Close() // it is no longer needed
	}
}

// removeAll removes the copies, unless they are too many or must stay.
func (b *bucket) removeAll(ctx context.Context, r *removals) error {
	keep := b.NoDelete || b.unproven
	if !keep && r.gone > 0 && b.record.Doubt != "" {
		b.omit("restored", "%s", Withheld(fmt.Sprintf("%d versions that the source no longer lists are kept", r.gone), b.record.Doubt))
		keep = true
	}
	emptied := r.gone > 2 && r.gone == r.copies && b.MaxDelete < 100
	if !keep && (emptied || b.TooMany(r.gone, r.copies)) {
		b.omit("deleted", "the source no longer lists %d of the %d versions that earlier runs copied, so none is removed; if they were deleted on purpose, give --max-delete 100", r.gone, r.copies)
		keep = true
	}
	if keep {
		b.Progress.Kept.Add(r.gone)
	}
	if r.file == nil || b.unproven {
		return nil
	}
	tasks, ctx := errgroup.WithContext(ctx)
	tasks.SetLimit(b.Parallel)
	d := gob.NewDecoder(io.NewSectionReader(r.file, 0, 1<<62))
	for ctx.Err() == nil {
		var entry removal
		err := d.Decode(&entry)
		if err == io.EOF {
			return tasks.Wait()
		}
		if err != nil {
			tasks.Go(func() error { return permanent{fmt.Errorf("read the list of deleted versions: %w", err)} })
			break
		}
		if keep && entry.Imported.Source != machine.ExpiredSource { // such a marker has no data, and may hide a newer version
			continue
		}
		x := pair{to: &version{Key: entry.Key, ID: entry.ID, Imported: &entry.Imported}}
		tasks.Go(func() error { return b.settle(ctx, x, b.remove(ctx, x, entry.Replaced, &r.served)) })
	}
	tasks.Go(ctx.Err)
	return tasks.Wait()
}

// remove deletes a version from the cluster that the source no longer has, or counts it in served.
func (b *bucket) remove(ctx context.Context, x pair, replaced bool, served *atomic.Int64) error {
	if id := x.to.Imported.Source; !replaced && id != machine.ExpiredSource {
		_, err := b.do(ctx, b.From, b.sourceRequest(http.MethodHead, &version{Key: x.to.Key, ID: id}, ""), nil)
		switch status := s3client.Status(err); {
		case err == nil, status == http.StatusMethodNotAllowed: // which is the response for a delete marker
			served.Add(1)
			return nil
		case status != http.StatusNotFound:
			return fmt.Errorf("ask the source whether it is deleted: %w", err)
		}
	}
	if importedAttributes(x.to).protected() {
		b.Progress.Kept.Add(1)
		b.Report(b.about(x, "lock", "it is deleted in the source, and its copy is kept because of a retention or legal hold"))
		return nil
	}
	if err := b.write(ctx, b.clusterRequest(http.MethodDelete, x, "")); err != nil {
		return fmt.Errorf("it is deleted in the source, but not in the cluster: %w", err)
	}
	b.Progress.Removed.Add(1)
	return nil
}
