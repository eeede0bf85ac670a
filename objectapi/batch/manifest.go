package batch

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/md5"
	"encoding/csv"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/internal/uri"
)

// The bounds of a manifest.
const (
	maxLine  = 64 << 10 // bytes; a row of an inventory may hold an ACL
	maxFiles = 1000     // of an inventory
	maxIndex = 2 << 20  // bytes of an inventory's manifest.json
)

// task is one row of a manifest.
type task struct{ bucket, key, version string }

// columns says where a row has what; version is -1 if it has none.
type columns struct{ bucket, key, version, count int }

func columnsOf(fields []string) (c columns, ok bool) {
	c = columns{slices.Index(fields, "Bucket"), slices.Index(fields, "Key"), slices.Index(fields, "VersionId"), len(fields)}
	return c, c.bucket >= 0 && c.key >= 0
}

// Cursor is a place in a manifest: bytes of CSV into one of its files.
type Cursor struct {
	File   int
	Offset int64
}

// file is an object with rows.
type file struct {
	*s3client.Reader
	md5 string // in hex, of a file of an inventory, which is compressed
}

// explain returns why the file could not be read or understood: a [*Failure], unless it may
// work another time.
func (f file) explain(err error) error {
	name := "s3://" + f.Bucket + "/" + f.Key
	switch {
	case f.Err == nil:
		return fail("InvalidManifestContent", "%s: %v", name, err)
	case s3client.Temporary(f.Err):
		return fmt.Errorf("read %s: %w", name, f.Err)
	case s3client.Status(f.Err) == http.StatusPreconditionFailed:
		return fail("ManifestETagMismatch", "%s has not the ETag %s.", name, f.ETag)
	}
	return fail("ManifestNotReadable", "%s: %v", name, f.Err)
}

func bare(etag string) string { return strings.Trim(etag, `"`) }

// rows reads the tasks of a manifest in order.
type rows struct {
	files   []file
	columns columns
	unnamed string // what an empty VersionId stands for; "": the current version
	at      Cursor // of the next row

	lines  *bufio.Reader // of the file at the cursor, nil until it is opened
	sum    hash.Hash     // of what was fetched of it, if it has an MD5
	fields *bufio.Reader // spares a buffer for every row
}

// openRows opens a manifest at a place. etags, if there are any, are those its files must have.
// Errors, also those of next, are a [*Failure] unless they may pass.
func openRows(ctx context.Context, c s3client.Client, m *Manifest, etags []string, at Cursor) (*rows, error) {
	span := s3client.Span{Version: m.Location.VersionID, ETag: bare(m.Location.ETag), Len: -1}
	span.Bucket, span.Key = cutARN(m.Location.ObjectArn)
	named := file{Reader: c.Read(ctx, span)}
	r := &rows{at: at, fields: bufio.NewReader(nil)}
	if m.Spec.Format == formatCSV {
		r.files = []file{named}
		r.columns, _ = columnsOf(m.Spec.Fields)
		return r, nil
	}
	if err := r.readIndex(ctx, c, named); err != nil {
		return nil, named.explain(err)
	}
	for i := range min(len(etags), len(r.files)) {
		r.files[i].ETag = etags[i]
	}
	return r, nil
}

// readIndex reads the manifest.json of an inventory.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory-location.html
func (r *rows) readIndex(ctx context.Context, c s3client.Client, o file) error {
	var index struct {
		FileFormat, FileSchema string
		Files                  []struct{ Key, MD5checksum string }
	}
	if err := json.NewDecoder(io.LimitReader(o, maxIndex)).Decode(&index); err != nil {
		return fmt.Errorf("it is not the manifest.json of an inventory: %w", err)
	}
	var ok bool
	r.unnamed = "null"
	r.columns, ok = columnsOf(strings.Split(strings.ReplaceAll(index.FileSchema, " ", ""), ","))
	if !ok || index.FileFormat != "CSV" || len(index.Files) > maxFiles {
		return fmt.Errorf("the inventory must be of CSV, with Bucket and Key, in at most %d files", maxFiles)
	}
	for _, f := range index.Files {
		if f.Key == "" || f.MD5checksum == "" {
			return errors.New("a file of the inventory has no key or no MD5checksum")
		}
		r.files = append(r.files, file{c.Read(ctx, s3client.Span{Bucket: o.Bucket, Key: f.Key, Len: -1}), f.MD5checksum})
	}
	return nil
}

// etags returns those of the files, once all have been read.
func (r *rows) etags() (all []string) {
	for _, f := range r.files {
		all = append(all, f.ETag)
	}
	return all
}

// next returns the next task, or io.EOF.
func (r *rows) next() (task, error) {
	for r.at.File < len(r.files) {
		f := r.files[r.at.File]
		switch t, err := r.nextOf(f); {
		case err == nil:
			return t, nil
		case err != io.EOF:
			return t, f.explain(err)
		case f.md5 != "" && !strings.EqualFold(f.md5, hex.EncodeToString(r.sum.Sum(nil))):
			return t, f.explain(errors.New("it has not the MD5 that the inventory names"))
		}
		r.lines, r.at = nil, Cursor{File: r.at.File + 1}
	}
	return task{}, io.EOF
}

func (r *rows) nextOf(f file) (task, error) {
	if r.lines == nil {
		if err := r.open(f); err != nil {
			return task{}, err
		}
	}
	for {
		line, err := r.lines.ReadSlice('\n')
		if err == bufio.ErrBufferFull {
			err = fmt.Errorf("the line at byte %d has more than %d bytes", r.at.Offset, maxLine)
		}
		if err != nil && (err != io.EOF || len(line) == 0) {
			return task{}, err
		}
		begin := r.at.Offset
		r.at.Offset += int64(len(line))
		if line = bytes.TrimSpace(bytes.TrimPrefix(line, []byte("\ufeff"))); len(line) == 0 {
			continue
		}
		t, err := r.parse(line)
		if err != nil {
			err = fmt.Errorf("the line at byte %d: %w", begin, err)
		}
		return t, err
	}
}

// open goes to the cursor: at once in plain text, from the start in a compressed file.
func (r *rows) open(f file) error {
	if f.md5 == "" {
		f.Off, r.lines = r.at.Offset, bufio.NewReaderSize(f, maxLine)
		return nil
	}
	r.sum = md5.New()
	text, err := gzip.NewReader(io.TeeReader(f, r.sum))
	if err == nil {
		_, err = io.CopyN(io.Discard, text, r.at.Offset)
	}
	r.lines = bufio.NewReaderSize(text, maxLine)
	return err
}

// parse reads a row. Keys are URL-encoded, so no row has more than one line.
func (r *rows) parse(line []byte) (t task, err error) {
	r.fields.Reset(bytes.NewReader(line))
	c := csv.NewReader(r.fields)
	c.FieldsPerRecord = r.columns.count
	row, err := c.Read()
	if err != nil {
		return t, fmt.Errorf("it is not CSV of %d fields", r.columns.count)
	}
	t.bucket = row[r.columns.bucket]
	if r.columns.version >= 0 {
		t.version = cmp.Or(row[r.columns.version], r.unnamed)
	}
	// Without a key the request would be one for the bucket.
	if t.key, err = uri.DecodeForm(row[r.columns.key]); err != nil || t.key == "" || t.bucket == "" || strings.Contains(t.bucket, "/") {
		return t, errors.New("it must have a bucket and a URL-encoded key")
	}
	return t, nil
}
