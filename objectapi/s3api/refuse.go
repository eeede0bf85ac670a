package s3api

import (
	"net/http"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

// maxHeaders bounds a request's headers, names and values, as S3 does.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/UsingMetadata.html
const maxHeaders = 8 << 10

func checkHeaderSize(h http.Header) error {
	n := 0
	for name, values := range h {
		for _, v := range values {
			n += len(name) + len(v)
		}
	}
	if n > maxHeaders {
		return s3err.New(s3err.RequestHeaderSectionTooLarge)
	}
	return nil
}

// refuseEncryptionOfReads refuses a GET or HEAD with a header that only a write may have.
func (q *request) refuseEncryptionOfReads() error {
	if q.r.Method != get && q.r.Method != head {
		return nil
	}
	for name := range q.r.Header {
		if sse.OfWrites(name) {
			return sse.ErrNotApplicable
		}
	}
	return nil
}
