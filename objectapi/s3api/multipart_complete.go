package s3api

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/store"
)

// completeUpload answers CompleteMultipartUpload.
func (q *request) completeUpload() error {
	id, err := q.uploadID()
	if err != nil {
		return err
	}
	in, err := q.completion()
	if err != nil {
		return err
	}
	if err := q.fitToUpload(id, in); err != nil {
		return err
	}
	q.setEncryption(&q.sealing.Info)
	return q.slowly(func() (*s3xml.Writer, error) {
		info, err := q.objects.Complete(q.ctx(), q.ns, q.key, id, in)
		if err != nil {
			return nil, err
		}
		q.created = info
		q.drainSoon(info.Drain)
		w := s3xml.NewWriter("CompleteMultipartUploadResult")
		w.Text("Location", q.location())
		w.Text("Bucket", q.bucket)
		w.Text("Key", q.key)
		w.Text("ETag", quoted(info.ETag))
		checksumElements(w, info.Checksum, len(in.Parts))
		return w, nil
	})
}

// fitToUpload checks the client's key, and leaves the parts' checksums out that
// are not of the upload's algorithm. They were checked when the parts arrived.
func (q *request) fitToUpload(id machine.UploadID, in *machine.Complete) error {
	u, err := q.objects.Upload(q.ctx(), q.ns, q.key, id)
	if store.Is(err, store.KindNotFound) {
		return nil // a repeated Complete, perhaps: the command knows
	}
	if err != nil {
		return err
	}
	q.createdTags = u.Tags
	for i := range in.Parts {
		if p := &in.Parts[i]; p.Algorithm != u.Algorithm {
			p.Algorithm, p.Sum = checksum.None, nil
		}
	}
	return q.checkCompletion(u)
}

// completion reads the request.
func (q *request) completion() (*machine.Complete, error) {
	in := &machine.Complete{}
	var err error
	if in.Cond, err = q.writeCondition(); err != nil {
		return nil, err
	}
	if in.Checksum, err = objectChecksum(q.r.Header); err != nil {
		return nil, err
	}
	if v := q.header("X-Amz-Mp-Object-Size"); v != "" {
		n, err := strconv.ParseInt(v, 10, 64)
		if err != nil || n < 0 {
			return nil, invalidRequest("Value for x-amz-mp-object-size header is invalid.")
		}
		in.Size = &n
	}
	doc, err := q.readUnsummedDocument()
	if err != nil {
		return nil, err
	}
	in.Parts, err = parseComplete(doc)
	return in, err
}

// objectChecksum reads what the finished object's checksum must be. Here, unlike
// elsewhere, the x-amz-checksum-* header is not about the request's body.
func objectChecksum(h http.Header) (c machine.Checksum, err error) {
	if v := h.Get("X-Amz-Checksum-Type"); v != "" {
		if c.Type = checksum.ParseType(v); c.Type == checksum.NoType {
			return c, invalidRequest("Value for x-amz-checksum-type header is invalid.")
		}
	}
	for _, a := range checksum.All {
		v := h.Get(a.Header())
		if v == "" {
			continue
		}
		if c.Algorithm != checksum.None {
			return c, tooManyChecksums()
		}
		var ok bool
		v, _, _ = strings.Cut(v, "-") // a composite one has its number of parts behind it
		if c.Sum, ok = a.Decode(v); !ok {
			return c, badChecksum(a)
		}
		c.Algorithm = a
	}
	return c, nil
}

// completedPart is the structure of a Part in a CompleteMultipartUpload.
type completedPart struct {
	PartNumber int
	ETag       string

	ChecksumCRC32, ChecksumCRC32C, ChecksumCRC64NVME          string
	ChecksumSHA1, ChecksumSHA256, ChecksumSHA512, ChecksumMD5 string
	ChecksumXXHASH64, ChecksumXXHASH3, ChecksumXXHASH128      string
}

// parseComplete reads a CompleteMultipartUpload document.
func parseComplete(doc []byte) ([]machine.CompletePart, error) {
	root, err := s3xml.ParseAs[struct{ Part []completedPart }](doc, "CompleteMultipartUpload")
	if err != nil {
		return nil, err
	}
	parts := make([]machine.CompletePart, 0, len(root.Children))
	for _, n := range root.Children {
		p := machine.CompletePart{ETag: bareETag(n.Trimmed("ETag"))}
		if p.Number, err = strconv.Atoi(n.Trimmed("PartNumber")); err != nil || p.ETag == "" {
			return nil, s3err.New(s3err.MalformedXML)
		}
		if err := readPartChecksum(&p, n); err != nil {
			return nil, err
		}
		parts = append(parts, p)
	}
	if len(parts) == 0 {
		return nil, s3err.New(s3err.MalformedXML)
	}
	return parts, nil
}

func readPartChecksum(p *machine.CompletePart, n *s3xml.Node) error {
	for _, a := range checksum.All {
		if v := n.Trimmed(a.Element()); v != "" {
			var ok bool
			if p.Sum, ok = a.Decode(v); !ok {
				return s3err.New(s3err.InvalidPart).With("PartNumber", strconv.Itoa(p.Number))
			}
			p.Algorithm = a
			return nil
		}
	}
	return nil
}

// location returns the URL of the request's object.
func (q *request) location() string {
	return q.scheme() + "://" + q.r.Host + string(uri.AppendEncodedPath(nil, q.path))
}
