package trail

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"time"

	"github.com/cairn-storage/cairn/account/table"
)

// A log file takes no further page of its queue when it has this many records or compressed bytes.
// With one more page, the keys of its records and the state twice, it fits into a command.
const (
	fileRecords = 4000
	fileBytes   = 128 << 10
	pageRecords = 1000
)

// logFile is the front of a queue, packed.
type logFile struct {
	object *object
	body   []byte
	rows   [][]byte // the keys of its records
	full   bool     // more is queued
}

func (t *Trail) queue() table.Range {
	return table.Range{From: t.queueKey(), To: table.PrefixEnd(t.queueKey()), Limit: pageRecords}
}

// makeLogFile returns nil if nothing is queued.
func (d *Deliverer) makeLogFile(ctx context.Context, t *Trail, now time.Time) (*logFile, error) {
	r := t.queue()
	p, err := d.Table.Scan(ctx, t.Account(), r)
	if err != nil || len(p.Rows) == 0 {
		return nil, err
	}
	var packed bytes.Buffer
	packer, hash := gzip.NewWriter(&packed), sha256.New()
	w := io.MultiWriter(packer, hash) // neither fails
	f, separator := &logFile{object: &object{}}, `{"Records":[`
	for {
		for _, row := range p.Rows {
			_, _ = io.WriteString(w, separator)
			_, _ = w.Write(row.Value)
			f.add(row.Key)
			separator = ","
		}
		if r.From = p.Next; r.From == nil || len(f.rows) >= fileRecords || packed.Len() >= fileBytes {
			break
		}
		if p, err = d.Table.Scan(ctx, t.Account(), r); err != nil {
			return nil, err
		}
	}
	_, _ = io.WriteString(w, "]}")
	_ = packer.Close()
	f.body, f.full = packed.Bytes(), r.From != nil
	f.object.Hash, f.object.Algorithm = hex.EncodeToString(hash.Sum(nil)), hashAlgorithm
	f.object.address(t, d.Region, now)
	return f, nil
}

func (f *logFile) add(key []byte) {
	at, o := timeOfRow(key), f.object
	if f.rows = append(f.rows, key); at.After(o.Newest) {
		o.Newest = at
	}
	if o.Oldest.IsZero() || at.Before(o.Oldest) {
		o.Oldest = at
	}
}

// address gives a log file a new name at the trail's destination.
func (o *object) address(t *Trail, region string, now time.Time) {
	o.To, o.Bucket, o.Key = t.Destination, t.Bucket, t.logKey(region, now, rand.Text()[:16])
}
