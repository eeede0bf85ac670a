package s3api

import (
	"context"
	"encoding/xml"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// setting is the operations on an XML document of a bucket.
type setting[T any] struct {
	bucket.Setting[T]
	root   string
	absent s3err.Code // what GET answers if there is none; "": an empty document
	// admit, if set, refuses in a request what a stored document may have.
	admit func(v *T) error
	// check, if set, refuses what the bucket or the caller may not have, and may complete it.
	// It is called again if the bucket changes meanwhile.
	check func(q *request, now *bucket.Bucket, v *T) error
}

func (s setting[T]) get(q *request) error {
	b, err := q.readBucket()
	switch {
	case err != nil:
		return err
	case b.Has(s.Field):
		doc, err := b.Load(s.Field)
		if err != nil {
			return err
		}
		return q.replyElement(doc)
	case s.absent != "":
		return s3err.New(s.absent)
	}
	return q.replyXML(s3xml.NewWriter(s.root))
}

func (s setting[T]) put(q *request) error {
	v, err := readSetting(q, s.Parse)
	if err == nil && s.admit != nil {
		err = s.admit(v)
	}
	if err != nil {
		return err
	}
	return q.changeBucket(http.StatusOK, func(now *bucket.Bucket, docs *bucket.Docs) (err error) {
		if s.check != nil {
			if err := s.check(q, now, v); err != nil {
				return err
			}
		}
		docs[s.Field], err = s3xml.Marshal(s.root, v)
		return err
	})
}

func (s setting[T]) delete(q *request) error { return q.setDoc(http.StatusNoContent, s.Field, nil) }

// readBucket returns the newest generation of the request's bucket, and never another's that has
// got its name since the request was authorized.
func (q *request) readBucket() (*bucket.Bucket, error) {
	b, err := q.g.buckets.Read(q.ctx(), q.bucket)
	if err == nil && b.ID != q.b.ID {
		return nil, s3err.New(s3err.NoSuchBucket)
	}
	return b, err
}

// readSetting reads the request's document. A digest is checked if there is one.
func readSetting[T any](q *request, parse func([]byte) (*T, error)) (*T, error) {
	doc, err := q.readDocument(false)
	if err != nil {
		return nil, err
	}
	if len(doc) == 0 {
		return nil, s3err.New(s3err.MissingRequestBody)
	}
	return parse(doc)
}

// setDoc replaces a document of the request's bucket, and answers.
func (q *request) setDoc(status int, f bucket.Field, doc []byte) error {
	return q.changeBucket(status, func(_ *bucket.Bucket, docs *bucket.Docs) error {
		docs[f] = doc
		return nil
	})
}

// changeBucket changes the settings of the request's bucket, and answers.
func (q *request) changeBucket(status int, change func(now *bucket.Bucket, docs *bucket.Docs) error) error {
	b, err := q.g.buckets.Update(q.ctx(), q.b, change)
	if err != nil {
		return err
	}
	q.b = b
	if err := q.g.spreadRules(q.ctx(), b); err != nil {
		return err
	}
	return q.reply(status)
}

// spreadRules has all ranges of a bucket obey its settings, whichever gateway writes there. If
// this fails, the first write of a gateway that knows them does it.
func (g *Gateway) spreadRules(ctx context.Context, b *bucket.Bucket) error {
	rules, err := b.Rules()
	if err != nil {
		return err
	}
	return g.objects.SetRules(ctx, b.NS(), rules)
}

// replyElement answers 200 with an element as its document.
func (q *request) replyElement(element []byte) error {
	element = s3xml.WellFormed(element)
	q.set("Content-Type", "application/xml")
	q.set("Content-Length", strconv.Itoa(len(xml.Header)+len(element)))
	q.w.WriteHeader(http.StatusOK)
	return q.send(append([]byte(xml.Header), element...))
}
