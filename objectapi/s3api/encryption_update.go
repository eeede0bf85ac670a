package s3api

import (
	"net/http"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// updateObjectEncryption answers UpdateObjectEncryption: the version's key is wrapped under
// another KMS key, and its data, ETag and time stay.
func (q *request) updateObjectEncryption() error {
	if err := q.refuseInDirectory("Server-side encryption"); err != nil {
		return err
	}
	to, err := readSetting(q, sse.ParseUpdate)
	if err != nil {
		return err
	}
	rec, err := q.record()
	if err != nil {
		return err
	}
	u := &machine.Update{Stamp: rec.Stamp(), Set: machine.AttrEncryption}
	if u.Encryption, err = q.changedEnvelope(rec, *to); err != nil {
		return err
	}
	return q.update(http.StatusOK, u)
}

// changedEnvelope refuses a locked version: under a key that is then deleted, it would be lost.
func (q *request) changedEnvelope(rec *machine.Record, to sse.Choice) ([]byte, error) {
	info, err := sse.Describe(rec.Encryption)
	switch {
	case err != nil:
		return nil, err
	case info.Mode != sse.S3 && info.Mode != sse.KMS:
		return nil, invalidRequest("The UpdateObjectEncryption operation supports only source objects that are encrypted with SSE-S3 or SSE-KMS.")
	case rec.Locked(store.TimeOf(q.g.now())):
		return nil, s3err.Msg(s3err.AccessDenied, "The encryption type of an object that is protected by Object Lock cannot be updated.")
	}
	o, err := q.g.keys.Open(q.ctx(), q.b, q.key, rec.Encryption, nil)
	if err != nil {
		return nil, err
	}
	to.Context = info.Context // the request cannot name one, and policies may depend on it
	o, err = q.g.keys.Change(q.ctx(), q.b, q.key, &o, to)
	return o.Envelope, err
}
