package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"strconv"
)

// Snapshots are listed in blocks and transferred in chunks. Block b lies in chunk
// b / BlocksPerChunk.
const (
	BlockSize      = 512 << 10
	ChunkSize      = 4 << 20
	BlocksPerChunk = ChunkSize / BlockSize
)

// checksumHeader carries the CRC-32C of a chunk, in hex.
const checksumHeader = "X-Cairn-Crc32c"

func checksum(p []byte) string {
	return fmt.Sprintf("%08x", crc32.Checksum(p, crc32.MakeTable(crc32.Castagnoli)))
}

// ListSnapshotBlocks returns a page of the blocks of a snapshot that hold data or
// differ from another snapshot.
func (c *Client) ListSnapshotBlocks(ctx context.Context, id string, opts ListBlocksOptions) (*BlockPage, error) {
	return fetch[BlockPage](ctx, c, newRequest("GET /v1/snapshots/{id}/blocks", id).
		param("from", opts.From).param("since", opts.Since).param("put", opts.Uploaded))
}

// ReadSnapshotChunk reads a chunk of a snapshot and verifies its checksum. p must be
// [ChunkSize] bytes long.
func (c *Client) ReadSnapshotChunk(ctx context.Context, id string, chunk int, p []byte) error {
	r := chunkRequest(http.MethodGet, id, chunk, p)
	return c.send(ctx, r, func(resp *http.Response) error {
		if _, err := io.ReadFull(resp.Body, p); err != nil {
			return c.interrupted(ctx, err)
		}
		if checksum(p) != resp.Header.Get(checksumHeader) {
			return newError(KindUnavailable, fmt.Sprintf("read chunk %d of %s", chunk, id),
				errors.New("checksum mismatch"), "the data was damaged in transit; try again")
		}
		return nil
	})
}

// StartSnapshotUpload creates an empty snapshot in the root account to write chunks to.
// Repeating the request returns the same snapshot. The server deletes a snapshot
// that is not completed within three days.
func (c *Client) StartSnapshotUpload(ctx context.Context, req SnapshotUploadRequest) (*Snapshot, error) {
	return fetch[Snapshot](ctx, c, newRequest("POST /v1/snapshots").json(req))
}

// WriteSnapshotChunk writes a chunk of a snapshot that is being uploaded. p must be
// [ChunkSize] bytes long. The call is safe to repeat.
func (c *Client) WriteSnapshotChunk(ctx context.Context, id string, chunk int, p []byte) error {
	r := chunkRequest(http.MethodPut, id, chunk, p)
	r.body = bytes.Clone(p) // net/http may still read it after a failed request has returned
	r.header.Set(checksumHeader, checksum(p))
	return c.exec(ctx, r)
}

// CompleteSnapshotUpload finishes an upload if the expected number of blocks arrived.
// blocks counts the written blocks that are not all zeros.
func (c *Client) CompleteSnapshotUpload(ctx context.Context, id string, blocks int) error {
	return c.exec(ctx, newRequest("POST /v1/snapshots/{id}/complete", id).param("blocks", blocks))
}

func chunkRequest(method, id string, chunk int, p []byte) *request {
	r := newRequest(method+" /v1/snapshots/{id}/chunks/{chunk}", id, strconv.Itoa(chunk))
	if len(p) != ChunkSize {
		r.err = newError(KindInvalid, fmt.Sprintf("a chunk has %d bytes, not %d", ChunkSize, len(p)), nil, "")
	}
	return r
}

// ListBlocksOptions are the options of [Client.ListSnapshotBlocks].
type ListBlocksOptions struct {
	From     uint32 // the first block to consider: Next of the previous page
	Since    string // a related snapshot; list only the blocks that differ from it
	Uploaded bool   // list the blocks written so far to an incomplete upload
}

// BlockPage is a page of block numbers in ascending order.
type BlockPage struct {
	Blocks []uint32 `json:"blocks"`
	Next   uint32   `json:"next,omitempty"`
	More   bool     `json:"more,omitempty"` // another page starts at Next
}

// SnapshotUploadRequest describes a snapshot to upload.
type SnapshotUploadRequest struct {
	Token       string            `json:"token"` // an idempotency token that the caller chooses
	SizeGiB     uint32            `json:"size_gib"`
	Encrypted   bool              `json:"encrypted,omitempty"`
	Key         string            `json:"key,omitempty"` // a KMS key's alias or ID; empty means the default key
	Description string            `json:"description,omitempty"`
	Tags        map[string]string `json:"tags,omitempty"`
}
