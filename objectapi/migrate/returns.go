package migrate

import (
	"cmp"
	"context"
	"time"
)

// returns counts the versions that the cluster lacks although they are older than an earlier run.
// They were probably deleted in the cluster. But a long upload or a replica also appears with an old
// time, so they are copied. Only the goroutine that lists changes it.
type returns struct {
	count int64
	first string // key
}

func (r *returns) observe(p plan, synced int64) {
	for _, x := range p.copy {
		if synced != 0 && x.replaces == nil && x.from.Modified.UnixMilli() < synced {
			r.count++
			r.first = cmp.Or(r.first, x.from.Key)
		}
	}
}

// syncAndNoteReturns is syncObjects with a note on the versions that it brings back.
func (b *bucket) syncAndNoteReturns(ctx context.Context) error {
	began := time.Now().Truncate(time.Second) // some stores list whole seconds
	err := b.syncObjects(ctx)
	if r := b.returns; r.count > 0 {
		b.note("%d versions from before an earlier run, such as one of %q, were missing in the cluster and are copied; "+
			"if you deleted them there on purpose, delete them in the source and run the command again", r.count, r.first)
	}
	if err != nil || b.unproven || b.failed.Load() {
		return err
	}
	b.record.Synced = began.UnixMilli()
	return b.saveRecord(ctx)
}
