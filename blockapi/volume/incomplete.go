package volume

import (
	"slices"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// incompleteFor is how long a flushed blob is still listed as incomplete. A status asks the owner
// and the metadata group at slightly different times, and one of them must name the blob.
const incompleteFor = 2 * time.Second

// flushedBlob is a blob with missing shards that a flush has passed to the repair backlog.
type flushedBlob struct {
	store.Placed
	at time.Time
}

// noteIncompleteLocked remembers the incomplete blobs of a layer that has been flushed.
func (v *Volume) noteIncompleteLocked(l *layer) {
	v.direct.flushed = slices.DeleteFunc(v.direct.flushed, v.inBacklog)
	for _, p := range l.placed {
		if p.Missing != 0 {
			v.direct.flushed = append(v.direct.flushed, flushedBlob{p, v.cfg.Clock()})
		}
	}
}

func (v *Volume) inBacklog(b flushedBlob) bool { return v.cfg.Clock().Sub(b.at) > incompleteFor }

// incompleteLocked returns the blobs of direct writes that lack shards, and that the repair backlog
// may not list yet.
func (v *Volume) incompleteLocked() (blobs []store.Placed) {
	for _, b := range v.direct.flushed {
		if !v.inBacklog(b) {
			blobs = append(blobs, b.Placed)
		}
	}
	for _, l := range v.mu.layers {
		for _, p := range l.placed {
			if p.Missing != 0 {
				blobs = append(blobs, p)
			}
		}
	}
	return blobs
}
