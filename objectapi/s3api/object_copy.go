package s3api

import (
	"context"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/store"
)

const sourceVersionHeader = "x-amz-copy-source-version-id"

// copySource is what x-amz-copy-source names.
type copySource struct {
	bucket, key string
	version     string // as it was sent
	of          machine.VersionID
	contents
}

// copySource reads the header and checks that the caller may read what it names.
func (q *request) copySource() (s copySource, err error) {
	raw := q.header("X-Amz-Copy-Source")
	bad := invalidArgument("x-amz-copy-source", raw, "Copy Source must mention the source bucket and key: sourcebucket/sourcekey")
	path, query, hasQuery := strings.Cut(raw, "?")
	decoded, err := uri.DecodeForm(path)
	if err != nil {
		return s, bad
	}
	var ok bool
	s.bucket, s.key, ok = strings.Cut(strings.TrimPrefix(decoded, "/"), "/")
	if !ok || s.key == "" || !utf8.ValidString(s.key) || !validBucketName(s.bucket) {
		return s, bad
	}
	if len(s.key) > machine.MaxKey {
		return s, s3err.New(s3err.KeyTooLong)
	}
	params, err := uri.ParseQuery(query)
	if err != nil {
		return s, bad
	}
	if hasQuery && (!params.Has("versionId") || strings.Contains(query, "&")) {
		return s, invalidArgument("x-amz-copy-source", raw, `Only ?versionId=ID can follow the source. Write a "?" in its key as %3F.`)
	}
	if s.contents, err = q.lookupBucket(s.bucket, "x-amz-source-expected-bucket-owner"); err != nil {
		return s, err
	}
	if s.version, ok = params.Lookup("versionId"); ok {
		if s.of, err = s.parseVersion(s.version); err != nil {
			return s, err
		}
	}
	err = s.guard(q)
	q.touch(touch{s.b, q.loggedOperation() + "_GET", s.key, s.version, err})
	return s, err
}

// copyObject answers CopyObject: the data is read and stored again, so that a
// copy shares nothing with its source.
func (q *request) copyObject() error {
	from, err := q.copySource()
	if err != nil {
		return err
	}
	cond, err := q.writeCondition()
	if err != nil {
		return err
	}
	c := &copying{q: q, from: from, cond: cond}
	if err := c.readDirectives(); err != nil {
		return err
	}
	read := capacity.BeginRead(q.g.store)
	defer read.Done()
	src, err := c.open(machine.Whole)
	if err != nil {
		return err
	}
	q.set(sourceVersionHeader, from.shownVersion(&src.obj.Record))
	q.setEncryption(&q.sealing.Info)
	return q.slowly(func() (*s3xml.Writer, error) { return c.run(read, src) })
}

// copying is one CopyObject.
type copying struct {
	q    *request
	from copySource
	cond machine.Cond

	replaceMeta, replaceTags bool
	meta                     machine.Meta // as the request's headers say
	algorithm                checksum.Algorithm
}

func (c *copying) readDirectives() (err error) {
	q := c.q
	if c.replaceMeta, err = q.directive("X-Amz-Metadata-Directive"); err != nil {
		return err
	}
	if c.replaceTags, err = q.directive("X-Amz-Tagging-Directive"); err != nil {
		return err
	}
	if v := q.header("X-Amz-Checksum-Algorithm"); v != "" {
		if c.algorithm = checksum.Parse(v); c.algorithm == checksum.None {
			return unknownAlgorithm()
		}
	}
	c.meta, err = q.metadata(q.r.Header)
	return err
}

// directive reads a header that is COPY, the default, or REPLACE.
func (q *request) directive(name string) (replace bool, err error) {
	switch v := q.header(name); v {
	case "", "COPY":
		return false, nil
	case "REPLACE":
		return true, nil
	default:
		return false, invalidArgument(strings.ToLower(name), v, "Unknown directive; use COPY or REPLACE.")
	}
}

