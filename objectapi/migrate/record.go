package migrate

import (
	"context"
	"crypto/rand"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

func recordRequest(method, bucket string) s3client.Request {
	return s3client.Request{Method: method, Bucket: bucket, Query: query(wire.RecordQuery), Header: http.Header{wire.ImportHeader: {"record"}}}
}

// readRecord returns the record of one of the cluster's buckets. It has no Bucket if there is none.
func (m *Migration) readRecord(ctx context.Context, name string) (r wire.Record, err error) {
	doc, err := m.read(ctx, m.To, recordRequest(http.MethodGet, name))
	if err == nil && len(doc) > 0 {
		err = xml.Unmarshal(doc, &r)
	}
	if err != nil {
		return r, fmt.Errorf("read where the cluster's bucket %s came from: %w", name, err)
	}
	return r, nil
}

// claim fences earlier runs off the bucket. It fails if another has done so since the record was read.
func (b *bucket) claim(ctx context.Context) error {
	b.record.Run++
	b.record.Nonce = rand.Text()
	b.claimed = !b.DryRun
	return b.saveRecord(ctx)
}

// superseded reports whether err says that another run has claimed the bucket.
func superseded(err error) bool {
	e, ok := errors.AsType[*s3client.Error](err)
	return ok && e.Message == wire.Superseded
}

// saveRecord stores the record.
func (b *bucket) saveRecord(ctx context.Context) (err error) {
	r := recordRequest(http.MethodPut, b.target)
	r.Document, err = s3xml.Marshal(wire.RecordRoot, b.record)
	if err != nil {
		return permanent{err}
	}
	err = b.write(ctx, r)
	if err != nil {
		return fmt.Errorf("record the bucket's source: %w", err)
	}
	return nil
}

// recorded returns the digest of a setting as an earlier run left it; "" if no run has set it.
func (b *bucket) recorded(name string) string {
	for _, s := range b.record.Settings {
		if s.Name == name {
			return s.Digest
		}
	}
	return ""
}

func (b *bucket) recordSetting(ctx context.Context, name, digest string) error {
	if b.recorded(name) == digest {
		return nil
	}
	b.record.Settings = slices.DeleteFunc(b.record.Settings, func(s wire.Setting) bool { return s.Name == name })
	if digest != "" {
		b.record.Settings = append(b.record.Settings, wire.Setting{Name: name, Digest: digest})
	}
	return b.saveRecord(ctx)
}

// cluster returns a client of the cluster to which the bucket's policy does not apply, if a run copied it.
func (b *bucket) cluster() s3client.Client {
	policy := b.policy
	claimed := b.claimed
	run := b.record.Run
	return s3client.Client{Endpoint: b.To.Endpoint, Transport: outbound.Doer(func(r *http.Request) (*http.Response, error) {
		if policy != "" {
			r.Header.Set(wire.PolicyHeader, policy)
		}
		if claimed {
			r.Header.Set(wire.RunHeader, strconv.FormatUint(run, 10))
		}
		return b.To.Transport.RoundTrip(r)
	})}
}

// write sends a request to the cluster, unless this is a dry run.
func (b *bucket) write(ctx context.Context, r s3client.Request) (err error) {
	if !b.DryRun {
		_, err = b.do(ctx, b.cluster(), r, nil)
	}
	return err
}
