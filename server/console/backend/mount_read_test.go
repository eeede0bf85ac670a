package backend

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// hookedResponse calls a function before each write.
type hookedResponse struct {
	http.ResponseWriter
	hook func()
}

func (w hookedResponse) Write(p []byte) (int, error) {
	w.hook()
	return w.ResponseWriter.Write(p)
}

func TestRangesJoinNoTwoVersions(t *testing.T) {
	const size = 1 << 20
	old := strings.Repeat("a", size)
	lengths := map[string]int{
		"": size, "bytes=0-499999": 500_000, "bytes=512-500511": 500_000, "bytes=100-": size - 100,
		"bytes=-500000": 500_000, "bytes=0-99999,200000-299999": size,
	}
	for ranges, length := range lengths {
		for text, whole := range map[string]bool{old + "appended": true, strings.Repeat("b", size): false} {
			withTwoMounts(t, func(t *testing.T, console, other actor) {
				other.write("a", old)
				request := httptest.NewRequest(http.MethodGet, "/", nil)
				request.Header.Set("Range", ranges)
				response := httptest.NewRecorder()
				change := sync.OnceFunc(func() { other.write("a", text) })
				require.NoError(t, console.Read(t.Context(), console.find("a"), func(c Content) error {
					c.Serve(hookedResponse{response, change}, request)
					return nil
				}))
				require.EqualValues(t, length, response.Result().ContentLength, ranges)
				require.Equal(t, whole, response.Body.Len() == length, ranges)
			})
		}
	}
}

func TestResumedDownloadsJoinNoTwoVersions(t *testing.T) {
	for _, condition := range []string{"If-Range", "If-Match"} {
		withTwoMounts(t, func(t *testing.T, console, other actor) {
			other.write("a", "old old")
			request := httptest.NewRequest(http.MethodGet, "/", nil)
			get := func(afterOpen func()) *httptest.ResponseRecorder {
				response := httptest.NewRecorder()
				require.NoError(t, console.Read(t.Context(), console.find("a"), func(c Content) error {
					afterOpen()
					c.Serve(response, request)
					return nil
				}))
				return response
			}
			request.Header.Set(condition, get(func() {}).Header().Get("ETag"))
			request.Header.Set("Range", "bytes=4-")
			require.Equal(t, "old", get(func() {}).Body.String())
			require.Empty(t, get(func() { other.write("a", "new new") }).Body.String())
		})
	}
}
