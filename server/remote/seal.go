package remote

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"time"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// session is what a client was let in for. Its number names the client's commands.
type session struct {
	guard.Mount
	Expires time.Time
}

// seals make what is given to clients recognizable at every node: all have the
// same key, so no node has to remember anything.
type seals struct{ key []byte }

// What a seal is for is the first byte of what it covers.
const (
	sealClient  = 2
	sealReceipt = 3
	sealSession = 5 // 4 was for tokens without a caller
)

func newSeals(clusterKey [32]byte) seals {
	return seals{seals{clusterKey[:]}.over([]byte("cairn remote v1"))}
}

func (s seals) over(b []byte) []byte {
	h := hmac.New(sha256.New, s.key)
	h.Write(b)
	return h.Sum(nil)
}

// clientNumber returns the number that names a client's commands. It follows from
// the account that signs in, for which filesystem, and a nonce that the client keeps as long as
// it lives: so it has the same number at every node and after each renewal, and
// nobody can get another's. The numbers of nodes are below 2^32, those that
// join have the top bit; this one has the second.
func (s seals) clientNumber(ns store.NS, nonce [protocol.NonceSize]byte, account string) uint64 {
	b := binary.BigEndian.AppendUint64([]byte{sealClient}, uint64(ns))
	b = append(append(b, nonce[:]...), account...)
	return binary.BigEndian.Uint64(s.over(b))>>2 | 1<<62
}

// token returns u8 sealSession | the session in JSON | 32 B seal. It has no secret.
func (s seals) token(v *session) (string, error) {
	text, err := json.Marshal(v)
	b := append([]byte{sealSession}, text...)
	return base64.RawURLEncoding.EncodeToString(append(b, s.over(b)...)), err
}

func signInAgain(cause error, hint string) error {
	return &store.Error{Op: "call", Kind: store.KindDenied, Reason: protocol.ReasonSession, Err: cause, Hint: hint}
}

// open returns the session of a token, as it was when the token was made.
func (s seals) open(token string) (*session, error) {
	b, err := base64.RawURLEncoding.Strict().DecodeString(token)
	end, v := len(b)-sha256.Size, &session{}
	if err != nil || end < 1 || b[0] != sealSession || !hmac.Equal(b[end:], s.over(b[:end])) || json.Unmarshal(b[1:end], v) != nil {
		return nil, signInAgain(nil, "sign in first")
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
		return &store.Error{Op: "check receipt", Kind: store.KindDenied, Resource: p.Blob.String(), Hint: "the receipt was not issued for a blob of this filesystem"}
	}
	return nil
}
