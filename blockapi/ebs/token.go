package ebs

import (
	"encoding/base64"
	"encoding/binary"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// blockLife and pageLife are how long tokens are good.
	blockLife = 7 * 24 * time.Hour
	pageLife  = time.Hour
)

// token names a block of a snapshot, for a while. As text it is base64 of u8 kind |
// u64 family | u32 snapshot | u32 index | u64 milliseconds.
type token struct {
	kind  byte
	id    catalog.SnapshotID
	index uint32
	until time.Time
}

// The kinds of tokens.
const (
	blockToken byte = 1
	pageToken  byte = 2 // index is where the next page begins
)

const tokenSize = 1 + 8 + 4 + 4 + 8

func (t *token) String() string {
	b := make([]byte, 0, tokenSize)
	b = append(b, t.kind)
	b = binary.BigEndian.AppendUint64(b, uint64(t.id.Family))
	b = binary.BigEndian.AppendUint32(b, uint32(t.id.Number))
	b = binary.BigEndian.AppendUint32(b, t.index)
	b = binary.BigEndian.AppendUint64(b, uint64(t.until.UnixMilli()))
	return base64.StdEncoding.EncodeToString(b)
}

// parseToken reads a token of a kind, for a snapshot, that is still good.
func parseToken(s string, kind byte, id catalog.SnapshotID, now time.Time) (t token, ok bool) {
	b, err := base64.StdEncoding.DecodeString(s)
	if err != nil || len(b) != tokenSize {
		return t, false
	}
	t = token{
		kind:  b[0],
		id:    catalog.SnapshotID{Family: store.NS(binary.BigEndian.Uint64(b[1:])), Number: machine.SnapshotID(binary.BigEndian.Uint32(b[9:]))},
		index: binary.BigEndian.Uint32(b[13:]),
		until: time.UnixMilli(int64(binary.BigEndian.Uint64(b[17:]))),
	}
	return t, t.kind == kind && t.id == id && now.Before(t.until)
}
