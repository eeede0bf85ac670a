package s3api

import (
	"net/http"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/store"
)

// Object Lock. What a lock forbids is decided by the machine; here it is only read and shown.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html

const (
	lockModeHeader  = "x-amz-object-lock-mode"
	lockUntilHeader = "x-amz-object-lock-retain-until-date"
	legalHoldHeader = "x-amz-object-lock-legal-hold"
)

var lockSetting = setting[bucket.LockConfig]{
	Setting: bucket.Lock, root: bucket.LockRoot, absent: s3err.ObjectLockConfigurationNotFound,
	check: func(_ *request, now *bucket.Bucket, _ *bucket.LockConfig) error {
		rules, err := now.Rules()
		if err == nil && rules.Versioning != machine.Enabled {
			return s3err.Msg(s3err.InvalidBucketState, "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration")
		}
		return err
	},
}

// lockFromCreation gives a new bucket Object Lock, and so versioning, if the request wants it.
func (q *request) lockFromCreation(docs *bucket.Docs) (err error) {
	switch v := q.header("X-Amz-Bucket-Object-Lock-Enabled"); strings.ToLower(v) {
	case "", "false":
		return nil
	case "true":
	default:
		return invalidArgument("x-amz-bucket-object-lock-enabled", v, "The value must be true or false.")
	}
	if docs[bucket.FieldLock], err = s3xml.Marshal(bucket.LockRoot, bucket.LockConfig{ObjectLockEnabled: bucket.Enabled}); err != nil {
		return err
	}
	docs[bucket.FieldVersioning], err = s3xml.Marshal(bucket.VersioningRoot, bucket.VersioningConfig{Status: bucket.Enabled})
	return err
}

func (q *request) requireLocks() error {
	if !q.b.Has(bucket.FieldLock) {
		return invalidRequest("Bucket is missing Object Lock Configuration")
	}
	return nil
}

// readLock reads the locks that a new object is to have.
func (q *request) readLock(m *machine.Meta, h http.Header) (err error) {
	mode, until, hold := h.Get(lockModeHeader), h.Get(lockUntilHeader), h.Get(legalHoldHeader)
	if mode == "" && until == "" && hold == "" {
		return nil
	}
	if err := q.requireLocks(); err != nil {
		return err
	}
	if m.Hold = machine.ParseHold(hold); hold != "" && m.Hold == machine.NoHold {
		return invalidArgument(legalHoldHeader, hold, "Legal Hold must be either of 'ON' or 'OFF'")
	}
	switch {
	case mode == "" && until == "":
		return nil
	case mode == "" || until == "":
		return invalidArgument(lockModeHeader, mode, lockUntilHeader+" and "+lockModeHeader+" must both be supplied")
	case machine.ParseLockMode(mode) == machine.NoRetention:
		return invalidArgument(lockModeHeader, mode, "Unknown wormMode directive.")
	}
	m.Retention, err = q.retention(mode, until)
	return err
}

func (q *request) retention(mode, until string) (machine.Retention, error) {
	t, err := time.Parse(time.RFC3339, until)
	if err != nil {
		return machine.Retention{}, invalidArgument(lockUntilHeader, until, "The retain until date must be provided in ISO 8601 format")
	}
	if !t.After(q.g.now()) && q.imported == nil {
		return machine.Retention{}, invalidArgument(lockUntilHeader, until, "The retain until date must be in the future!")
	}
	return machine.Retention{Mode: machine.ParseLockMode(mode), Until: store.TimeOf(t)}, nil
}

// setLock sets the headers that show an object's locks, as far as the caller may see them.
func (q *request) setLock(rec *machine.Record) {
	if rec.Retention.Mode != machine.NoRetention && q.subject().is(rec).may(authz.GetObjectRetention) {
		q.set(lockModeHeader, rec.Retention.Mode.String())
		q.set(lockUntilHeader, rec.Retention.Until.Std().UTC().Format("2006-01-02T15:04:05.999Z"))
	}
	if rec.Hold != machine.NoHold && q.subject().is(rec).may(authz.GetObjectLegalHold) {
		q.set(legalHoldHeader, rec.Hold.String())
	}
}

// bypassesGovernance reports whether the request is to override retention in that mode, and may.
func (q *request) bypassesGovernance(of subject) bool {
	return strings.EqualFold(q.header("X-Amz-Bypass-Governance-Retention"), "true") && of.may(authz.BypassGovernance)
}

// lockedRecord returns the version whose locks are asked for.
func (q *request) lockedRecord() (*machine.Record, error) {
	if err := q.requireLocks(); err != nil {
		return nil, err
	}
	return q.record()
}

// readLockDocument reads the body of a request that changes a version's locks.
func (q *request) readLockDocument(root string, v any) error {
	if err := q.requireLocks(); err != nil {
		return err
	}
	doc, err := q.readDocument(false)
	if err != nil {
		return err
	}
	return s3xml.Unmarshal(doc, root, v)
}

// getRetention answers GetObjectRetention.
func (q *request) getRetention() error {
	rec, err := q.lockedRecord()
	if err != nil {
		return err
	}
	if rec.Retention.Mode == machine.NoRetention {
		return s3err.New(s3err.NoSuchObjectLockConfiguration)
	}
	w := s3xml.NewWriter("Retention")
	w.Text("Mode", rec.Retention.Mode.String())
	w.Time("RetainUntilDate", rec.Retention.Until.Std())
	return q.replyXML(w)
}

// putRetention answers PutObjectRetention. An empty document removes the retention.
func (q *request) putRetention() (err error) {
	var doc struct{ Mode, RetainUntilDate string }
	if err := q.readLockDocument("Retention", &doc); err != nil {
		return err
	}
	u := &machine.Update{Set: machine.AttrRetention, Bypass: q.bypassesGovernance(q.subject()), Tell: machine.LockSet}
	if doc.Mode != "" || doc.RetainUntilDate != "" {
		if machine.ParseLockMode(doc.Mode) == machine.NoRetention || doc.RetainUntilDate == "" {
			return s3err.New(s3err.MalformedXML)
		}
		if u.Retention, err = q.retention(doc.Mode, doc.RetainUntilDate); err != nil {
			return err
		}
	}
	return q.update(http.StatusOK, u)
}

// getLegalHold answers GetObjectLegalHold.
func (q *request) getLegalHold() error {
	rec, err := q.lockedRecord()
	if err != nil {
		return err
	}
	if rec.Hold == machine.NoHold {
		return s3err.New(s3err.NoSuchObjectLockConfiguration)
	}
	w := s3xml.NewWriter("LegalHold")
	w.Text("Status", rec.Hold.String())
	return q.replyXML(w)
}

// putLegalHold answers PutObjectLegalHold.
func (q *request) putLegalHold() error {
	var doc struct{ Status string }
	if err := q.readLockDocument("LegalHold", &doc); err != nil {
		return err
	}
	u := &machine.Update{Set: machine.AttrHold, Tell: machine.LockSet}
	if u.Hold = machine.ParseHold(doc.Status); u.Hold == machine.NoHold {
		return s3err.New(s3err.MalformedXML)
	}
	return q.update(http.StatusOK, u)
}
