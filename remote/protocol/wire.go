// Package protocol has what both ends of the mount protocol agree on: paths, framing, limits and
// times. The client is package remote, and server/remote describes the protocol.
package protocol

import (
	"encoding/binary"
	"hash/crc32"
	"net/http"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/sockio"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A request's body, and that of its answer, is u32 length of the head | head | tail.
// The head is a protobuf message, the tail bytes that are not copied into it.
const (
	HeadPrefix = 4
	MaxHead    = 512 << 10
	// MaxCommand bounds the tail of a command or a query.
	MaxCommand = 1 << 20
	// MaxAnswer bounds what a client takes from a node.
	MaxAnswer = 64 << 20
)

// The calls.
const (
	PathSession  = "/v1/session"
	PathDo       = "/v1/do"
	PathAsk      = "/v1/ask"
	PathPut      = "/v1/put"
	PathGet      = "/v1/get"
	PathName     = "/v1/name"
	PathReading  = "/v1/reading"
	PathStandbys = "/v1/standbys"
)

// Service is what a client signs for, as those of Amazon EFS do.
const Service = "elasticfilesystem"

// TransferTime is what n bytes may take to come or go, before whoever sends or
// takes them is given up.
func TransferTime(n int) time.Duration {
	return 10*time.Second + time.Duration(n)*4*time.Second>>20
}

// Castagnoli is the table of all checksums.
var Castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Sum returns the crc32c of parts.
func Sum(parts ...[]byte) (crc uint32) {
	for _, p := range parts {
		crc = crc32.Update(crc, Castagnoli, p)
	}
	return crc
}

// EncodeHead returns a head with its length before it.
func EncodeHead(m proto.Message) ([]byte, error) {
	b, err := proto.MarshalOptions{}.MarshalAppend(make([]byte, HeadPrefix, HeadPrefix+proto.Size(m)), m)
	if err != nil {
		return nil, store.Errorf(store.KindInvalid, "encode call", "%w", err)
	}
	if len(b)-HeadPrefix > MaxHead {
		return nil, store.Errorf(store.KindTooLarge, "encode call", "a header of %d bytes; at most %d are allowed", len(b), MaxHead)
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-HeadPrefix))
	return b, nil
}

// ReceiptToWire encodes the receipt of a blob.
func ReceiptToWire(p *store.Placed) *pb.RemoteReceipt {
	return &pb.RemoteReceipt{
		Blob: p.Blob[:], Len: p.Len, Crc: p.CRC, Gen: p.Gen, Missing: uint32(p.Missing), Proof: p.Proof[:],
	}
}

// ReceiptFromWire decodes it.
func ReceiptFromWire(r *pb.RemoteReceipt) (store.Placed, error) {
	ref, err := RefFromWire(r.Blob, r.Len, r.Crc)
	p := store.Placed{Ref: ref, Gen: r.Gen, Missing: uint16(r.Missing)}
	if err == nil && (len(r.Proof) != len(p.Proof) || r.Missing > 1<<16-1) {
		err = store.Errorf(store.KindInvalid, "read receipt", "malformed")
	}
	copy(p.Proof[:], r.Proof)
	return p, err
}

// RefFromWire decodes a reference to a blob.
func RefFromWire(blob []byte, n, crc uint32) (store.Ref, error) {
	r := store.Ref{Len: n, CRC: crc}
	if len(blob) != len(r.Blob) || n > store.MaxBlob {
		return r, store.Errorf(store.KindInvalid, "read reference", "a blob id of %d bytes, a blob of %d", len(blob), n)
	}
	copy(r.Blob[:], blob)
	return r, nil
}

const (
	// HeaderTime bounds a TLS handshake and the HTTP header of a call.
	HeaderTime = 10 * time.Second
	// IdleTime is how long a node keeps an unused connection.
	IdleTime = 2 * time.Minute
	// AnnounceEvery is how often a client tells of its oldest read.
	AnnounceEvery = time.Minute
	// SmallCall is the size up to which the bytes of a blob do not wait for larger ones.
	SmallCall = 64 << 10
)

// Quiet is how long a call, and then its node, may say nothing before more is asked.
const Quiet = time.Second

// Interim responses.
const (
	StatusWaiting = http.StatusProcessing // for throughput, space or more steps: another node would be no faster
	StatusAlive   = http.StatusEarlyHints // the node runs, and waits for other nodes
)

// StatusFailed is that of an answer which is an encoded [store.Error].
const StatusFailed = http.StatusUnprocessableEntity

// NonceSize is the length of what a client tells itself from others by.
const NonceSize = 16

// ReasonSession marks a refusal that signing in again may mend.
const ReasonSession = "session"

// BadToken reports whether err is such a refusal. The reason alone does not tell: a filesystem
// gives the same when the session of a mount is over, and that the mount must hear.
func BadToken(err error) bool {
	return store.Is(err, store.KindDenied) && store.ReasonOf(err) == ReasonSession
}

// CorkBuffers hold what one system call writes.
const CorkBuffers = sockio.ArenaPool(256 << 10)

// GetOf returns the request for n bytes of a blob.
func GetOf(ref store.Ref, off, n int) *pb.RemoteGet {
	return &pb.RemoteGet{Blob: ref.Blob[:], Len: ref.Len, Crc: ref.CRC, Off: uint32(off), N: uint32(n)}
}
