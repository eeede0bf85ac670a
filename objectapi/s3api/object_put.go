package s3api

import (
	"io"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// objectOwner is whom blobs of the request's object are written for.
func (q *request) objectOwner() store.Owner {
	if q.home != nil {
		return *q.home
	}
	return store.Owner{NS: q.ns, Key: []byte(q.key)}
}

// putObject answers PutObject.
func (q *request) putObject() error {
	if q.header(offsetHeader) != "" {
		return q.appendObject()
	}
	cond, err := q.writeCondition()
	if err != nil {
		return err
	}
	return q.putIf(cond)
}

func (q *request) putIf(cond machine.Cond) error {
	meta, err := q.metadata(q.r.Header)
	if err != nil {
		return err
	}
	s, alg, err := q.storeRequestBody(meta.Class, checksum.CRC64NVME)
	if err != nil {
		return err
	}
	info, err := q.commitObject(&meta, cond, s, alg)
	if err != nil {
		return err
	}
	return q.replyPut(info)
}

// replyPut answers a PutObject.
func (q *request) replyPut(info *machine.Info) error {
	q.setCreated()
	q.setEncryption(&q.sealing.Info)
	q.set("ETag", quoted(info.ETag))
	q.setChecksum(info.Checksum, 0)
	if q.header(offsetHeader) != "" {
		q.set("x-amz-object-size", strconv.FormatInt(info.Size, 10))
	}
	return q.reply(http.StatusOK)
}

// storeRequestBody makes the request's body durable and checks all that the
// client said about it. The result's checksum is of the client's algorithm, or
// else of the given one.
func (q *request) storeRequestBody(class store.Class, alg checksum.Algorithm) (*stored, checksum.Algorithm, error) {
	want, err := q.expectedDigests()
	if err != nil {
		return nil, 0, err
	}
	if want.algorithm != checksum.None {
		alg = want.algorithm
	}
	return q.storeChecked(want, class, alg)
}

// storeChecked is storeRequestBody with a checksum of the given algorithm,
// whichever the client chose.
func (q *request) storeChecked(want *digests, class store.Class, alg checksum.Algorithm) (*stored, checksum.Algorithm, error) {
	b, err := q.openBody(maxBody)
	if err != nil {
		return nil, 0, err
	}
	defer b.close()
	in, size := io.Reader(b), b.size
	if size == unknownSize {
		if in, size, err = measured(b); err != nil {
			return nil, 0, err
		}
	}
	s, err := q.storeBody(in, size, class, want.algorithms(alg))
	if err != nil {
		return nil, 0, err
	}
	return s, alg, want.check(s.sums, b)
}

// commitObject makes a stored body the current object of the request's key.
func (q *request) commitObject(meta *machine.Meta, cond machine.Cond, s *stored, alg checksum.Algorithm) (*machine.Info, error) {
	if err := q.expectClass(meta.StorageClass); err != nil {
		return nil, err
	}
	q.createdTags = meta.Tags
	if err := q.markPending(meta); err != nil {
		return nil, err
	}
	info, err := q.objects.Put(q.ctx(), q.ns, q.key, &machine.Put{
		Meta: *meta, Body: s.Body, Cond: cond, Size: s.size, MD5: s.tag,
		Algorithm: alg, Sum: s.sums.Of(alg),
	})
	if err != nil {
		return nil, err
	}
	q.created = info
	q.drainSoon(info.Drain)
	return info, nil
}

// setChecksum sets the headers of an object's checksum. parts is how many parts
// a composite one was made of.
func (q *request) setChecksum(c machine.Checksum, parts int) {
	if c.Algorithm == checksum.None {
		return
	}
	q.set(c.Algorithm.Header(), shownChecksum(c, parts))
	q.set("x-amz-checksum-type", c.Type.String())
}

// shownChecksum returns the printed form of a checksum.
func shownChecksum(c machine.Checksum, parts int) string {
	if c.Type == checksum.Composite {
		return checksum.EncodeComposite(c.Sum, parts)
	}
	return checksum.Encode(c.Sum)
}

// intParam reads a parameter that is a number from least to most.
func (q *request) intParam(name string, least, most int) (n int, err error) {
	v := q.query.Get(name)
	n, err = strconv.Atoi(v)
	if err != nil || n < least || n > most {
		return 0, invalidArgument(name, v, name+" must be an integer between "+strconv.Itoa(least)+" and "+strconv.Itoa(most)+", inclusive")
	}
	return n, nil
}

// limitParam reads a parameter that limits a page: absent means the maximum,
// more than that too.
func (q *request) limitParam(name string) (int, error) {
	v := q.query.Get(name)
	if v == "" {
		return machine.MaxPage, nil
	}
	n, err := q.markerParam(name, v)
	return min(n, machine.MaxPage), err
}
