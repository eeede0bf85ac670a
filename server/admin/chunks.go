package admin

import (
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// ChecksumHeader has the CRC-32C of a chunk, in hex.
const ChecksumHeader = "X-Cairn-Crc32c"

// Checksum returns what belongs into it.
func Checksum(p []byte) string { return fmt.Sprintf("%08x", crc32.Checksum(p, castagnoli)) }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// snapshotBlocks lists the blocks of a snapshot that have data or, with since, that differ
// from another one; of one that is put together, those that were put.
func (h snapshotHandler) snapshotBlocks(r *http.Request, id catalog.SnapshotID) (any, error) {
	q := r.URL.Query()
	from, err := number(q.Get("from"))
	if err != nil {
		return nil, err
	}
	var base catalog.SnapshotID
	if since := q.Get("since"); since != "" {
		if base, err = catalog.ParseSnapshotID(since); err != nil {
			return nil, err
		}
	}
	var p *machine.Blocks
	if q.Has("put") {
		p, err = h.volumes.PutBlocks(r.Context(), control.Operator, id, from, machine.MaxBlocks)
	} else {
		p, err = h.volumes.ChangedBlocks(r.Context(), control.Operator, base, id, from, machine.MaxBlocks)
	}
	if err != nil {
		return nil, err
	}
	out := client.BlockPage{Blocks: make([]uint32, len(p.Blocks)), Next: p.Next, More: p.More}
	for i, b := range p.Blocks {
		out.Blocks[i] = b.Index
	}
	return out, nil
}

func number(s string) (uint32, error) {
	if s == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(s, 10, 28) // more than any volume has blocks
	if err != nil {
		return 0, &store.Error{Op: "read request", Kind: store.KindInvalid, Err: err}
	}
	return uint32(n), nil
}

// readChunk answers with a chunk of a snapshot.
func (h snapshotHandler) readChunk(w http.ResponseWriter, r *http.Request) {
	id, err := h.volumes.findSnapshot(r)
	chunk, nerr := number(r.PathValue("chunk"))
	if err == nil {
		err = nerr
	}
	if err != nil {
		writeError(w, err)
		return
	}
	p := h.volumes.ChunkBuffer()
	defer h.volumes.FreeBlock(p)
	if err := h.volumes.ReadBlock(r.Context(), control.Operator, id, chunk*client.BlocksPerChunk, p); err != nil {
		writeError(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.Itoa(len(p)))
	w.Header().Set(ChecksumHeader, Checksum(p))
	_, _ = w.Write(p) // the client is gone if this fails
}

// putChunk stores a chunk of a snapshot that is put together.
func (h snapshotHandler) putChunk(r *http.Request, id catalog.SnapshotID) (any, error) {
	chunk, err := number(r.PathValue("chunk"))
	if err != nil {
		return nil, err
	}
	p := h.volumes.ChunkBuffer()
	defer h.volumes.FreeBlock(p)
	if _, err := io.ReadFull(r.Body, p); err != nil {
		return nil, bodyError(err)
	}
	more, err := peekBody(r, 1) // to its end; see [confirmedBody]
	if err != nil {
		return nil, err
	}
	if len(more) > 0 {
		return nil, store.Errorf(store.KindInvalid, "read chunk", "a chunk has %d bytes, and this one has more", len(p))
	}
	if Checksum(p) != r.Header.Get(ChecksumHeader) {
		return nil, store.Errorf(store.KindInvalid, "read chunk", "the data does not match its checksum; send the chunk again")
	}
	return OK{true}, h.volumes.PutChunk(r.Context(), control.Operator, id, chunk, p)
}

// startSnapshot makes a snapshot of the root account's that chunks are put into.
func (h snapshotHandler) startSnapshot(r *http.Request, body client.SnapshotUploadRequest) (any, error) {
	root, err := h.users.Find(r.Context(), iam.RootAccount)
	if err != nil {
		return nil, err
	}
	x, err := h.volumes.StartSnapshot(r.Context(), root.CanonicalID, catalog.SnapshotID{}, control.Encrypt{On: body.Encrypted, Key: body.Key}, &machine.StartSnapshot{
		Token: body.Token, Size: body.SizeGiB,
		SnapshotAttributes: machine.SnapshotAttributes{Description: body.Description, Tags: tagList(body.Tags)},
	})
	if err != nil {
		return nil, err
	}
	return snapshotOf(x, nil, map[string]string{root.CanonicalID: root.Name}), nil
}

// completeSnapshot closes a snapshot that was put together, if it has so many blocks.
func (h snapshotHandler) completeSnapshot(r *http.Request, id catalog.SnapshotID) (any, error) {
	blocks, err := number(r.URL.Query().Get("blocks"))
	if err != nil {
		return nil, err
	}
	_, err = h.volumes.CompleteSnapshot(r.Context(), control.Operator, id, int(blocks), nil)
	return OK{true}, err
}
