package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/server/console/backend"
)

// scriptedS3 has the object from/key. One of its requests gets a fault.
type scriptedS3 struct {
	size    int64
	failing string
	fault   http.HandlerFunc
	seen    map[string]http.Header
}

func (s *scriptedS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	call := r.Method + " " + r.URL.Path + when(query.Has("uploadId"), " upload"+query.Get("partNumber"))
	s.seen[call] = r.Header
	switch {
	case call == s.failing:
		s.fault(w, r)
	case r.Method == http.MethodHead:
		w.Header().Set("Content-Length", fmt.Sprint(s.size))
		w.Header().Set("ETag", "original")
		w.WriteHeader(http.StatusOK)
	default:
		fmt.Fprint(w, "<Result><ETag>copy</ETag><UploadId>1</UploadId></Result>")
	}
}

func (s *scriptedS3) move(t *testing.T) error {
	s.seen = map[string]http.Header{}
	var api backend.Endpoint
	api.Open(s)
	defer api.Close()
	r := httptest.NewRequest(http.MethodPost, "/", nil)
	r.SetPathValue("bucket", "from")
	v := &visit{Caller: backend.NewCaller(nil, &api, r, "us-east-1", aws.Credentials{AccessKeyID: "id", SecretAccessKey: "secret"}), r: r, ctx: t.Context()}
	return (&relocation{visit: v, bucket: "dest", move: true, taken: "stop"}).change(entry{key: "key"})
}

func TestMoveRetriesAtTheQuota(t *testing.T) {
	s := &scriptedS3{size: 1, failing: "PUT /dest/key"}
	s.fault = func(w http.ResponseWriter, _ *http.Request) {
		s.failing = ""
		http.Error(w, "<Error><Code>QuotaExceeded</Code></Error>", http.StatusForbidden)
	}
	require.NoError(t, s.move(t))
}

func TestMoveDeletesOnlyAfterAConfirmedCopy(t *testing.T) {
	respond := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			fmt.Fprint(w, body)
		}
	}
	faults := []http.HandlerFunc{
		respond(http.StatusServiceUnavailable, ""), respond(http.StatusPreconditionFailed, ""), respond(http.StatusOK, ""),
		respond(http.StatusOK, "<Error><Code>InternalError</Code></Error>"), func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	}
	for size, writes := range map[int64][]string{1: {"PUT /dest/key"}, maxCopy + 1: {"PUT /dest/key upload6", "POST /dest/key upload"}} {
		whole := &scriptedS3{size: size}
		require.NoError(t, whole.move(t))
		require.Equal(t, "original", whole.seen[writes[0]].Get("X-Amz-Copy-Source-If-Match"))
		require.Equal(t, when(size > 1, "bytes=5368709120-5368709120"), whole.seen[writes[0]].Get("X-Amz-Copy-Source-Range"))
		require.Equal(t, "*", whole.seen[writes[len(writes)-1]].Get("If-None-Match"))
		require.Equal(t, "copy", whole.seen["HEAD /dest/key"].Get("If-Match"))
		require.Equal(t, "original", whole.seen["DELETE /from/key"].Get("If-Match"))
		for _, call := range append(writes, "HEAD /dest/key") {
			for i, fault := range faults {
				broken := &scriptedS3{size: size, failing: call, fault: fault}
				require.Error(t, broken.move(t), "%s, fault %d", call, i)
				require.NotContains(t, broken.seen, "DELETE /from/key")
				require.Equal(t, strings.Contains(call, "upload"), broken.seen["DELETE /dest/key upload"] != nil, "the parts are removed")
			}
		}
	}
}

func TestTheCheckKnowsEachWriteOfACopy(t *testing.T) {
	for _, size := range []int64{1, maxCopy + 1} {
		s := &scriptedS3{size: size}
		require.NoError(t, s.move(t))
		sent := map[[2]bool]bool{}
		for call, h := range s.seen {
			if strings.HasPrefix(call, "PUT /dest/") || strings.HasPrefix(call, "POST /dest/") {
				sent[[2]bool{h.Get("X-Amz-Copy-Source") == "from/key", h.Get("If-None-Match") == "*"}] = true
			}
		}
		from := object{bucket: "from", key: "key"}
		checked := map[[2]bool]bool{}
		for _, p := range from.copyPermissions(object{bucket: "dest", key: "key"}, &s3.HeadObjectOutput{ContentLength: &size}, nil, false) {
			if p.action == "s3:PutObject" {
				checked[[2]bool{slices.Contains(p.keys, "s3:x-amz-copy-source=from/key"), slices.Contains(p.keys, ifNameIsFree)}] = true
			}
		}
		require.Equal(t, sent, checked, "%d bytes", size)
	}
}
