package s3api

import (
	"cmp"
	"strconv"

	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

var migrationRecord = bucket.Setting[wire.Record]{Field: bucket.FieldMigration, Parse: func(doc []byte) (*wire.Record, error) {
	r := &wire.Record{}
	return r, s3xml.Unmarshal(doc, wire.RecordRoot, r)
}}

var migrationSetting = setting[wire.Record]{
	Setting: migrationRecord,
	root:    wire.RecordRoot,
	check: func(_ *request, now *bucket.Bucket, r *wire.Record) error {
		stored, err := migrationRecord.Of(now)
		if err == nil && !r.Follows(cmp.Or(stored, &wire.Record{})) {
			return s3err.Msg(s3err.InvalidBucketState, wire.Superseded)
		}
		return err
	},
}

// checkMigrationRun rejects a request of a migration if a later run has claimed the bucket.
func (q *request) checkMigrationRun() error {
	header := q.header(wire.RunHeader)
	if header == "" || q.b == nil {
		return nil
	}
	run, _ := strconv.ParseUint(header, 10, 64) // anything else counts as the oldest run
	stored, err := migrationRecord.Of(q.b)
	if stored != nil && stored.Run > run {
		return s3err.Msg(s3err.InvalidBucketState, wire.Superseded)
	}
	return err
}

// getMigration returns a bucket's [wire.Record], which is empty if it has none.
func (q *request) getMigration() error {
	if err := q.checkRecordRequest(); err != nil {
		return err
	}
	return migrationSetting.get(q)
}

func (q *request) putMigration() error {
	if err := q.checkRecordRequest(); err != nil {
		return err
	}
	return migrationSetting.put(q)
}

// checkRecordRequest relies on readImport, which admits the header only from a migration.
func (q *request) checkRecordRequest() error {
	if q.header(wire.ImportHeader) == "" {
		return invalidRequest("Only `cairn migrate` can read or write the record of a migration.")
	}
	return nil
}

// waivesPolicy reports whether the request is a migration's that names the bucket's policy in
// [wire.PolicyHeader]. That is honored only for a caller who may replace the policy, so it grants nothing new.
func (s *subject) waivesPolicy() (bool, error) {
	if s.q.ownCaller() == nil || !authz.InAccount(s.q.who, s.in.b) {
		return false, nil
	}
	digest := s.q.header(wire.PolicyHeader)
	if digest == "" {
		return false, nil
	}
	p, err := authz.PolicyOf(s.in.b)
	if p == nil || wire.Digest([]byte(p.Text)) != digest {
		return false, err
	}
	whole := &subject{q: s.q, in: s.in}
	return whole.decide(whole.question("s3:PutBucketPolicy"))
}
