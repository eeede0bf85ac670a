package s3api

import (
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

var versioningSetting = setting[bucket.VersioningConfig]{Setting: bucket.Versioning, root: bucket.VersioningRoot, check: checkVersioning}

// checkVersioning refuses to suspend what a lock or a replication stands on.
func checkVersioning(q *request, now *bucket.Bucket, v *bucket.VersioningConfig) error {
	if err := q.refuseInDirectory("Versioning"); err != nil {
		return err
	}
	switch {
	case v.Status != bucket.Enabled && now.Has(bucket.FieldLock):
		return s3err.Msg(s3err.InvalidBucketState, "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.")
	case v.Status != bucket.Enabled && now.Has(bucket.FieldReplication):
		return s3err.Msg(s3err.InvalidBucketState, "A replication configuration is present on this bucket, so you cannot change the versioning state. To change the versioning state, first delete the replication configuration.")
	}
	return q.checkMFADelete(now, v)
}

// version returns which version of its object the request is about.
func (q *request) version() (machine.VersionID, error) {
	id, ok := q.query.Lookup("versionId")
	if !ok {
		return machine.Current, nil
	}
	return q.parseVersion(id)
}

// parseVersion reads the id of a version in the bucket.
func (c *contents) parseVersion(id string) (machine.VersionID, error) {
	v, err := machine.ParseVersionID(id)
	switch {
	case id == "":
		return v, invalidArgument("versionId", id, "Version id cannot be the empty string")
	case err != nil, id != v.String(): // policies compare the text, so a version has one spelling
		return v, invalidArgument("versionId", id, "Invalid version id specified")
	case c.home != nil && v != machine.NullVersion:
		return v, s3err.New(s3err.NoSuchVersion).With("VersionId", id)
	}
	return v, nil
}

// record returns the version that the request is about, and names it in the answer.
func (q *request) record() (*machine.Record, error) {
	of, err := q.version()
	if err != nil {
		return nil, err
	}
	obj, err := q.objects.Get(q.ctx(), q.ns, q.key, machine.Window{Of: of})
	if err != nil {
		return nil, err
	}
	q.set(versionHeader, q.shownVersion(&obj.Record))
	return &obj.Record, nil
}

// update changes the version that the request is about, and answers.
func (q *request) update(status int, u *machine.Update) (err error) {
	if u.Of, err = q.version(); err != nil {
		return err
	}
	rec, err := q.objects.Update(q.ctx(), q.ns, q.key, u)
	if err != nil {
		return err
	}
	q.set(versionHeader, q.shownVersion(rec))
	return q.reply(status)
}

const (
	versionHeader = "x-amz-version-id"
	markerHeader  = "x-amz-delete-marker"
)

// shownVersion returns the id of a version as headers have it: none if the bucket never had
// versioning.
func (c *contents) shownVersion(rec *machine.Record) string {
	if !rec.Versioned && !c.b.Has(bucket.FieldVersioning) {
		return ""
	}
	return rec.ID().String()
}

// setCreated sets the headers that tell of the object which the request has made, if any.
func (q *request) setCreated() {
	if q.created != nil && q.created.Versioned {
		q.set(versionHeader, q.created.Version.String())
	}
	q.setNewExpiration()
}

// ofMarker returns the S3 form of finding a marker, nil for another error.
func ofMarker(err error) *s3err.Error {
	m, ok := errors.AsType[*machine.MarkerError](err)
	if !ok {
		return nil
	}
	e := s3err.New(s3err.NoSuchKey)
	if m.ByID {
		e = s3err.New(s3err.MethodNotAllowed).With("ResourceType", "DeleteMarker").
			WithHeader("Allow", http.MethodDelete).WithHeader("Last-Modified", httpTime(m.Marker.Modified.Std()))
	}
	return e.WithHeader(markerHeader, "true").WithHeader(versionHeader, m.Marker.ID().String())
}

// listVersions answers ListObjectVersions.
func (q *request) listVersions() error {
	l, err := q.listing("max-keys", "key-marker")
	if err != nil {
		return err
	}
	in := machine.ListVersions{List: l.list()}
	marker := q.query.Get("version-id-marker")
	if marker != "" && l.after == "" {
		return invalidArgument("version-id-marker", marker, "A version-id marker cannot be specified without a key marker.")
	}
	if marker != "" {
		if in.AfterVersion, err = machine.ParseVersionID(marker); err != nil {
			return invalidArgument("version-id-marker", marker, "Invalid version id specified")
		}
	}
	page, err := q.objects.ListVersions(q.ctx(), q.ns, in)
	if err != nil {
		return err
	}
	w := s3xml.NewWriter("ListVersionsResult")
	w.Text("Name", q.bucket)
	l.text(w, "KeyMarker", l.after)
	w.Text("VersionIdMarker", marker)
	if page.More {
		l.text(w, "NextKeyMarker", page.Next)
	}
	if page.NextVersion != machine.Current {
		w.Text("NextVersionIdMarker", page.NextVersion.String())
	}
	l.head(w, "MaxKeys", page.More)
	for i := range page.Entries {
		q.versionElement(w, l, &page.Entries[i])
	}
	l.prefixes(w, page.Prefixes)
	return q.replyXML(w)
}

func (q *request) versionElement(w *s3xml.Writer, l *listing, v *machine.Version) {
	name := "Version"
	if v.Marker {
		name = "DeleteMarker"
	}
	w.Open(name)
	l.text(w, "Key", v.Key)
	w.Text("VersionId", v.ID().String())
	w.Bool("IsLatest", v.Latest)
	w.Time("LastModified", v.Modified.Std())
	if !v.Marker {
		q.entryElements(w, v.Entry())
	}
	q.writeOwner(w, v.Owner)
	q.importedElement(w, v)
	w.Close()
}
