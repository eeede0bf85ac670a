package bucket

import (
	"time"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Enabled is what S3 calls a feature that is on.
const Enabled = "Enabled"

// The root elements of the documents.
const (
	VersioningRoot = "VersioningConfiguration"
	LockRoot       = "ObjectLockConfiguration"
)

// VersioningConfig is a VersioningConfiguration.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketVersioning.html
type VersioningConfig struct {
	Status    string // Enabled or Suspended
	MfaDelete string `xml:",omitempty"` // Enabled or Disabled
}

// Versioning is absent as long as a bucket never had it.
var Versioning = Setting[VersioningConfig]{Field: FieldVersioning, Parse: func(doc []byte) (*VersioningConfig, error) {
	v := &VersioningConfig{}
	if err := s3xml.Unmarshal(doc, VersioningRoot, v); err != nil {
		return nil, err
	}
	if v.Status == "" {
		return nil, s3err.New(s3err.IllegalVersioningConfiguration)
	}
	if v.Status != Enabled && v.Status != "Suspended" || v.MfaDelete != "" && v.MfaDelete != Enabled && v.MfaDelete != "Disabled" {
		return nil, s3err.New(s3err.MalformedXML)
	}
	return v, nil
}}

// LockConfig is an ObjectLockConfiguration.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObjectLockConfiguration.html
type LockConfig struct {
	ObjectLockEnabled string
	Rule              *struct{ DefaultRetention *DefaultRetention }
}

// DefaultRetention is what new versions get that bring no retention. It has days or years.
type DefaultRetention struct {
	Mode        string
	Days, Years *int
}

// maxRetention is the longest default retention, in days.
const maxRetention = 100 * 365

func (r *DefaultRetention) days() int {
	if r.Days != nil {
		return *r.Days
	}
	return 365 * min(max(*r.Years, 0), maxRetention)
}

// Lock is absent as long as a bucket has no Object Lock; then it stays.
var Lock = Setting[LockConfig]{Field: FieldLock, Parse: func(doc []byte) (*LockConfig, error) {
	c := &LockConfig{}
	if err := s3xml.Unmarshal(doc, LockRoot, c); err != nil {
		return nil, err
	}
	if c.ObjectLockEnabled != Enabled {
		return nil, s3err.New(s3err.MalformedXML)
	}
	if c.Rule == nil {
		return c, nil
	}
	r := c.Rule.DefaultRetention
	if r == nil || machine.ParseLockMode(r.Mode) == machine.NoRetention || (r.Days == nil) == (r.Years == nil) {
		return nil, s3err.New(s3err.MalformedXML)
	}
	if r.days() < 1 || r.days() > maxRetention {
		return nil, s3err.New(s3err.InvalidRetentionPeriod)
	}
	return c, nil
}}

// Rules returns what the commands on the bucket's objects obey. Error: [store.KindCorrupt].
func (b *Bucket) Rules() (machine.Rules, error) {
	r := machine.Rules{Gen: b.Gen, Events: b.Has(FieldNotification), Replicates: b.Has(FieldReplication)}
	v, err := Versioning.Of(b)
	if v == nil {
		return r, err
	}
	if r.Versioning = machine.Suspended; v.Status == Enabled {
		r.Versioning = machine.Enabled
	}
	lock, err := Lock.Of(b)
	if lock != nil && lock.Rule != nil {
		d := lock.Rule.DefaultRetention
		r.Mode, r.RetainFor = machine.ParseLockMode(d.Mode), time.Duration(d.days())*24*time.Hour
	}
	return r, err
}

// MFADelete reports whether it takes a one-time code to delete a version or to change versioning.
func (b *Bucket) MFADelete() (bool, error) {
	v, err := Versioning.Of(b)
	return v != nil && v.MfaDelete == Enabled, err
}
