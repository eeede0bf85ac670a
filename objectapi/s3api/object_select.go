package s3api

import (
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3select"
	"github.com/cairn-storage/cairn/store"
)

// selectMemory is shared by the selects of a gateway: it lets 16 run at once on
// CSV and JSON, or 3 on Parquet.
const selectMemory = 512 << 20

// selectObject answers SelectObjectContent.
func (q *request) selectObject() error {
	of, err := q.version()
	if err != nil {
		return err
	}
	if kind := q.query.Get("select-type"); kind != "2" {
		return invalidArgument("select-type", kind, "select-type must be 2")
	}
	doc, err := q.readDocument(false)
	if err != nil {
		return err
	}
	sel, err := s3select.Parse(doc, q.g.now)
	if err != nil {
		return err
	}
	for try := 0; ; try++ {
		err := q.runSelect(sel, of)
		if q.w.started() || !errors.Is(err, errCollected) || try == rereads {
			return err
		}
		if sel, err = s3select.Parse(doc, q.g.now); err != nil { // a select runs once
			return err
		}
	}
}

func (q *request) runSelect(sel *s3select.Select, of machine.VersionID) error {
	read := capacity.BeginRead(q.g.store)
	defer read.Done()
	src, err := q.g.openSource(q.ctx(), q.contents, q.key, machine.Window{Of: of, Len: -1})
	if err != nil {
		return err
	}
	if err := q.unlock(src); err != nil {
		return err
	}
	defer src.unpin()
	if err := src.pin(q.ctx(), read); err != nil {
		return err
	}
	if err := q.g.selects.take(q.ctx(), sel.Memory()); err != nil {
		return err
	}
	defer q.g.selects.give(sel.Memory())
	err = sel.Run(q.ctx(), objectRanges{q.ctx(), src}, src.obj.Size, eventWriter{q})
	if err == nil || !q.w.started() || toS3(err).Code == clientGone {
		return err
	}
	q.late = toS3(err)
	return s3select.WriteError(eventWriter{q}, toS3(err))
}

// objectRanges reads ranges of the version that a source has unlocked and pinned. It holds
// download memory only during a call, however long a select takes between calls.
type objectRanges struct {
	ctx context.Context
	of  *source
}

// ReadAt implements io.ReaderAt for ranges within the object.
func (o objectRanges) ReadAt(p []byte, off int64) (int, error) {
	src, err := o.of.slice(off, int64(len(p)))
	if err != nil {
		return 0, err
	}
	d := src.fetch(o.ctx)
	defer d.close()
	n, err := io.ReadFull(d.reader(), p)
	if err == io.EOF || err == io.ErrUnexpectedEOF { // it must not pass for the object's end
		err = store.Errorf(store.KindCorrupt, "select", "%d bytes are missing", len(p)-n)
	}
	return n, err
}

// eventWriter sends each event at once; the first begins the answer.
type eventWriter struct{ q *request }

func (w eventWriter) Write(event []byte) (int, error) {
	if !w.q.w.started() {
		w.q.set("Content-Type", "application/octet-stream")
		w.q.w.WriteHeader(http.StatusOK)
	}
	if err := w.q.send(event); err != nil {
		return 0, err
	}
	return len(event), w.q.conn.Flush()
}
