package inventory

import (
	"bytes"
	"context"
	"crypto/md5"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// fileBytes is about how much a data file holds before compression. It is made in
// memory. Tests lower it.
var fileBytes = 32 << 20

// report is the writing of state.Current.
type report struct {
	*Config
	w       *Worker
	source  *bucket.Bucket
	turn    turn
	state   *state
	format  *format
	columns []column
}

func newReport(w *Worker, source *bucket.Bucket, c *Config, t turn, s *state) *report {
	return &report{c, w, source, t, s, formats[c.Destination.S3.Format], c.columns()}
}

func (r *report) save(ctx context.Context) error { return r.turn.Save(ctx, r.state.encode()) }

func (r *report) write(ctx context.Context) error {
	for {
		if err := r.save(ctx); err != nil {
			return err
		}
		if r.state.Current.Listed {
			return r.publish(ctx)
		}
		if err := r.writeFile(ctx); err != nil {
			return err
		}
	}
}

// writeFile writes the next data file, unless it would be empty, and moves the
// cursor behind it.
func (r *report) writeFile(ctx context.Context) error {
	p := r.state.Current
	var data bytes.Buffer
	out := &dataFile{rowWriter: r.format.open(&data, r.columns), columns: r.columns}
	for !p.Listed && out.bytes < fileBytes {
		page, err := r.w.List(ctx, r.source.NS(), machine.ListVersions{
			List:         machine.List{Prefix: r.prefix(), After: string(p.After), Max: machine.MaxPage},
			AfterVersion: p.AfterVersion,
		})
		if err != nil {
			return err
		}
		for i := range page.Entries {
			if v := &page.Entries[i]; r.allVersions() || v.Latest && !v.Marker {
				if err := out.add(entry{v, r.source}); err != nil {
					return fmt.Errorf("key %q: %w", v.Key, err)
				}
			}
		}
		p.Listed, p.After, p.AfterVersion = !page.More, []byte(page.Next), page.NextVersion
		if !r.allVersions() {
			p.AfterVersion = machine.Current // the rest of that key is of no interest
		}
	}
	if err := out.Close(); err != nil || out.rows == 0 {
		return err
	}
	sum := md5.Sum(data.Bytes())
	f := file{data.Len(), sum[:]}
	if err := r.put(ctx, r.keyOf(f), r.format.contentType, data.Bytes()); err != nil {
		return err
	}
	p.Files = append(p.Files, f)
	r.w.Metrics.entries.Add(float64(out.rows))
	return nil
}

// dataFile counts what goes into a file.
type dataFile struct {
	rowWriter
	columns     []column
	row         []any
	rows, bytes int
}

func (f *dataFile) add(e entry) error {
	f.row = f.row[:0]
	for _, c := range f.columns {
		v, err := c.value(e)
		if err != nil {
			return err
		}
		s, _ := v.(string)
		f.row, f.bytes = append(f.row, v), f.bytes+max(len(s), 8)
	}
	f.rows++
	return f.write(f.row)
}

// folder is where the files of all reports of this configuration are.
func (r *report) folder() string {
	prefix := r.Destination.S3.Prefix
	if prefix != "" && !strings.HasSuffix(prefix, "/") {
		prefix += "/"
	}
	return prefix + r.source.Name + "/" + r.ID + "/"
}

// keyOf names a data file by its contents and its report: reports do not share
// files, so that old ones can be deleted.
func (r *report) keyOf(f file) string {
	b := md5.Sum(fmt.Appendf(nil, "%d %x", r.state.Current.Began, f.MD5))
	return fmt.Sprintf("%sdata/%x-%x-%x-%x-%x%s", r.folder(), b[:4], b[4:6], b[6:8], b[8:10], b[10:], r.format.extension)
}
