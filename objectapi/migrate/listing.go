package migrate

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

const nullID = "null"

// version is an entry of a listing.
type version struct {
	XMLName  xml.Name
	Key      string
	ID       string    `xml:"VersionId"`
	Modified time.Time `xml:"LastModified"`
	ETag     string
	Size     int64

	// MinIO lists these, which spares a request for each version.
	UserTags     string
	UserMetadata *struct {
		Fields []struct {
			XMLName xml.Name
			Value   string `xml:",chardata"`
		} `xml:",any"`
	}

	Imported *wire.Imported // in the cluster's listing
}

func (v *version) marker() bool { return v.XMLName.Local == "DeleteMarker" }

// sameAs reports whether two versions have the same contents and time.
func (v *version) sameAs(o *version) bool {
	return v.marker() == o.marker() && v.Modified.UnixMilli() == o.Modified.UnixMilli() && (v.marker() || v.ETag == o.ETag && v.Size == o.Size)
}

// page is a response to ListObjectVersions or ListObjectsV2.
type page struct {
	XMLName      xml.Name
	Entries      []version `xml:",any"` // versions and markers must stay in their order
	EncodingType string
	IsTruncated  bool

	NextKeyMarker, NextVersionIdMarker, NextContinuationToken string
}

// listing is a bucket on one side.
type listing struct {
	*Migration
	store    s3client.Client
	bucket   string
	prefix   string
	versions bool // false: ListObjectsV2, which every store has
	header   http.Header
	metadata bool // ask for MinIO's extension
}

// fetch returns the page that follows last.
func (l *listing) fetch(ctx context.Context, last *page) (*page, error) {
	q := query("", "list-type", "2", "continuation-token", last.NextContinuationToken)
	if l.versions {
		q = query("versions", "key-marker", last.NextKeyMarker, "version-id-marker", last.NextVersionIdMarker)
	}
	q.Set("encoding-type", "url")
	if l.prefix != "" {
		q.Set("prefix", l.prefix)
	}
	if l.metadata {
		q.Set("metadata", "true")
	}
	doc, err := l.read(ctx, l.store, s3client.Request{Bucket: l.bucket, Query: q, Header: l.header})
	if err != nil {
		return nil, err
	}
	p, err := parsePage(doc)
	if err != nil && l.metadata { // MinIO makes element names of any metadata, valid in XML or not
		plain := *l
		plain.metadata = false
		return plain.fetch(ctx, last)
	}
	if err == nil && p.IsTruncated && p.NextKeyMarker == last.NextKeyMarker &&
		p.NextVersionIdMarker == last.NextVersionIdMarker && p.NextContinuationToken == last.NextContinuationToken {
		err = errors.New("it is truncated and does not say where it continues")
	}
	if err != nil {
		return nil, permanent{fmt.Errorf("the listing is not valid: %w", err)}
	}
	return p, nil
}

func parsePage(doc []byte) (*page, error) {
	p := &page{}
	err := xml.Unmarshal(doc, p)
	if err == nil && !strings.HasPrefix(p.XMLName.Local, "List") { // taken for empty, it would hide every object
		err = fmt.Errorf("it is a <%.40s> document", p.XMLName.Local)
	}
	p.Entries = slices.DeleteFunc(p.Entries, func(v version) bool { return v.Key == "" })
	decode := func(s *string) {
		if p.EncodingType == "url" && err == nil {
			*s, err = url.QueryUnescape(*s)
		}
	}
	decode(&p.NextKeyMarker)
	for i := range p.Entries {
		v := &p.Entries[i]
		decode(&v.Key)
		v.ID, v.ETag = cmp.Or(v.ID, nullID), strings.Trim(v.ETag, `"`)
	}
	return p, err
}

// pages yields the listing, and fetches each page while the one before is being used.
func (l *listing) pages(ctx context.Context) iter.Seq2[*page, error] {
	type fetched struct {
		page *page
		err  error
	}
	return func(yield func(*page, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		next := make(chan fetched, 1)
		fetch := func(last *page) {
			p, err := l.fetch(ctx, last)
			next <- fetched{p, err}
		}
		for fetch(&page{}); ; {
			f := <-next
			more := f.err == nil && f.page.IsTruncated
			if more {
				go fetch(f.page)
			}
			if !yield(f.page, f.err) || !more {
				return
			}
		}
	}
}

// keys yields the versions of one key at a time, newest first.
func (l *listing) keys(ctx context.Context) iter.Seq2[[]version, error] {
	return func(yield func([]version, error) bool) {
		var same []version
		for p, err := range l.pages(ctx) {
			if err != nil {
				yield(nil, err)
				return
			}
			for _, v := range p.Entries {
				if len(same) > 0 && same[0].Key != v.Key {
					if !yield(same, nil) {
						return
					}
					same = nil
				}
				same = append(same, v)
			}
		}
		if len(same) > 0 {
			yield(same, nil)
		}
	}
}

// versionsOf returns the versions of one key.
func (l listing) versionsOf(ctx context.Context, key string) ([]version, error) {
	l.prefix = key
	for versions, err := range l.keys(ctx) {
		if err != nil || versions[0].Key == key {
			return versions, err
		}
		break
	}
	return nil, nil
}

// listedHeaders returns the metadata that MinIO has listed.
func (v *version) listedHeaders() http.Header {
	h := http.Header{}
	if v.UserMetadata != nil {
		for _, f := range v.UserMetadata.Fields {
			h.Set(f.XMLName.Local, f.Value)
		}
	}
	return h
}
