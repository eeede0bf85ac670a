package admin

import (
	"fmt"
	"hash/crc32"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/store"
)

// ChecksumHeader has the CRC-32C of a chunk, in hex.
const ChecksumHeader = "X-Cairn-Crc32c"

// Checksum returns what belongs into it.
func Checksum(p []byte) string { return fmt.Sprintf("%08x", crc32.Checksum(p, castagnoli)) }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// snapshotBlocks lists the blocks of a snapshot that have data or, with since, that differ
// from another one; of one that is put together, those that were put.
func snapshotBlocks(volumes *volumeops.Service, r request) (any, error) {
	from, err := number(r.query("from"))
	var p *machine.Blocks
	switch id := r.PathValue("id"); {
	case err != nil:
	case r.URL.Query().Has("put"):
		p, err = volumes.PutBlocks(r.by, id, from, machine.MaxBlocks)
	case r.query("since") != "":
		p, err = volumes.ChangedBlocks(r.by, r.query("since"), id, from, machine.MaxBlocks)
	default:
		p, err = volumes.Blocks(r.by, id, from, machine.MaxBlocks)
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
func readChunk(volumes *volumeops.Service) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		p := volumes.ChunkBuffer()
		defer volumes.FreeBlock(p)
		chunk, err := number(r.PathValue("chunk"))
		if err == nil {
			err = volumes.ReadBlock(recordingOf(r).caller, r.PathValue("id"), chunk*client.BlocksPerChunk, p)
		}
		if err != nil {
			writeError(w, err)
			return
		}
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Content-Length", strconv.Itoa(len(p)))
		w.Header().Set(ChecksumHeader, Checksum(p))
		_, _ = w.Write(p) // the client is gone if this fails
	}
}

// putChunk stores a chunk of a snapshot that is put together.
func putChunk(volumes *volumeops.Service, r request) error {
	chunk, err := number(r.PathValue("chunk"))
	if err != nil {
		return err
	}
	const chunkSize = client.BlocksPerChunk * client.BlockSize
	var buf []byte
	claim := intake.Payloads.Claim(recordingOf(r.Request))
	defer claim.Release()
	defer func() {
		if buf != nil {
			volumes.FreeBlock(buf)
		}
	}()
	body := intake.Body{Reader: r.Body, Size: chunkSize, Limit: chunkSize, Buffer: func() []byte {
		buf = volumes.ChunkBuffer()
		return buf
	}}
	return volumes.PutChunk(r.by, r.PathValue("id"), chunk, func() ([]byte, error) {
		p, err := claim.Read(r.Context(), body) // to its end; see [confirmedBody]
		switch {
		case store.Is(err, store.KindTooLarge):
			return nil, store.Errorf(store.KindInvalid, "read chunk", "a chunk has %d bytes, and this one has more", chunkSize)
		case err != nil:
			return nil, bodyError(err)
		case Checksum(p) != r.Header.Get(ChecksumHeader):
			return nil, store.Errorf(store.KindInvalid, "read chunk", "the data does not match its checksum; send the chunk again")
		}
		return p, nil
	})
}
