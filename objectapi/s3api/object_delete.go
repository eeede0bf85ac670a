package s3api

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/store"
)

// deleting is how many keys of one DeleteObjects are deleted at a time.
const deleting = 16

// deleteObject answers DeleteObject.
func (q *request) deleteObject() (err error) {
	e := &toDelete{key: q.key}
	if e.Of, err = q.version(); err != nil {
		return err
	}
	if e.Cond, err = deleteCondition(q.conditionHeader("If-Match"), q.header("X-Amz-If-Match-Size"), q.header("X-Amz-If-Match-Last-Modified-Time")); err != nil {
		return err
	}
	e.Bypass = q.bypassesGovernance(q.subject())
	if e.byID() {
		if err := q.guardVersions(); err != nil {
			return err
		}
	}
	if q.deleteEntry(e); e.err != nil {
		return e.err
	}
	if e.done.Marker {
		q.set(markerHeader, "true")
		q.set(versionHeader, e.done.Version.String())
	} else if e.byID() {
		q.set(versionHeader, e.Of.String())
	}
	return q.reply(http.StatusNoContent)
}

// deleteCondition makes the condition of a delete of its printed forms; empty
// ones do not count.
func deleteCondition(etag, size, modified string) (c machine.Cond, err error) {
	c.ETag, err = matchedETag(etag)
	if err != nil {
		return c, err
	}
	if size != "" {
		n, err := strconv.ParseInt(size, 10, 64)
		if err != nil || n < 0 {
			return c, invalidArgument("x-amz-if-match-size", size, "The size must be a number")
		}
		c.Size = &n
	}
	if modified != "" {
		t, err := parseTime(modified)
		if err != nil {
			return c, invalidArgument("x-amz-if-match-last-modified-time", modified, "The time is not valid")
		}
		at := store.TimeOf(t)
		c.Modified = &at
	}
	return c, nil
}

// parseTime reads a time in the form of HTTP or of ISO 8601. Some SDKs write the day of an HTTP date
// with one digit, or its zone as a number.
func parseTime(s string) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, "Mon, 2 Jan 2006 15:04:05 GMT", "Mon, 2 Jan 2006 15:04:05 -0700"} {
		if t, err := time.Parse(layout, s); err == nil {
			return t, nil
		}
	}
	return http.ParseTime(s)
}

// toDelete is what a request wants deleted, and what became of it.
type toDelete struct {
	key     string
	version string // as it was sent
	ifMatch string // likewise, in DeleteObjects
	machine.Removal
	done machine.Deleted
	err  error
}

func (e toDelete) byID() bool { return e.Of != machine.Current }

// deleteObjects answers DeleteObjects.
func (q *request) deleteObjects() error {
	doc, err := q.readDocument(true)
	if err != nil {
		return err
	}
	entries, quiet, err := q.parseDelete(doc)
	if err != nil {
		return err
	}
	for i := range entries {
		q.authorizeDelete(&entries[i])
	}
	if slices.ContainsFunc(entries, toDelete.byID) {
		if err := q.guardVersions(); err != nil {
			return err
		}
	}
	q.deleteAll(entries)
	w := s3xml.NewWriter("DeleteResult")
	for i := range entries {
		e := &entries[i]
		q.deleteElement(w, e, quiet)
		q.touch(touch{q.b, "BATCH.DELETE.OBJECT", e.key, e.version, e.err})
	}
	return q.replyXML(w)
}

// deleteDocument is the structure of a Delete.
type deleteDocument struct {
	Quiet  bool
	Object []struct {
		Key, VersionId, ETag string
		Size                 int64
		LastModifiedTime     time.Time
	} `max:"1000"`
}

