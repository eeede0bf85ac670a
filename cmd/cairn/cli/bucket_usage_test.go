package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// A large bucket is added up from its stretches, with progress; one that is deleted meanwhile is left out.
func TestBucketUsageOfSeveralCalls(t *testing.T) {
	stretch := []client.ClassUsage{{
		Class: "GLACIER", Current: client.ObjectCount{Objects: 3, Bytes: 3 << 20}, Noncurrent: client.ObjectCount{Objects: 1, Bytes: 1 << 20},
		AccountedBytes: 5 << 20, BelowMinimumAge: client.ObjectCount{Objects: 1, Bytes: 1 << 20}, EarlyDeleteByteDays: 45 << 20,
		Codes: []client.CodeUsage{{Placement: "archive", Label: "RS(3,3)", Bytes: 1 << 20, DiskBytes: 2 << 20}},
	}}
	answers := map[string]any{
		"/v1/usage/buckets":                 []string{"gone", "large"},
		"/v1/usage/buckets/large":           client.BucketUsage{Classes: stretch, Cursor: "01"},
		"/v1/usage/buckets/large?cursor=01": client.BucketUsage{Classes: stretch, Notes: map[string]string{"GLACIER": "a note"}},
	}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, ok := answers[r.URL.RequestURI()]
		if !ok {
			w.WriteHeader(http.StatusNotFound)
			answer = client.Error{Message: "not found", Kind: client.KindNotFound}
		}
		_ = json.NewEncoder(w).Encode(answer) // else the command fails
	}))
	defer api.Close()

	var out, errw strings.Builder
	require.Zero(t, Main([]string{"--admin", api.URL, "bucket", "usage"}, nil, &out, &errw), errw.String())
	require.Equal(t, `CLASS    OBJECTS  NONCURRENT  UPLOADS  BYTES  ACCOUNTED  ON DISKS  OVERHEAD
GLACIER  6        2           0        8 MiB  10 MiB     4 MiB     0.50

GLACIER
  2 MiB in the archive class: RS(3,3)
  2 MiB are noncurrent, 0 B in incomplete uploads
  2 MiB are accounted for 45.0 more days on average, even if deleted now
  note: a note
`, out.String())
	require.Equal(t, "large: 8 objects counted\n", errw.String())
	require.NotZero(t, Main([]string{"--admin", api.URL, "bucket", "usage", "gone"}, nil, &out, &errw))
}
