package archive

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// A stored blob is 24 B nonce | XAES-256-GCM of: u64 namespace | u16 n | n B key of the owner | payload.
const blobHeader = 10

// Whole returns the blob that is stored for a reference: the pack of a member, else the same.
func Whole(ref store.Ref) store.Ref {
	if !ref.Blob.IsMember() {
		return ref
	}
	_, size := ref.Blob.InPack()
	return store.Ref{Blob: ref.Blob.Stored(), Len: uint32(size)}
}

// BlobName returns the name of a blob's object.
func (a Archive) BlobName(id store.BlobID) string {
	return fmt.Sprintf("%s/blobs/%02x/%s", a.Folder, bucketOf(id), id)
}

// bucketOf spreads blobs over 256 directories.
func bucketOf(id store.BlobID) uint8 { return uint8(crc32.ChecksumIEEE(id[:])) }

// BlobSize returns the size of a blob's object.
func BlobSize(owner store.Owner, payload int) int {
	return xgcm.NonceSize + blobHeader + len(owner.Key) + payload + xgcm.Overhead
}

// SealBlob returns the object of a blob. It uses the memory of buffer if that suffices.
func (a Archive) SealBlob(buffer []byte, id store.BlobID, owner store.Owner, payload *store.Bytes) []byte {
	b := slices.Grow(buffer[:0], BlobSize(owner, payload.Len()))[:xgcm.NonceSize]
	b = binary.BigEndian.AppendUint64(b, uint64(owner.NS))
	b = binary.BigEndian.AppendUint16(b, uint16(len(owner.Key)))
	b = append(b, owner.Key...)
	for _, part := range payload.Parts() {
		b = append(b, part...)
	}
	return a.blobKey.Seal(b[:0], b[xgcm.NonceSize:], []byte(a.BlobName(id))) // in place
}

// Blob reads a blob or a pack.
func (a Archive) Blob(ctx context.Context, id store.BlobID) (owner store.Owner, payload []byte, err error) {
	name := a.BlobName(id)
	payload, err = a.read(ctx, name, func(sealed []byte) ([]byte, error) {
		b, ok := a.blobKey.Open(sealed, []byte(name))
		if !ok || len(b) < blobHeader {
			return nil, errMalformed
		}
		end := blobHeader + int(binary.BigEndian.Uint16(b[8:]))
		if end >= len(b) || len(b)-end > store.MaxBlob {
			return nil, errMalformed
		}
		owner = store.Owner{NS: store.NS(binary.BigEndian.Uint64(b)), Key: b[blobHeader:end]}
		return b[end:], nil
	})
	return owner, payload, err
}

// Seen remembers blobs in bounded memory, and so may forget them. The zero value is ready.
type Seen struct{ recent, older map[store.BlobID]struct{} }

const maxSeen = 200_000

// Has reports whether a blob is remembered.
func (s *Seen) Has(id store.BlobID) bool {
	_, recent := s.recent[id]
	_, older := s.older[id]
	return recent || older
}

// Add remembers a blob, and reports whether it is new.
func (s *Seen) Add(id store.BlobID) bool {
	if s.Has(id) {
		return false
	}
	if s.recent == nil || len(s.recent) == maxSeen {
		s.older = s.recent
		s.recent = map[store.BlobID]struct{}{}
	}
	s.recent[id] = struct{}{}
	return true
}