func (q *request) parseDelete(doc []byte) (entries []toDelete, quiet bool, err error) {
	root, err := s3xml.ParseAs[deleteDocument](doc, "Delete")
	if err != nil {
		return nil, false, err
	}
	quiet, _ = strconv.ParseBool(root.Trimmed("Quiet")) // fails only if there is none
	for _, n := range root.Children {
		if n.Name != "Object" {
			continue
		}
		e := toDelete{version: n.Trimmed("VersionId"), ifMatch: n.Trimmed("ETag")}
		var ok bool
		if e.key, ok = n.Value("Key"); !ok {
			return nil, false, s3err.New(s3err.MalformedXML)
		}
		e.Cond, e.err = deleteCondition(e.ifMatch, n.Trimmed("Size"), n.Trimmed("LastModifiedTime"))
		if n.Child("ETag") != nil && e.ifMatch == "" {
			e.err = invalidArgument("ETag", "", "The ETag is empty. Give it a value, or leave it out.")
		}
		if e.version != "" && e.err == nil {
			if e.Of, err = q.parseVersion(e.version); err != nil {
				e.err = s3err.New(s3err.NoSuchVersion)
			}
		}
		entries = append(entries, e)
	}
	if len(entries) == 0 {
		return nil, false, s3err.New(s3err.MalformedXML)
	}
	return entries, quiet, nil
}

// authorizeDelete decides about an entry as if it were a request of its own.
func (q *request) authorizeDelete(e *toDelete) {
	s := q.subjectAt(e.key, e.version)
	s.ifMatch = e.ifMatch
	if err := s.require(authz.DeleteObject); err != nil {
		e.err = err
	}
	e.Bypass = q.bypassesGovernance(s)
}

// deleteAll deletes all entries that have no error yet.
func (q *request) deleteAll(entries []toDelete) {
	var valid []*toDelete
	for i := range entries {
		if entries[i].err == nil {
			valid = append(valid, &entries[i])
		}
	}
	parallel.Do(deleting, valid, q.deleteEntry)
}

func (q *request) deleteEntry(e *toDelete) {
	e.Owner = q.writer()
	if e.Cond.ETag != "" && !e.byID() {
		e.done, e.err = q.deleteIfMatch(e.key, e.Removal)
	} else {
		e.done, e.err = q.objects.Delete(q.ctx(), q.ns, e.key, e.Removal)
	}
	if e.done.Drain {
		q.g.drainLater(q.ns, e.key)
	}
}

// deleteIfMatch deletes a key's current object if it has the ETag. Without one, also under a delete
// marker, the result is NoSuchKey, as at AWS. The state machine takes a marker for a match of "*",
// so it is given the ETag that was read.
func (q *request) deleteIfMatch(key string, r machine.Removal) (machine.Deleted, error) {
	cond := r.Cond
	for range updateTries {
		s := q.subjectAt(key, "")
		current, err := s.Object()
		if err != nil {
			return machine.Deleted{}, err
		}
		if current == nil {
			return machine.Deleted{}, s3err.New(s3err.NoSuchKey)
		}
		if err := cond.Check(key, current); err != nil {
			return machine.Deleted{}, err
		}
		r.Cond.ETag = current.ETag()
		done, err := q.objects.Delete(q.ctx(), q.ns, key, r)
		changed := store.Is(err, store.KindPrecondition) || err == nil && !done.Existed && !done.Marker
		if !changed {
			return done, err
		}
	}
	return machine.Deleted{}, s3err.New(s3err.ConditionalRequestConflict)
}

func (q *request) deleteElement(w *s3xml.Writer, e *toDelete, quiet bool) {
	switch {
	case e.err != nil:
		s := toS3(e.err)
		w.Open("Error")
		w.Text("Key", e.key)
		w.TextIf("VersionId", e.version)
		w.Text("Code", string(s.Code))
		w.Text("Message", s.Message)
		w.Close()
	case !quiet:
		w.Open("Deleted")
		w.Text("Key", e.key)
		w.TextIf("VersionId", e.version)
		if e.done.Marker {
			w.Bool("DeleteMarker", true)
			w.Text("DeleteMarkerVersionId", e.done.Version.String())
		}
		w.Close()
	}
}
