package s3api

import (
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

const (
	maxNamed  = 1000 // documents of one kind
	namedPage = 100
)

// namedSetting is the operations on XML documents of a bucket that the parameter id tells apart.
type namedSetting[T any] struct {
	bucket.Named[T]
	root, listRoot string
	id             func(*T) string
	check          func(q *request, now *bucket.Bucket, v *T) error // as that of a setting
}

// get answers one document, or without an id a page of them.
func (s namedSetting[T]) get(q *request) error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	all, err := s.Of(b)
	if err != nil {
		return err
	}
	if !q.query.Has("id") {
		return s.list(q, all)
	}
	at, found := bucket.Find(all, q.query.Get("id"))
	if !found {
		return s3err.New(s3err.NoSuchConfiguration)
	}
	return q.replyElement(all[at].Doc)
}

func (s namedSetting[T]) list(q *request, all []bucket.Entry[T]) error {
	token := q.query.Get("continuation-token")
	from, err := parseToken(token)
	if err != nil {
		return invalidArgument("continuation-token", token, "The continuation token provided is incorrect")
	}
	at, _ := bucket.Find(all, from)
	all = all[at:]
	w := s3xml.NewWriter(s.listRoot)
	w.TextIf("ContinuationToken", token)
	for _, e := range all[:min(len(all), namedPage)] {
		w.Element(e.Doc)
	}
	w.Bool("IsTruncated", len(all) > namedPage)
	if len(all) > namedPage {
		w.Text("NextContinuationToken", makeToken(all[namedPage].ID))
	}
	return q.replyXML(w)
}

func (s namedSetting[T]) put(q *request) error {
	v, err := readSetting(q, s.Parse)
	if err != nil {
		return err
	}
	id := q.query.Get("id")
	if !validSettingID(id) || id != s.id(v) {
		return invalidArgument("id", id, "The id must match the configuration's Id: 1 to 64 letters, digits, periods, dashes and underscores.")
	}
	return q.changeBucket(http.StatusOK, func(now *bucket.Bucket, docs *bucket.Docs) error {
		all, err := s.Of(now)
		if err == nil && s.check != nil {
			err = s.check(q, now, v)
		}
		if err != nil {
			return err
		}
		if _, found := bucket.Find(all, id); !found && len(all) == maxNamed {
			return s3err.New(s3err.TooManyConfigurations)
		}
		doc, err := s3xml.Marshal(s.root, v)
		docs[s.Field] = bucket.With(all, id, doc)
		return err
	})
}

func (s namedSetting[T]) delete(q *request) error {
	id := q.query.Get("id")
	return q.changeBucket(http.StatusNoContent, func(now *bucket.Bucket, docs *bucket.Docs) error {
		all, err := s.Of(now)
		if err != nil {
			return err
		}
		if _, found := bucket.Find(all, id); !found {
			return s3err.New(s3err.NoSuchConfiguration)
		}
		docs[s.Field] = bucket.With(all, id, nil)
		return nil
	})
}

func validSettingID(id string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	return id != "" && len(id) <= 64 && strings.Trim(id, allowed) == ""
}
