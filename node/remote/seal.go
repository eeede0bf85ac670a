package remote

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"time"

	"cairn/fileapi/guard"
	"cairn/store"
)

// session is what a client was let in for. Its number names the client's commands.
type session struct {
	guard.Mount
	name    string // of the filesystem
	expires time.Time
}

// seals make what is given to clients recognizable at every node: all have the
// same key, so no node has to remember anything.
type seals struct{ key []byte }

// What a seal is for is the first byte of what it covers.
const (
	sealClient  = 2
	sealReceipt = 3
	sealSession = 4
)

func newSeals(clusterKey [32]byte) seals {
	return seals{seals{clusterKey[:]}.over([]byte("cairn remote v1"))}
}

func (s seals) over(b []byte) []byte {
	h := hmac.New(sha256.New, s.key)
	h.Write(b)
	return h.Sum(nil)
}

// nonceSize is the length of what a client tells itself from others by.
const nonceSize = 16

// clientNumber returns the number that names a client's commands. It follows from
// who signs in, for which filesystem, and a nonce that the client keeps as long as
// it lives: so it has the same number at every node and after each renewal, and
// nobody can get another's. The numbers of nodes are below 2^32, those that
// join have the top bit; this one has the second.
func (s seals) clientNumber(ns store.NS, nonce [nonceSize]byte, user string) uint64 {
	b := binary.BigEndian.AppendUint64([]byte{sealClient}, uint64(ns))
	b = append(append(b, nonce[:]...), user...)
	return binary.BigEndian.Uint64(s.over(b))>>2 | 1<<62
}

// sessionHead is the length of a token before the filesystem's name:
// u8 sealSession | u64 client | u64 ns | i64 expires ms | u8 length | name | grant | 32 B seal.
const sessionHead = 1 + 8 + 8 + 8 + 1

func (s seals) token(v *session) string {
	b := binary.BigEndian.AppendUint64([]byte{sealSession}, v.Client)
	b = binary.BigEndian.AppendUint64(b, uint64(v.FS))
	b = binary.BigEndian.AppendUint64(b, uint64(v.expires.UnixMilli()))
	b = append(append(b, byte(len(v.name))), v.name...)
	b = append(b, v.Encode()...)
	return base64.RawURLEncoding.EncodeToString(append(b, s.over(b)...))
}

// reasonSession marks a refusal that signing in again may mend.
const reasonSession = "session"

// badToken reports whether err is such a refusal. The reason alone does not tell: a filesystem
// gives the same when the session of a mount is over, and that the mount must hear.
func badToken(err error) bool {
	return store.Is(err, store.KindDenied) && store.ReasonOf(err) == reasonSession
}

// open returns the session of a token.
func (s seals) open(token string, now time.Time) (*session, error) {
	b, err := base64.RawURLEncoding.Strict().DecodeString(token)
	end := len(b) - sha256.Size
	if err != nil || end < sessionHead || b[0] != sealSession || !hmac.Equal(b[end:], s.over(b[:end])) {
		return nil, &store.Error{Op: "call", Kind: store.KindDenied, Reason: reasonSession, Hint: "sign in first"}
	}
	behind := sessionHead + int(b[sessionHead-1])
	grant, err := guard.Decode(b[behind:end])
	if err != nil {
		return nil, err
	}
	v := &session{
		guard.Mount{Client: binary.BigEndian.Uint64(b[1:]), FS: store.NS(binary.BigEndian.Uint64(b[9:])), Grant: *grant},
		string(b[sessionHead:behind]), time.UnixMilli(int64(binary.BigEndian.Uint64(b[17:]))),
	}
	if !now.Before(v.expires) {
		return nil, &store.Error{Op: "call", Kind: store.KindDenied, Reason: reasonSession, Hint: "the session is over; sign in again"}
	}
	return v, nil
}

// prove returns the proof that a receipt was given for a blob of ns.
func (s seals) prove(ns store.NS, p *store.Placed) (proof store.ReceiptProof) {
	b := binary.BigEndian.AppendUint64([]byte{sealReceipt}, uint64(ns))
	b = append(b, p.Blob[:]...)
	for _, v := range []uint32{p.Len, p.CRC, p.Gen, uint32(p.Missing)} {
		b = binary.BigEndian.AppendUint32(b, v)
	}
	copy(proof[:], s.over(b))
	return proof
}

// check refuses a receipt that was not given for a blob of ns.
func (s seals) check(ns store.NS, p *store.Placed) error {
	if want := s.prove(ns, p); !hmac.Equal(want[:], p.Proof[:]) {
		return &store.Error{Op: "check receipt", Kind: store.KindDenied, Resource: p.Blob.String(), Hint: "it was not given for a blob of this filesystem"}
	}
	return nil
}
