package inventory

import (
	"cmp"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// entry is what a line of a report is about.
type entry struct {
	*machine.Version
	bucket *bucket.Bucket
}

// column is a field of a report.
type column struct {
	name      string // in configurations, and in the schema of CSV
	parquet   string
	like      any  // a value of its type: string, bool, int64 or time.Time
	ofMarkers bool // delete markers have it too
	// of returns the value; the zero string or time if the entry has none.
	of func(entry) (any, error)
}

// decoded makes a column of a value that has to be decoded.
func decoded[T any](name, parquet string, of func(entry) (T, error)) column {
	return column{name: name, parquet: parquet, like: *new(T), of: func(e entry) (any, error) { return of(e) }}
}

func plain[T any](name, parquet string, of func(entry) T) column {
	return decoded(name, parquet, func(e entry) (T, error) { return of(e), nil })
}

func (c column) withMarkers() column {
	c.ofMarkers = true
	return c
}

// value returns nil for a field that the entry does not have.
func (c column) value(e entry) (any, error) {
	if e.Marker && !c.ofMarkers {
		return nil, nil
	}
	v, err := c.of(e)
	if t, isTime := v.(time.Time); v == "" || isTime && t.IsZero() {
		return nil, err
	}
	return v, err
}

const keyColumn = 1

// The columns stand in AWS's order, which is that of a report whatever the order
// in its configuration.
var (
	always = []column{
		plain("Bucket", "bucket", func(e entry) string { return e.bucket.Name }).withMarkers(),
		keyColumn: plain("Key", "key", func(e entry) string { return e.Key }).withMarkers(),
	}
	ofVersions = []column{
		plain("VersionId", "version_id", versionID).withMarkers(),
		plain("IsLatest", "is_latest", func(e entry) bool { return e.Latest }).withMarkers(),
		plain("IsDeleteMarker", "is_delete_marker", func(e entry) bool { return e.Marker }).withMarkers(),
	}
	optional = []column{
		plain("Size", "size", func(e entry) int64 { return e.Size }),
		plain("LastModifiedDate", "last_modified_date", func(e entry) time.Time { return e.Modified.Std() }).withMarkers(),
		plain("ETag", "e_tag", func(e entry) string { return e.ETag() }),
		plain("StorageClass", "storage_class", func(e entry) string { return cmp.Or(e.StorageClass, class.Standard) }),
		plain("IsMultipartUploaded", "is_multipart_uploaded", func(e entry) bool { return e.Parts > 0 }),
		plain("ReplicationStatus", "replication_status", func(e entry) string { return e.Replication }).withMarkers(),
		decoded("EncryptionStatus", "encryption_status", encryptionStatus),
		plain("ObjectLockRetainUntilDate", "object_lock_retain_until_date", retainUntil),
		plain("ObjectLockMode", "object_lock_mode", func(e entry) string { return e.Retention.Mode.String() }),
		plain("ObjectLockLegalHoldStatus", "object_lock_legal_hold_status", legalHold),
		decoded("IntelligentTieringAccessTier", "intelligent_tiering_access_tier", accessTier),
		decoded("BucketKeyStatus", "bucket_key_status", bucketKeyStatus),
		plain("ChecksumAlgorithm", "checksum_algorithm", checksumAlgorithm),
		decoded("ObjectAccessControlList", "object_access_control_list", accessControlList),
		plain("ObjectOwner", "object_owner", owner).withMarkers(),
		decoded("LifecycleExpirationDate", "lifecycle_expiration_date", expirationDate),
		decoded("IntelligentTieringReferenceDate", "intelligent_tiering_reference_date", referenceDate),
	}
)

func (c *Config) columns() []column {
	columns := slices.Clone(always)
	if c.allVersions() {
		columns = append(columns, ofVersions...)
	}
	for _, col := range optional {
		if slices.Contains(c.fields(), col.name) {
			columns = append(columns, col)
		}
	}
	return columns
}
