package s3api

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/checksum"
)

func TestEveryChecksumAlgorithm(t *testing.T) {
	s := newPeer(t)
	s.bucket("bkt")
	stored := func(path string, a checksum.Algorithm) string {
		h, _ := s.must(head, path, "", "X-Amz-Checksum-Mode", "ENABLED")
		return h.Get(a.Header())
	}
	for _, a := range checksum.All {
		sum := checksum.Encode(a.Sum([]byte("data")))
		_, doc := s.try(put, "/bkt/k", "dada", a.Header(), sum)
		require.Equal(t, "BadDigest", element(doc, "Code"), a)
		s.must(put, "/bkt/k", "data", a.Header(), sum)
		require.Equal(t, sum, stored("/bkt/k", a))
		s.must(put, "/bkt/copy", "", "X-Amz-Copy-Source", "/bkt/k")
		require.Equal(t, sum, stored("/bkt/copy", a))
		_, doc = s.must(get, "/bkt/k?attributes", "", "X-Amz-Object-Attributes", "Checksum")
		require.Equal(t, sum, element(doc, a.Element()))
		if a.DefaultType() != checksum.Composite {
			continue
		}
		_, doc = s.must(post, "/bkt/parts?uploads", "", "X-Amz-Checksum-Algorithm", a.String())
		upload := "/bkt/parts?uploadId=" + element(doc, "UploadId")
		h, _ := s.must(put, upload+"&partNumber=1", "data", a.Header(), sum)
		s.must(post, upload, fmt.Sprintf("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>%s</ETag><%s>%s</%[2]s></Part></CompleteMultipartUpload>",
			h.Get("ETag"), a.Element(), sum))
		require.Equal(t, checksum.EncodeComposite(a.Sum(a.Sum([]byte("data"))), 1), stored("/bkt/parts", a))
	}
}
