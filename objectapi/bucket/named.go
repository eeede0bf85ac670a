package bucket

import (
	"slices"
	"strings"
)

// Named is a kind of document of which a bucket may have many, each with an id.
//
// Format of the field: for each in the order of their ids, id and document, both with their
// uvarint lengths before them.
type Named[T any] struct {
	Field Field
	// Parse is as that of a [Setting].
	Parse func(doc []byte) (*T, error)
}

// Entry is one of the documents of a [Named].
type Entry[T any] struct {
	ID    string
	Doc   []byte
	Value *T
}

// Of returns the entries of a bucket in the order of their ids. Error: [store.KindCorrupt].
func (n Named[T]) Of(b *Bucket) ([]Entry[T], error) {
	all, err := Setting[[]Entry[T]]{Field: n.Field, Parse: n.parseAll}.Of(b)
	if all == nil {
		return nil, err
	}
	return *all, nil
}

func (n Named[T]) parseAll(b []byte) (*[]Entry[T], error) {
	var all []Entry[T]
	for len(b) > 0 {
		id, rest, okID := cutBytes(b)
		doc, rest, okDoc := cutBytes(rest)
		if !okID || !okDoc {
			return nil, corrupt(nil)
		}
		v, err := n.Parse(doc)
		if err != nil {
			return nil, err
		}
		all, b = append(all, Entry[T]{string(id), doc, v}), rest
	}
	return &all, nil
}

// Find returns the place of an id among entries, and whether it is there.
func Find[T any](all []Entry[T], id string) (int, bool) {
	return slices.BinarySearchFunc(all, id, func(e Entry[T], id string) int { return strings.Compare(e.ID, id) })
}

// With returns the field of entries in which id has doc; a nil doc takes the id out.
func With[T any](all []Entry[T], id string, doc []byte) (field []byte) {
	at, found := Find(all, id)
	all = slices.Clone(all)
	if !found {
		all = slices.Insert(all, at, Entry[T]{ID: id})
	}
	all[at].Doc = doc
	for _, e := range all {
		if e.Doc != nil {
			field = appendBytes(appendBytes(field, []byte(e.ID)), e.Doc)
		}
	}
	return field
}
