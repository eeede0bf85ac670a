package store

import "context"

// SegmentNeeds is what the metadata says about a segment of a journal.
type SegmentNeeds struct {
	Volume  string   // the name of the journal's volume, for messages
	Holders []uint32 // none if the segment was trimmed, or its volume deleted
	// The records from LSN From up to, but not including, To are not flushed: a recovery
	// of the volume would read them.
	From, To uint64
}

// JournalOwner is a [Machine] whose namespaces have journals. The scrub asks it which
// damaged records matter.
type JournalOwner interface {
	// SegmentNeeds looks a segment up with linearizable reads of rows.
	SegmentNeeds(ctx context.Context, rows Rows, l Log, segment uint32) (SegmentNeeds, error)
}
