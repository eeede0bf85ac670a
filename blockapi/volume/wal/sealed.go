package wal

import (
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"sync"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// A sealed record has the length of the plain one. Its head is, in format 2:
//
// the head as in format 1 | 12 B beginning of the nonce | 16 B tag.
//
// The rest of the nonce is u32 branch | u64 LSN, and the plain head is bound to the body.
// That no nonce is used twice is shown in package crypt.
const (
	sealedFormat = 2
	sealedHead   = headSize + drawn + xgcm.Overhead
	drawn        = xgcm.NonceSize / 2
)

// sealer encrypts what one owner writes to the log of a volume.
type sealer struct {
	aead   cipher.AEAD
	drawn  [drawn]byte // anew for each owner
	branch uint32
}

func (c *Config) newSealer() *sealer {
	if c.Key == nil {
		return nil
	}
	s := &sealer{branch: uint32(c.Branch)}
	rand.Read(s.drawn[:]) // never fails
	s.aead = c.Key.Derive(s.drawn[:])
	return s
}

// seal is how a record leaves this process.
type seal struct {
	sealer *sealer
	once   sync.Mutex // all holders get what the first one was sent
	done   bool
	head   [sealedHead]byte
	rest   [drawn]byte // of the nonce
}

// cover returns the record that stands for another in the queue: the same for the log, and
// sealed when it is first sent. The caller holds a reference to it, it holds one to r.
func (s *sealer) cover(r *Record) *Record {
	c := records.Get().(*Record)
	c.LSN, c.Off, c.Len, c.body, c.end, c.head = r.LSN, r.Off, r.Len, r.body, r.end, r.head
	c.seal = &seal{sealer: s}
	r.Retain()
	c.owner = r
	c.refs.Store(1)
	return c
}

func (s *seal) stored(r *Record) store.Record {
	s.once.Lock()
	defer s.once.Unlock()
	if !s.done {
		s.done = true
		s.encrypt(r)
	}
	return store.Record{LSN: uint64(r.LSN), CRC: r.crc, Head: s.head[:], Body: r.buf[:len(r.body)]}
}

func (s *seal) encrypt(r *Record) {
	n := len(r.body)
	r.buf = arena.Get(n + xgcm.Overhead)
	copy(s.head[:], r.head[:])
	s.head[0] = sealedFormat
	copy(s.head[headSize:], s.sealer.drawn[:])
	restOfNonce(&s.rest, s.sealer.branch, uint64(r.LSN))
	s.sealer.aead.Seal(r.buf[:0], s.rest[:], r.body, s.head[:headSize])
	copy(s.head[headSize+drawn:], r.buf[n:])
	r.crc = store.RecordSum(s.head[:], r.buf[:n])
}

func restOfNonce(b *[drawn]byte, branch uint32, lsn uint64) {
	binary.BigEndian.PutUint32(b[:], branch)
	binary.BigEndian.PutUint64(b[4:], lsn)
}

// unseal returns the plain body of a record, from the arena. An encrypted log has no others
// than sealed ones.
func (c *Config) unseal(s *store.Record) (p []byte, ok bool) {
	if s.Head[0] != sealedFormat || len(s.Head) != sealedHead {
		return nil, false
	}
	var rest [drawn]byte
	restOfNonce(&rest, uint32(c.Branch), s.LSN)
	p = arena.Get(len(s.Body) + xgcm.Overhead)
	copy(p, s.Body)
	copy(p[len(s.Body):], s.Head[headSize+drawn:])
	_, err := c.Key.Derive(s.Head[headSize:]).Open(p[:0], rest[:], p, s.Head[:headSize])
	return p[:len(s.Body)], err == nil
}
