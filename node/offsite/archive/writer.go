package archive

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// A page of rows has at least minPage bytes, and on average meanRest more. Keys decide where it
	// ends, so a repeated run makes the same pages of rows that have not changed.
	minPage  = 256 << 10
	meanRest = 512 << 10
	maxPage  = 2 << 20

	// An entry of a list of blobs is 16 B id | u32 size of the object.
	listEntry = 20

	pagesAtOnce = 3
)

// Writer stores a table. Close it.
type Writer struct {
	archive Archive
	series  string
	layout  Layout
	ctx     context.Context // ends when an upload fails
	uploads *errgroup.Group

	// Owned by the caller of Add.
	rows, first, last []byte
	rowCount          int64
	rowPages          []*pb.OffsitePage

	mu                   sync.Mutex
	list                 []byte
	blobCount, blobBytes int64
	listPages            []*pb.OffsitePage
}

// Layout confines what the loss of one page costs.
type Layout struct {
	// Section returns the start of a key that all keys of its page share. It may be nil.
	Section func(key []byte) []byte
	// Vital gives every page a spare. Indexes and lists always have one.
	Vital bool
}

// NewWriter begins a table.
func (a Archive) NewWriter(ctx context.Context, series string, layout Layout) *Writer {
	uploads, ctx := errgroup.WithContext(ctx)
	uploads.SetLimit(pagesAtOnce)
	return &Writer{archive: a, series: series, layout: layout, ctx: ctx, uploads: uploads}
}

// Add copies a row. Keys must ascend.
func (w *Writer) Add(key, value []byte) error {
	if bytes.Compare(key, w.last) <= 0 {
		return store.Errorf(store.KindInternal, "write the off-site backup", "row % x is out of order", key)
	}
	if w.layout.Section != nil && !bytes.HasPrefix(w.last, w.layout.Section(key)) {
		w.endRows()
	}
	if len(w.rows) == 0 {
		w.first = bytes.Clone(key)
	}
	w.rows = appendRow(w.rows, key, value)
	w.last = append(w.last[:0], key...)
	w.rowCount++
	boundary := int(crc32.ChecksumIEEE(key)%meanRest) < len(key)+len(value)
	if len(w.rows) >= maxPage || len(w.rows) >= minPage && boundary {
		w.endRows()
	}
	return context.Cause(w.ctx)
}

// AddBlob lists a blob that the target has. It may be called concurrently.
func (w *Writer) AddBlob(id store.BlobID, size int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list = binary.BigEndian.AppendUint32(append(w.list, id[:]...), uint32(size))
	w.blobCount++
	w.blobBytes += size
	if len(w.list) >= maxPage {
		w.endList()
	}
}

func (w *Writer) endRows() {
	if len(w.rows) > 0 {
		w.rowPages = append(w.rowPages, w.upload(bytes.Clone(w.rows), &pb.OffsitePage{First: w.first, Last: bytes.Clone(w.last)}, w.layout.Vital))
		w.rows = w.rows[:0]
	}
}

func (w *Writer) endList() {
	if len(w.list) > 0 {
		w.listPages = append(w.listPages, w.upload(w.list, &pb.OffsitePage{}, true))
		w.list = nil
	}
}

func (w *Writer) upload(plain []byte, page *pb.OffsitePage, vital bool) *pb.OffsitePage {
	w.uploads.Go(func() error { return w.archive.putPage(w.ctx, w.series, plain, page, vital) })
	return page
}

// AppendTo stores the rest of the table, and returns a chain that ends with it. A table without
// rows is left out. No other call may run.
func (w *Writer) AppendTo(ctx context.Context, chain []*pb.OffsiteTable) ([]*pb.OffsiteTable, error) {
	w.endRows()
	w.endList()
	if err := w.uploads.Wait(); err != nil || w.rowCount == 0 {
		return chain, err
	}
	table := &pb.OffsiteTable{Index: &pb.OffsitePage{}, Rows: w.rowCount, Blobs: w.blobCount, BlobBytes: w.blobBytes}
	for _, page := range w.rowPages {
		table.RowBytes += page.Size
	}
	index, err := proto.Marshal(&pb.OffsiteIndex{Rows: w.rowPages, Blobs: w.listPages})
	if err != nil {
		return nil, err
	}
	return append(slices.Clip(chain), table), w.archive.putPage(ctx, w.series, index, table.Index, true)
}

// Close waits for the uploads of a table that is abandoned.
func (w *Writer) Close() { _ = w.uploads.Wait() }
