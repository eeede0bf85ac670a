package s3api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAConditionalDeleteNeedsACurrentObject(t *testing.T) {
	s := newPeer(t)
	s.bucket("plain")
	s.versioned("versions")
	for _, bucket := range []string{"/plain", "/versions"} {
		h, _ := s.must(put, bucket+"/gone", "data")
		_, doc := s.try(http.MethodDelete, bucket+"/gone", "", "If-Match", `"other"`)
		require.Equal(t, "PreconditionFailed", element(doc, "Code"))
		s.must(http.MethodDelete, bucket+"/gone", "", "If-Match", "*")
		for _, key := range []string{"gone", "never"} {
			for _, etag := range []string{"*", h.Get("ETag")} {
				resp, doc := s.try(http.MethodDelete, bucket+"/"+key, "", "If-Match", etag)
				require.Equal(t, http.StatusNotFound, resp.StatusCode)
				require.Equal(t, "NoSuchKey", element(doc, "Code"))
				_, doc = s.must(post, bucket+"?delete", "<Delete><Object><Key>"+key+"</Key><ETag>"+etag+"</ETag></Object></Delete>")
				require.Equal(t, "NoSuchKey", element(doc, "Code"))
			}
		}
	}
	_, doc := s.must(get, "/versions?versions", "")
	require.Equal(t, 1, strings.Count(doc, "<DeleteMarker>"))
}
