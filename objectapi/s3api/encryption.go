package s3api

import (
	"encoding/base64"
	"net/http"

	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

// encryptNew draws the key of the object that h describes, for the request's body, and returns
// its envelope.
func (q *request) encryptNew(h http.Header) ([]byte, error) {
	config, err := sse.Setting.Of(q.b)
	if err != nil {
		return nil, err
	}
	c, err := sse.Choose(h, q.private, config)
	switch {
	case err != nil:
		return nil, err
	case c.Mode == sse.None && (q.g.plain || q.home != nil):
		return nil, nil
	case c.Mode == sse.None:
		c.Mode = sse.S3
	case q.home != nil:
		return nil, q.refuseInDirectory("Server-side encryption")
	}
	if c.Mode == sse.KMS && q.who == nil {
		return nil, errUnsignedKMS
	}
	q.sealing, err = q.g.keys.Generate(q.ctx(), q.b, q.key, c)
	q.customer = c.Customer
	return q.sealing.Envelope, err
}

var errUnsignedKMS = s3err.Msg(s3err.InvalidArgument, "Requests specifying Server Side Encryption with AWS KMS managed keys require AWS Signature Version 4.")

// mayUseKey refuses an object of SSE-KMS to an anonymous caller, however public it is.
func (q *request) mayUseKey(envelope []byte) error {
	if q.who != nil {
		return nil
	}
	info, err := sse.Describe(envelope)
	if info.Mode == sse.KMS {
		return errUnsignedKMS
	}
	return err
}

// private reports whether nobody else can have read the request.
func (q *request) private() bool { return forwarded.Private(q.r) }

// readCustomerKey reads the key that the client has sent for the request's object, if any.
func (q *request) readCustomerKey() (err error) {
	q.customer, err = sse.Target.Read(q.r.Header, q.private)
	return err
}

// encryptMore opens the key of an upload for the request's body, which becomes that part.
func (q *request) encryptMore(envelope []byte, part int) (err error) {
	if err := q.readCustomerKey(); err != nil {
		return err
	}
	if err := q.mayUseKey(envelope); err != nil {
		return err
	}
	q.part = part
	q.sealing, err = q.g.keys.Open(q.ctx(), q.b, q.key, envelope, q.customer)
	if err == error(sse.ErrWrongKey) { // errors.Is would take every AccessDenied for it
		return invalidRequest("The provided encryption parameters did not match the ones used originally.")
	}
	return err
}

// checkCompletion checks the client's key in a CompleteMultipartUpload. S3 needs none there
// unless the upload has a checksum of the client's choice.
func (q *request) checkCompletion(u *machine.Upload) (err error) {
	if err := q.readCustomerKey(); err != nil {
		return err
	}
	if q.sealing.Info, err = sse.Describe(u.Encryption); err != nil {
		return err
	}
	if q.customer != nil || q.sealing.Mode == sse.Customer && u.Algorithm != checksum.CRC64NVME {
		return q.encryptMore(u.Encryption, 0)
	}
	return nil
}

// unlock opens the key of the request's object for reading, with the client's if it needs that.
func (q *request) unlock(src *source) error {
	if err := q.readCustomerKey(); err != nil {
		return err
	}
	if err := q.mayUseKey(src.obj.Encryption); err != nil {
		return err
	}
	return src.unlock(q.ctx(), q.customer)
}

// unlockCopySource opens the key of the source of a copy.
func (q *request) unlockCopySource(src *source) error {
	customer, err := sse.Source.Read(q.r.Header, q.private)
	if err != nil {
		return err
	}
	if err := q.mayUseKey(src.obj.Encryption); err != nil {
		return err
	}
	return src.unlock(q.ctx(), customer)
}

// checkCustomerKey is unlock for a request that reads no data: only a client's key is tried.
func (q *request) checkCustomerKey(rec *machine.Record) error {
	if err := q.readCustomerKey(); err != nil {
		return err
	}
	info, err := sse.Describe(rec.Encryption)
	if err == nil && (info.Mode == sse.Customer || q.customer != nil) {
		_, err = q.g.keys.Open(q.ctx(), q.b, q.key, rec.Encryption, q.customer)
	}
	return err
}

// setEncryption sets the headers that tell how an object is encrypted.
func (q *request) setEncryption(info *sse.Info) {
	const header = "x-amz-server-side-encryption"
	q.set(header, info.Mode.Algorithm())
	switch {
	case info.Mode == sse.Customer && q.customer != nil:
		q.set(header+"-customer-algorithm", "AES256")
		q.set(header+"-customer-key-MD5", q.customer.MD5)
	case info.Mode == sse.KMS:
		q.set(header+"-aws-kms-key-id", q.g.keys.ARN(q.ctx(), q.g.region, info.KeyID))
		if info.BucketKey {
			q.set(header+"-bucket-key-enabled", "true")
		}
		if q.r.Method != get && q.r.Method != head {
			q.set(header+"-context", base64.StdEncoding.EncodeToString([]byte(info.Context)))
		}
	}
}

// changesEncryption reports whether a copy of rec onto itself does something about its
// encryption: it says how, or the object has another than the copy gets unasked.
func (q *request) changesEncryption(rec *machine.Record) bool {
	info, _ := sse.Describe(rec.Encryption) // it was opened
	return q.customer != nil || q.header(sse.Header) != "" || info.Mode != q.sealing.Mode
}
