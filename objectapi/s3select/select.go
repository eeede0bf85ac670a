package s3select

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/parquet"
	"github.com/cairn-storage/cairn/objectapi/s3select/sql"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

const (
	// textMemory is for the buffers, the query and the values of the largest record.
	textMemory  = 32 << 20
	maxDuration = time.Hour
)

// errEnough ends the reading when the query's limit is reached.
var errEnough = errors.New("no more records are wanted")

// Select is a request that is valid but for its SQL, which takes memory to parse.
type Select struct {
	*request
	now func() time.Time
}

// Parse checks the document of a request. Its errors are *s3err.Error.
func Parse(doc []byte, now func() time.Time) (*Select, error) {
	r, err := parseRequest(doc)
	if err != nil {
		return nil, err
	}
	return &Select{r, now}, nil
}

// Memory returns about how many bytes Run takes at most.
func (s *Select) Memory() int {
	if s.Input.Parquet != nil {
		return textMemory + parquet.MaxMemory
	}
	return textMemory
}

// run is the state of one Run.
type run struct {
	*Select
	ctx      context.Context
	query    *sql.Query
	object   io.ReaderAt
	size     int64
	stream   *stream
	deadline time.Time
}

// Run runs the select over an object of size bytes and writes the events to w,
// each with one Write. The object is read in ranges of up to some MiB, never
// beyond size. An error is that of ctx, object or w, or an *s3err.Error; the stream
// then has no End, and may not have begun.
func (s *Select) Run(ctx context.Context, object io.ReaderAt, size int64, w io.Writer) error {
	began := s.now()
	query, err := sql.Parse(s.Expression, began)
	if err != nil {
		return err
	}
	if len(query.From) > 0 && s.Input.JSON == nil {
		return s3err.Errorf(s3err.UnsupportedSQLStructure, "A path after S3Object[*] is valid only for JSON.")
	}
	r := &run{
		Select: s, ctx: ctx, query: query, object: object, size: size, deadline: began.Add(maxDuration),
		stream: &stream{w: w, progress: s.RequestProgress.Enabled, last: began},
	}
	if err := r.read(); err != nil && err != errEnough {
		return err
	}
	if err := r.emit(query.Finish()); err != nil {
		return err
	}
	return r.stream.end()
}

func (r *run) read() error {
	first, last := r.ScanRange.bounds(r.size)
	if r.Input.Parquet != nil {
		sel := parquet.Selection{Uses: r.query.Uses, First: first, Last: last, Inflated: r.processed}
		return parquet.Read(r, r.size, sel, r.record)
	}
	in, err := r.openText(last)
	if err != nil {
		return err
	}
	if r.Input.CSV != nil {
		return readCSV(in, r.Input.CSV, first, r.record)
	}
	return readJSON(in, r.query.From, first, r.record)
}

// record takes the next record of the object.
func (r *run) record(record value.Value) error {
	if err := r.emit(r.query.Record(record)); err != nil {
		return err
	}
	if r.query.Done() {
		return errEnough
	}
	return r.pulse()
}

// emit takes what the query returned.
func (r *run) emit(result value.Value, err error) error {
	if result == nil || err != nil {
		return err
	}
	records, err := r.Output.append(r.stream.records, result)
	if err != nil {
		return err
	}
	return r.stream.add(records)
}

// pulse is called between any two steps of bounded length. It ends a select that
// must end, and shows the client that one is alive.
func (r *run) pulse() error {
	if err := r.ctx.Err(); err != nil {
		return err
	}
	now := r.now()
	if now.After(r.deadline) {
		return s3err.Errorf(s3err.RequestTimeout, "The select has run for an hour. Divide it with ScanRange.")
	}
	return r.stream.keepAlive(now)
}

// ReadAt reads the object, and counts the bytes as scanned.
func (r *run) ReadAt(p []byte, off int64) (int, error) {
	if err := r.pulse(); err != nil || len(p) == 0 {
		return 0, err
	}
	n, err := r.object.ReadAt(p, off)
	r.stream.scanned += int64(n)
	if n == len(p) {
		return n, nil
	}
	return n, err
}

// processed counts bytes of the object after decompression.
func (r *run) processed(n int) error {
	r.stream.processed += int64(n)
	return r.pulse()
}
