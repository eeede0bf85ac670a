package target

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryBodyHasAChecksumThatTheStoreKnows(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	const confirm, ignore, reject = "confirm", "ignore", "reject"
	for name, c := range map[string]struct{ responses, want []string }{
		"knows":     {[]string{confirm, confirm, confirm}, []string{"md5crc", "crc", "crc"}},
		"ignores":   {[]string{ignore, ignore, ignore}, []string{"md5crc", "md5", "md5"}},
		"rejects":   {[]string{reject, ignore, ignore, ignore}, []string{"md5crc", "md5", "md5", "md5"}},
		"needs-md5": {[]string{confirm, reject, ignore, ignore}, []string{"md5crc", "crc", "md5", "md5"}},
		"replaced":  {[]string{confirm, ignore, ignore, ignore}, []string{"md5crc", "crc", "md5", "md5"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Cleanup(knownSums.Clear)
			var mu sync.Mutex
			var got []string
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				mu.Lock()
				defer mu.Unlock()
				crc := r.Header.Get("X-Amz-Checksum-Crc32c")
				switch c.responses[len(got)] {
				case confirm:
					w.Header().Set("X-Amz-Checksum-Crc32c", crc)
				case reject:
					w.WriteHeader(http.StatusNotImplemented)
				}
				sums := map[string]string{"XUFAKrxLKna5cZ2REBfFkg==": "md5", "mnG7TA==": "crc"}
				got = append(got, sums[r.Header.Get("Content-Md5")]+sums[crc])
			}))
			defer server.Close()
			for range 3 {
				s, err := Open(t.Context(), Location{URL: "s3://vault", Endpoint: server.URL})
				require.NoError(t, err)
				require.NoError(t, s.Put(t.Context(), "a", []byte("hello")))
			}
			mu.Lock()
			defer mu.Unlock()
			require.Equal(t, c.want, got)
		})
	}
}
