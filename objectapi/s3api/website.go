package s3api

import (
	"errors"
	"maps"
	"net/http"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/website"
)

var websiteSetting = setting[website.Config]{Setting: website.Setting, root: website.Root, absent: s3err.NoSuchWebsiteConfiguration}

// findWebsiteOperation is findOperation for the endpoint of websites.
func (q *request) findWebsiteOperation() (*operation, error) {
	switch q.r.Method {
	case get, head:
		return visitOperation, nil
	case http.MethodOptions:
		return operations[route{onObject, http.MethodOptions, ""}], nil
	}
	return nil, s3err.New(s3err.MethodNotAllowed).With("Method", q.r.Method).With("ResourceType", q.level().String())
}

// visitOperation has nothing of its own to authorize: each object that it looks at is read by
// an anonymous GetObject or HeadObject.
var visitOperation = &operation{"Website", scopeAnyone, (*request).visit}

// visit answers a browser.
func (q *request) visit() error {
	site, err := q.openWebsite()
	if err != nil {
		return err
	}
	_, query := uri.Split(q.r.RequestURI)
	v := website.Visit{Host: website.Host{Protocol: q.scheme(), HostName: q.r.Host}, Key: q.key, Query: query}
	q.query = nil // it is the page's, and selects neither a version nor headers
	if to, status := site.Redirect(v, 0); status != 0 {
		return q.redirect(to, status)
	}
	q.key = site.Object(v)
	if err = q.sendPage(q.key); err == nil || q.w.started() {
		return err
	}
	return q.visitFailed(site, v, toS3(err))
}

func (q *request) openWebsite() (site *website.Config, err error) {
	if !validBucketName(q.bucket) {
		return nil, s3err.New(s3err.NoSuchBucket)
	}
	if q.b, err = q.g.buckets.Lookup(q.ctx(), q.bucket); err != nil {
		return nil, err
	}
	if site, err = website.Setting.Of(q.b); site == nil && err == nil {
		err = s3err.New(s3err.NoSuchWebsiteConfiguration)
	}
	return site, err
}

// visitFailed answers a visit whose object was not sent with what the website has instead.
func (q *request) visitFailed(site *website.Config, v website.Visit, e *s3err.Error) error {
	failed := e.Status()
	if failed == http.StatusNotModified || e.Code == clientGone {
		return e
	}
	missing := failed == http.StatusNotFound || failed == http.StatusForbidden
	if missing && q.key == v.Key && q.isPage(v.Key+"/"+site.Index.Suffix) {
		return q.redirect(v.Directory(), http.StatusFound)
	}
	if to, status := site.Redirect(v, failed); status != 0 {
		return q.redirect(to, status)
	}
	if !missing || site.Error == nil {
		return e
	}
	// Ranges and conditions were about the other object.
	q.r = q.r.Clone(q.ctx())
	maps.DeleteFunc(q.r.Header, func(name string, _ []string) bool { return name == "Range" || strings.HasPrefix(name, "If-") })
	q.w.instead = failed
	err := q.sendPage(site.Error.Key)
	q.w.instead = 0
	switch {
	case err == nil:
		q.late = e
	case !q.w.started():
		return e.With("ErrorDocument", string(toS3(err).Code))
	}
	return err
}

// asPage runs f for another key of the bucket, if anybody may read it.
func (q *request) asPage(key string, f func() error) error {
	defer func(op *operation, key string) { q.op, q.key = op, key }(q.op, q.key)
	q.op, q.key = pageOperation(q.r.Method), key
	if err := q.authorize(); err != nil {
		return err
	}
	return f()
}

func pageOperation(method string) *operation { return operations[route{onObject, method, ""}] }

// isPage reports whether there is an object that anybody may read.
func (q *request) isPage(key string) bool {
	return q.asPage(key, func() error {
		_, err := q.objects.Get(q.ctx(), q.ns, key, machine.Window{})
		return err
	}) == nil
}

// sendPage answers with an object, or with the redirect that it is. If it fails before it has
// begun, the headers of the answer are as they were.
func (q *request) sendPage(key string) error {
	before := q.w.Header().Clone()
	err := q.asPage(key, func() error { return q.op.run(q) })
	if err != nil && !q.w.started() {
		clear(q.w.Header())
		maps.Copy(q.w.Header(), before)
	}
	if to, ok := errors.AsType[moved](err); ok {
		return q.redirect(string(to), http.StatusMovedPermanently)
	}
	return err
}

// moved ends the reading of an object that, in a website, stands for another place.
type moved string

func (m moved) Error() string { return "moved to " + string(m) }

// checkMoved is asked before an object is sent.
func (q *request) checkMoved(rec *machine.Record) error {
	if q.endpoint == websiteEndpoint && rec.Redirect != "" {
		return moved(rec.Redirect)
	}
	return nil
}

func (q *request) redirect(location string, status int) error {
	q.set("Location", location)
	return q.reply(status)
}

// writeErrorPage is how the endpoint of websites answers e.
func (q *request) writeErrorPage(e *s3err.Error) {
	page := website.Page(e, s3err.Field{Name: "BucketName", Value: q.bucket}, s3err.Field{Name: "Key", Value: q.key},
		s3err.Field{Name: "RequestId", Value: q.id}, s3err.Field{Name: "HostId", Value: q.hostID()})
	q.set("x-amz-error-code", string(e.Code))
	q.set("x-amz-error-message", e.Message)
	q.set("Content-Type", "text/html; charset=utf-8")
	q.set("Content-Length", strconv.Itoa(len(page)))
	q.w.WriteHeader(e.Status())
	_ = q.send(page) // the client sees a short answer if this fails; net/http drops it for HEAD
}
