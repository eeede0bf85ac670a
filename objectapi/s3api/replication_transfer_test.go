package s3api

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/checksum"
)

func TestReplicationRepeatsAResponseThatBreaksOff(t *testing.T) {
	s, far := newPeer(t), newPeer(t)
	s.versioned("src")
	far.versioned("dst")
	var cut sync.Map
	s.connect("far", far, func(w http.ResponseWriter, r *http.Request, g http.Handler) {
		if _, again := cut.LoadOrStore(r.Method, true); again || r.Method != post {
			g.ServeHTTP(w, r)
			return
		}
		whole := httptest.NewRecorder()
		g.ServeHTTP(whole, r)
		w.Header().Set("Content-Length", "1000")
		_, _ = w.Write(whole.Body.Bytes()[:50])
	})
	s.replicate("src", toBucket(toFar))
	version := s.writeParts("/src/k", "data")
	s.until("the replica", func() bool { return s.statusOf(version) == "COMPLETED" })
	require.Equal(t, "data", string(far.get("dst", "k")))
}

func TestAReplicaKeepsItsChecksum(t *testing.T) {
	s, far := newPeer(t), newPeer(t)
	s.versioned("src")
	far.versioned("dst")
	s.connect("far", far, nil)
	s.replicate("src", toBucket(toFar))
	sum := checksum.Encode(checksum.SHA512.Sum([]byte("data")))
	version := s.write("/src/k", "data", checksum.SHA512.Header(), sum)
	s.drained("src")
	require.Equal(t, "COMPLETED", s.statusOf(version))
	require.Equal(t, "data", string(far.get("dst", "k")))
	h, _ := far.must(head, "/dst/k", "", "X-Amz-Checksum-Mode", "ENABLED")
	require.Equal(t, sum, h.Get(checksum.SHA512.Header()))
}
