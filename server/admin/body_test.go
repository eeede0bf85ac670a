package admin

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// pipeWriter is the response to a request whose body comes from a connection.
type pipeWriter struct {
	http.ResponseWriter
	net.Conn
}

func (w pipeWriter) Write(p []byte) (int, error) { return w.ResponseWriter.Write(p) }

func TestABodyHasTheDeadlineOfItsRoute(t *testing.T) {
	for _, c := range []struct {
		route   string
		pause   time.Duration // before each of three bytes
		arrives bool
	}{
		{"POST /v1/iam/keys", 9 * time.Second, true},
		{"POST /v1/iam/keys", 11 * time.Second, false},
		{"POST /v1/iam/import", 3 * time.Minute, true},
		{"PUT /v1/snapshots/{id}/chunks/{chunk}", 3 * time.Minute, true},
		{"POST /v1/iam/import", 4 * time.Minute, false},
		{"POST /v1/s3", 9 * time.Minute, true},
		{"POST /v1/s3", 11 * time.Minute, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			server, client := net.Pipe()
			r := httptest.NewRequest(http.MethodPost, "/", server)
			end := limitBodyTime(pipeWriter{httptest.NewRecorder(), server}, r, gates(t)[c.route].body)
			time.Sleep(time.Hour) // the handler's own time
			go func() {
				defer client.Close()
				for range 3 {
					time.Sleep(c.pause)
					_, _ = client.Write([]byte{1})
				}
			}()
			_, err := io.ReadAll(r.Body)
			end()
			require.NoError(t, server.Close())
			time.Sleep(time.Hour)
			if c.arrives {
				require.NoError(t, err, c)
			} else {
				require.ErrorContains(t, err, "did not arrive within", c)
			}
		})
	}
}

func TestARefusedBodyNeverEnds(t *testing.T) {
	refusal := errors.New("revoked")
	for _, length := range []int64{4, -1} {
		b := &confirmedBody{ReadCloser: io.NopCloser(strings.NewReader("body")), left: length, confirm: func() error { return refusal }}
		got, err := io.ReadAll(b)
		require.ErrorIs(t, err, refusal)
		require.NotEqual(t, length, int64(len(got)))
		_, err = b.Read(make([]byte, 1))
		require.ErrorIs(t, err, refusal)
	}
}
