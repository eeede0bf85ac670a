package bucket

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Every node has the whole registry, and gets an entry anew with each change. So a large document is a row of its
// bucket instead. The entry has a reference to it, u32 length | SHA-256, under its field with the top bit set.
const (
	maxInline  = 1 << 10
	storedFlag = 0x80
	refLen     = 4 + sha256.Size

	loadTimeout = 10 * time.Second
)

// storable are the fields whose documents may be rows. They are read through a [Setting].
var storable = []Field{
	FieldTags, FieldPolicy, FieldCORS, FieldWebsite, FieldMetrics, FieldLifecycle, FieldTiering, FieldInventory, FieldNotification, FieldReplication,
}

// stored is a document that is a row. The generations of a bucket that have it share it.
type stored struct {
	ref   []byte
	fetch func(machine.SettingID) ([]byte, error)

	loading sync.Mutex
	doc     atomic.Pointer[[]byte]
	parsed  parsed
}

func refOf(doc []byte) []byte {
	digest := sha256.Sum256(doc)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(doc))), digest[:]...)
}

func (s *stored) id(f Field) (id machine.SettingID) {
	id.Field = uint8(f)
	if s != nil {
		copy(id.Digest[:], s.ref[4:])
	}
	return id
}

func (s *stored) size() int { return int(binary.BigEndian.Uint32(s.ref)) }

// load returns the document, which it reads once.
func (s *stored) load(f Field) ([]byte, error) {
	if doc := s.doc.Load(); doc != nil {
		return *doc, nil
	}
	began := time.Now()
	s.loading.Lock()
	defer s.loading.Unlock()
	if doc := s.doc.Load(); doc != nil {
		return *doc, nil
	}
	if s.fetch == nil || time.Since(began) > loadTimeout/2 { // it has just failed for others
		return nil, store.Errorf(store.KindUnavailable, reading, "the bucket's rows cannot be read")
	}
	doc, err := s.fetch(s.id(f))
	if err != nil {
		return nil, err
	}
	s.doc.Store(&doc)
	return doc, nil
}

// share has b take over what its predecessor, which may be nil, has loaded, and load the rest through r.
func (r *Registry) share(b, predecessor *Bucket) {
	for f, s := range b.stored {
		switch {
		case s == nil:
		case predecessor != nil && predecessor.stored[f].id(Field(f)) == s.id(Field(f)):
			b.stored[f] = predecessor.stored[f]
		case r.rows != nil:
			ns := b.NS()
			s.fetch = func(id machine.SettingID) ([]byte, error) { return r.fetch(ns, id) }
		}
	}
}

func (r *Registry) fetch(ns store.NS, id machine.SettingID) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), loadTimeout) // several requests may wait for it
	defer cancel()
	doc, err := r.rows.Setting(ctx, ns, id)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addLocked(len(doc))
	return doc, err
}

// keeps reports whether docs still has the reference to one of b's documents.
func (b *Bucket) keeps(docs *Docs, f Field) bool {
	return b.stored[f] != nil && len(docs[f]) == refLen && &docs[f][0] == &b.docs[f][0]
}

// size returns the bytes of the documents that are to follow those of b.
func (b *Bucket) size(docs *Docs) (n int) {
	for f, doc := range docs {
		if b.keeps(docs, Field(f)) {
			n += b.stored[f].size()
		} else if Field(f) != FieldKeys { // which have a limit of their own
			n += len(doc)
		}
	}
	return n
}

// encode returns the attributes of the generation behind b, and stores its large documents.
func (r *Registry) encode(ctx context.Context, b *Bucket, docs *Docs) ([]byte, error) {
	attrs := []byte{docsFormat}
	for i, doc := range docs {
		f, flag := Field(i), byte(0)
		switch {
		case len(doc) == 0:
			continue
		case b.keeps(docs, f):
			flag = storedFlag
		case len(doc) > maxInline && r.rows != nil && slices.Contains(storable, f):
			err := r.rows.PutSetting(ctx, b.NS(), b.Gen, b.stored[f].id(f), doc)
			if err != nil {
				return nil, err
			}
			doc, flag = refOf(doc), storedFlag
		}
		attrs = appendBytes(append(attrs, byte(f)|flag), doc)
	}
	return attrs, nil
}