// open opens the source and checks the copy's conditions.
func (c *copying) open(w machine.Window) (*source, error) {
	src, err := c.q.openCopySource(c.from, w)
	if err != nil {
		return nil, err
	}
	if !c.replaceTags {
		if err := c.q.authorizeCopy(c.from, &src.obj.Record); err != nil {
			return nil, err
		}
	}
	if src.obj.Size > maxBody {
		return nil, invalidRequest("The specified copy source is larger than the maximum allowable size for a copy source: %d", int64(maxBody))
	}
	same := c.from.ns == c.q.ns && c.from.key == c.q.key && c.from.of == machine.Current
	if same && !c.replaceMeta && !c.q.changesEncryption(&src.obj.Record) && c.meta.StorageClass == src.obj.StorageClass && c.meta.Redirect == src.obj.Redirect {
		return nil, invalidRequest("This copy request is illegal because it is trying to copy an object to itself without changing the object's metadata, storage class, website redirect location or encryption attributes.")
	}
	return src, nil
}

func (q *request) openCopySource(from copySource, w machine.Window) (*source, error) {
	w.Of = from.of
	src, err := q.g.openSource(q.ctx(), from.contents, from.key, w)
	if m, ok := errors.AsType[*machine.MarkerError](err); ok && m.ByID {
		return nil, invalidRequest("The source of a copy request may not specifically refer to a delete marker by version id.")
	}
	if err != nil {
		return nil, err
	}
	if err := q.unlockCopySource(src); err != nil {
		return nil, err
	}
	cond := q.copyCondition()
	return src, cond.check(&src.obj.Record)
}

// run copies and returns the answer.
func (c *copying) run(read capacity.Read, src *source) (*s3xml.Writer, error) {
	return rereading(c.q.ctx(), read, src, func() (*source, error) { return c.open(machine.Whole) }, c.once)
}

// rereading runs f, again with the source opened anew if its data was collected
// meanwhile because it was replaced.
func rereading(ctx context.Context, read capacity.Read, src *source, open func() (*source, error), f func(*source) (*s3xml.Writer, error)) (*s3xml.Writer, error) {
	pinned := func(src *source) (*s3xml.Writer, error) {
		defer src.unpin()
		if err := src.pin(ctx, read); err != nil {
			return nil, err
		}
		return f(src)
	}
	for try := 0; ; try++ {
		doc, err := pinned(src)
		if !errors.Is(err, errCollected) || try == rereads {
			return doc, err
		}
		read.Widen()
		if src, err = open(); err != nil {
			return nil, err
		}
	}
}

func (c *copying) once(src *source) (*s3xml.Writer, error) {
	meta := c.targetMeta(&src.obj.Record)
	alg := c.algorithm
	if alg == checksum.None {
		alg = checksum.CRC64NVME
		if src.obj.Checksum.Type == checksum.FullObject {
			alg = src.obj.Checksum.Algorithm
		}
	}
	s, err := c.q.storeSource(src, meta.Class, alg)
	if err != nil {
		return nil, err
	}
	info, err := c.q.commitObject(&meta, c.cond, s, alg)
	if err != nil {
		return nil, err
	}
	w := s3xml.NewWriter("CopyObjectResult")
	w.Time("LastModified", info.Modified.Std())
	w.Text("ETag", quoted(info.ETag))
	checksumElements(w, info.Checksum, 0)
	return w, nil
}

// targetMeta returns the copy's metadata. Only headers, user metadata and tags can be copied:
// all else is as the request says.
func (c *copying) targetMeta(rec *machine.Record) machine.Meta {
	m := c.meta
	if !c.replaceMeta {
		m.ContentType, m.CacheControl, m.ContentDisposition = rec.ContentType, rec.CacheControl, rec.ContentDisposition
		m.ContentEncoding, m.ContentLanguage, m.Expires, m.User = rec.ContentEncoding, rec.ContentLanguage, rec.Expires, rec.User
	}
	if !c.replaceTags {
		m.Tags = rec.Tags
	}
	return m
}

// storeSource stores the bytes of src again, for the request's object.
func (q *request) storeSource(src *source, class store.Class, algs ...checksum.Algorithm) (*stored, error) {
	d := src.fetch(q.ctx())
	defer d.close()
	return q.storeBody(d.reader(), src.obj.Len, class, algs)
}

// checksumElements writes an object's checksum as elements.
func checksumElements(w *s3xml.Writer, c machine.Checksum, parts int) {
	if c.Algorithm == checksum.None {
		return
	}
	w.Text(c.Algorithm.Element(), shownChecksum(c, parts))
	w.Text("ChecksumType", c.Type.String())
}
