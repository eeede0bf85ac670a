package s3api

import (
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/objectapi/tiering"
)

var tieringSetting = namedSetting[tiering.Config]{
	Named: tiering.Setting, root: tiering.Root, listRoot: "ListBucketIntelligentTieringConfigurationsOutput",
	id: func(c *tiering.Config) string { return c.ID },
	check: func(q *request, _ *bucket.Bucket, _ *tiering.Config) error {
		return q.refuseInDirectory("Intelligent tiering")
	},
}

// restoreObject answers RestoreObject.
func (q *request) restoreObject() error {
	if err := q.refuseInDirectory("RestoreObject"); err != nil {
		return err
	}
	doc, err := q.readDocument(false)
	if err != nil {
		return err
	}
	var r tiering.Request
	if len(doc) > 0 {
		if err := s3xml.Unmarshal(doc, "RestoreRequest", &r); err != nil {
			return err
		}
	}
	rec, err := q.record()
	if err != nil {
		return err
	}
	open, err := q.g.lifecycle.Restore(q.ctx(), q.b, q.cause(q.b), q.key, rec.Version, &r)
	switch {
	case err != nil:
		return err
	case open:
		return q.reply(http.StatusOK)
	}
	return q.reply(http.StatusAccepted)
}

// admitRead refuses to read the bytes of a version that is archived, and notes the read of one
// that moves between tiers. A file is never archived.
func (g *Gateway) admitRead(in *contents, key string, rec *machine.Record) error {
	if rec.StorageClass == "" || in.home != nil {
		return nil
	}
	state, err := tiering.Parse(rec.Tiering)
	if err != nil {
		return err
	}
	if state.Closed(rec.StorageClass, g.now()) {
		e := s3err.New(s3err.InvalidObjectState).With("StorageClass", rec.StorageClass)
		if rec.StorageClass == class.IntelligentTiering {
			e = e.With("AccessTier", state.Tier.String())
		}
		return e
	}
	if tiering.Monitored(rec) {
		g.lifecycle.NoteRead(in.b, key, rec, state)
	}
	return nil
}

// expectClass is called before an object of the request's bucket is written in a class.
func (q *request) expectClass(name string) error {
	if name != class.IntelligentTiering || q.home != nil {
		return nil
	}
	return q.g.lifecycle.ExpectTiered(q.ctx(), q.b)
}

// setArchive sets the headers that tell of a version's restore and archive tier.
func (q *request) setArchive(rec *machine.Record) error {
	if len(rec.Tiering) == 0 {
		return nil
	}
	state, err := tiering.Parse(rec.Tiering)
	now := q.g.now()
	switch r := state.Restore; {
	case r.Ongoing(now):
		q.set("x-amz-restore", `ongoing-request="true"`)
	case r.Open(now) && r.Expires != 0:
		q.set("x-amz-restore", `ongoing-request="false", expiry-date="`+httpTime(r.Expires.Std())+`"`)
	}
	if rec.StorageClass == class.IntelligentTiering && state.Closed(rec.StorageClass, now) {
		q.set("x-amz-archive-status", state.Tier.String())
	}
	return err
}

// restoreElement writes the RestoreStatus of a version in a listing, if it has one and the client
// asks for it. A state that cannot be read is an error of its object, not of the listing.
func (q *request) restoreElement(w *s3xml.Writer, stored string) {
	if stored == "" || !strings.Contains(strings.Join(q.r.Header.Values("X-Amz-Optional-Object-Attributes"), ","), "RestoreStatus") {
		return
	}
	state, _ := tiering.Parse([]byte(stored))
	r, now := state.Restore, q.g.now()
	if ongoing := r.Ongoing(now); ongoing || r.Open(now) && r.Expires != 0 {
		w.Open("RestoreStatus")
		w.Bool("IsRestoreInProgress", ongoing)
		if !ongoing {
			w.Time("RestoreExpiryDate", r.Expires.Std())
		}
		w.Close()
	}
}
