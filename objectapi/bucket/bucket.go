package bucket

import (
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// Bucket is one generation of a bucket.
type Bucket struct {
	Name    string
	ID      uint64 // never used again, not even for the same name
	Owner   string // canonical id
	Created store.Time
	Gen     uint64 // grows with every change
	// Deleting tells that it takes no writes: it goes away, or becomes active again.
	Deleting bool

	docs   Docs // of a stored one, its reference
	stored [fields]*stored
	parsed [fields]parsed
}

// parsed is what a setting has made of its document.
type parsed struct {
	once  sync.Once
	value any
	err   error
}

// Open returns the bucket of a name. Errors: [store.KindUnknownFormat], [store.KindCorrupt].
func Open(n store.Name) (*Bucket, error) {
	b := &Bucket{Name: n.Name, ID: n.ID, Owner: n.Owner, Created: n.Created, Gen: n.Gen, Deleting: n.State == store.NameDeleting}
	if err := b.decode(n.Attrs); err != nil {
		return nil, err
	}
	return b, nil
}

// NS returns the namespace of the bucket's rows.
func (b *Bucket) NS() store.NS { return store.MakeNS(store.KindObject, b.ID) }

// ARN returns the bucket's name as AWS writes it.
func (b *Bucket) ARN() string { return "arn:aws:s3:::" + b.Name }

// Doc returns a document, nil if it is not set. It must not be changed. One that has a [Setting] is there
// once that has returned it.
func (b *Bucket) Doc(f Field) []byte {
	doc, _ := b.Load(f)
	return doc
}

// Load is [Bucket.Doc] for a document that may have to be read.
func (b *Bucket) Load(f Field) ([]byte, error) {
	if s := b.stored[f]; s != nil {
		return s.load(f)
	}
	return b.docs[f], nil
}

// Has reports whether a document is set.
func (b *Bucket) Has(f Field) bool { return len(b.docs[f]) > 0 }

// Setting is a kind of document of which a bucket has one or none. A field has one Setting.
type Setting[T any] struct {
	Field Field
	// Parse reads a document and refuses one that no bucket could have. What it has accepted
	// once it must accept for ever.
	Parse func(doc []byte) (*T, error)
}

// Of returns the setting of a bucket, nil if it has none. Errors: [store.KindCorrupt], and those
// of reading the bucket's rows.
func (s Setting[T]) Of(b *Bucket) (*T, error) {
	if !b.Has(s.Field) {
		return nil, nil
	}
	doc, err := b.Load(s.Field)
	if err != nil {
		return nil, err
	}
	p := &b.parsed[s.Field]
	if stored := b.stored[s.Field]; stored != nil {
		p = &stored.parsed
	}
	p.once.Do(func() {
		if p.value, p.err = s.Parse(doc); p.err != nil {
			p.err = corrupt(p.err)
		}
	})
	if p.err != nil {
		return nil, p.err
	}
	return p.value.(*T), nil
}
