package remote

import (
	"encoding/binary"
	"hash/crc32"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A request's body, and that of its answer, is u32 length of the head | head | tail.
// The head is a protobuf message, the tail bytes that are not copied into it.
const (
	headPrefix = 4
	maxHead    = 512 << 10
	// maxCommand bounds the tail of a command or a query.
	maxCommand = 1 << 20
	// maxAnswer bounds what a client takes from a node.
	maxAnswer = 64 << 20
)

// The calls.
const (
	pathSession  = "/v1/session"
	pathDo       = "/v1/do"
	pathAsk      = "/v1/ask"
	pathPut      = "/v1/put"
	pathGet      = "/v1/get"
	pathName     = "/v1/name"
	pathReading  = "/v1/reading"
	pathStandbys = "/v1/standbys"
)

// service is what a client signs for, as those of Amazon EFS do.
const service = "elasticfilesystem"

// transferTime is what n bytes may take to come or go, before whoever sends or
// takes them is given up.
func transferTime(n int) time.Duration {
	return 10*time.Second + time.Duration(n)*4*time.Second>>20
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sum returns the crc32c of parts.
func sum(parts ...[]byte) (crc uint32) {
	for _, p := range parts {
		crc = crc32.Update(crc, castagnoli, p)
	}
	return crc
}

// encodeHead returns a head with its length before it.
func encodeHead(m proto.Message) ([]byte, error) {
	b, err := proto.MarshalOptions{}.MarshalAppend(make([]byte, headPrefix, headPrefix+proto.Size(m)), m)
	if err != nil {
		return nil, store.Errorf(store.KindInvalid, "encode call", "%w", err)
	}
	if len(b)-headPrefix > maxHead {
		return nil, store.Errorf(store.KindTooLarge, "encode call", "a header of %d bytes; at most %d are allowed", len(b), maxHead)
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-headPrefix))
	return b, nil
}

func receiptToWire(p *store.Placed) *pb.RemoteReceipt {
	return &pb.RemoteReceipt{
		Blob: p.Blob[:], Len: p.Len, Crc: p.CRC, Gen: p.Gen, Missing: uint32(p.Missing), Proof: p.Proof[:],
	}
}

func receiptFromWire(r *pb.RemoteReceipt) (store.Placed, error) {
	ref, err := refFromWire(r.Blob, r.Len, r.Crc)
	p := store.Placed{Ref: ref, Gen: r.Gen, Missing: uint16(r.Missing)}
	if err == nil && (len(r.Proof) != len(p.Proof) || r.Missing > 1<<16-1) {
		err = store.Errorf(store.KindInvalid, "read receipt", "malformed")
	}
	copy(p.Proof[:], r.Proof)
	return p, err
}

func refFromWire(blob []byte, n, crc uint32) (store.Ref, error) {
	r := store.Ref{Len: n, CRC: crc}
	if len(blob) != len(r.Blob) || n > store.MaxBlob {
		return r, store.Errorf(store.KindInvalid, "read reference", "a blob id of %d bytes, a blob of %d", len(blob), n)
	}
	copy(r.Blob[:], blob)
	return r, nil
}
