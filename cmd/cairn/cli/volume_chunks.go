package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/transfer"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/store"
)

// The format of archives and the admin API have the same chunks.
var _ = [1]struct{}{}[transfer.ChunkSize-admin.ChunkSize]

// chunks is a snapshot's data over the admin API.
type chunks struct {
	api *client
	id  string
}

// source is a snapshot that is exported.
type source struct {
	chunks
	snapshots []admin.Snapshot // that the cluster has
}

// target is a snapshot that is put together.
type target struct {
	chunks
	written map[int]bool // by an earlier attempt
	blocks  atomic.Int64 // that are not zeroes
}

// newChunks keeps as many connections as a transfer has requests at once.
func newChunks(api *client, id string) chunks {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.MaxIdleConnsPerHost = 16
	api.http.Transport = t
	return chunks{api, id}
}

func snapshotPath(id string) string { return "/v1/snapshots/" + url.PathEscape(id) }

func (s *chunks) path(chunk int) string {
	return fmt.Sprintf("%s/chunks/%d", snapshotPath(s.id), chunk)
}

// list returns the blocks that a query asks for.
func (s *chunks) list(ctx context.Context, query string) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		for p := (admin.Blocks{More: true}); p.More; {
			from := p.Next
			p = admin.Blocks{}
			if err := s.api.get(ctx, fmt.Sprintf("%s/blocks?from=%d&%s", snapshotPath(s.id), from, query), &p); err != nil {
				yield(0, err)
				return
			}
			for _, b := range p.Blocks {
				if !yield(b, nil) {
					return
				}
			}
		}
	}
}

// Has implements [transfer.Source].
func (s *source) Has(base *transfer.Snapshot) bool {
	mine, err1 := catalog.ParseSnapshotID(s.id)
	other, err2 := catalog.ParseSnapshotID(base.ID)
	return err1 == nil && err2 == nil && mine.Family == other.Family &&
		slices.ContainsFunc(s.snapshots, func(x admin.Snapshot) bool { return x.State == "completed" && exported(&x).Same(base) })
}

// Chunks implements [transfer.Source].
func (s *source) Chunks(ctx context.Context, base *transfer.Snapshot) iter.Seq2[int, error] {
	query := ""
	if base != nil {
		query = "since=" + base.ID
	}
	return func(yield func(int, error) bool) {
		for b, err := range s.list(ctx, query) {
			if !yield(int(b/admin.BlocksOfChunk), err) {
				return
			}
		}
	}
}

// patiently repeats a call that may be repeated, for about a minute: a node that is started
// again does not end a transfer.
func patiently(ctx context.Context, call func() error) error {
	for wait := time.Second; ; wait *= 2 {
		err := call()
		if !store.Is(err, store.KindUnavailable) && !store.Is(err, store.KindTimeout) || wait > 32*time.Second {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}

// Read implements [transfer.Source].
func (s *source) Read(ctx context.Context, chunk int, p []byte) error {
	return patiently(ctx, func() error { return s.read(ctx, chunk, p) })
}

func (s *source) read(ctx context.Context, chunk int, p []byte) error {
	resp, err := s.api.send(ctx, http.MethodGet, s.path(chunk), nil, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if _, err = io.ReadFull(resp.Body, p); err == nil && admin.Checksum(p) != resp.Header.Get(admin.ChecksumHeader) {
		err = errors.New("the received data does not match its checksum")
	}
	if err != nil {
		return &store.Error{Op: "read snapshot", Kind: store.KindUnavailable, Resource: s.id, Err: err, Hint: "run the command again to resume"}
	}
	return nil
}

// resume finds out what an earlier attempt has written.
func (t *target) resume(ctx context.Context) error {
	t.written = map[int]bool{}
	for b, err := range t.list(ctx, "put") {
		if err != nil {
			return err
		}
		t.written[int(b/admin.BlocksOfChunk)] = true
		t.blocks.Add(1)
	}
	return nil
}

// Has implements [transfer.Target].
func (t *target) Has(chunk int) bool { return t.written[chunk] }

// Write implements [transfer.Target].
func (t *target) Write(ctx context.Context, chunk int, p []byte) error {
	err := patiently(ctx, func() error {
		resp, err := t.api.send(ctx, http.MethodPut, t.path(chunk), p, http.Header{admin.ChecksumHeader: {admin.Checksum(p)}})
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, resp.Body) // else the connection is not used again
		return errors.Join(err, resp.Body.Close())
	})
	if err != nil {
		return err
	}
	for b := range slices.Chunk(p, len(p)/admin.BlocksOfChunk) {
		if b[0] != 0 || !bytes.Equal(b[1:], b[:len(b)-1]) {
			t.blocks.Add(1)
		}
	}
	return nil
}
