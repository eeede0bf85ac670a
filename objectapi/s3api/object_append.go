package s3api

import (
	"strconv"

	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

const offsetHeader = "X-Amz-Write-Offset-Bytes"

// appendObject answers a PutObject that names an offset. The object keeps its metadata, class
// and encryption, and the caller must be allowed to read it.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/directory-buckets-objects-append.html
func (q *request) appendObject() error {
	offset, err := q.appendOffset()
	if err != nil {
		return err
	}
	rows, err := q.g.rowsOf(q.b, q.cause(q.b))
	if err != nil {
		return err
	}
	rec, number, err := rows.NextPart(q.ctx(), q.ns, q.key)
	if store.Is(err, store.KindNotFound) && offset == 0 {
		return q.putFirst()
	}
	if err := (guarded{rows, q.subjectAt(q.key, ""), []string{authz.GetObject}}).admit(q.key, rec, err); err != nil {
		return err
	}
	if err := q.checkAppend(rec, number, offset); err != nil {
		return err
	}
	alg := rec.Checksum.Algorithm
	if !alg.IsCRC() {
		alg = checksum.CRC64NVME
	}
	want, err := q.expectedDigests()
	if err != nil {
		return err
	}
	s, _, err := q.storeChecked(want, rec.Class, alg)
	if err != nil {
		return err
	}
	if s.size == 0 {
		return invalidArgument("x-amz-write-offset-bytes", q.header(offsetHeader), "Request body cannot be empty when 'write offset' is specified.")
	}
	q.created, err = rows.Append(q.ctx(), q.ns, q.key, rec.Stamp(), &machine.PutPart{
		Body: s.Body, Number: number, Size: s.size, MD5: s.tag, Algorithm: alg, Sum: s.sums.Of(alg),
	})
	if store.Is(err, store.KindPrecondition) {
		return s3err.New(s3err.ConditionalRequestConflict)
	}
	if err != nil {
		return err
	}
	return q.replyPut(q.created)
}

func (q *request) appendOffset() (int64, error) {
	offset, err := strconv.ParseInt(q.header(offsetHeader), 10, 64)
	switch {
	case err != nil || offset < 0:
		return 0, invalidArgument("x-amz-write-offset-bytes", q.header(offsetHeader), "The offset must be the size of the object.")
	case q.b.Has(bucket.FieldVersioning):
		return 0, invalidRequest("Objects cannot be appended to in a bucket that has or had versioning.")
	}
	return offset, q.refuseInDirectory("Appending")
}

// putFirst makes the object to which nothing was appended yet.
func (q *request) putFirst() error {
	cond, err := q.writeCondition()
	if err != nil {
		return err
	}
	cond.Absent = true
	if err = q.putIf(cond); store.ReasonOf(err) == machine.ReasonExists {
		return s3err.New(s3err.InvalidWriteOffset)
	}
	return err
}

// checkAppend refuses what cannot follow rec, and opens its key for what can.
func (q *request) checkAppend(rec *machine.Record, number int, offset int64) error {
	cond, err := q.writeCondition()
	if err == nil {
		err = cond.Check(q.key, rec)
	}
	switch {
	case err != nil:
		return err
	case offset != rec.Size:
		return s3err.New(s3err.InvalidWriteOffset)
	case number > machine.MaxParts:
		return s3err.New(s3err.TooManyParts)
	case rec.Class == store.ClassArchive:
		return invalidRequest("An archived object cannot be appended to. Restore it and copy it first.")
	}
	if err := q.encryptMore(rec.Encryption, number); err != nil {
		return err
	}
	return q.checkSameAttributes(rec)
}
