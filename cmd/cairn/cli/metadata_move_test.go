package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestMoveIsRetriedAfterAnAbort(t *testing.T) {
	aborted, arrived := client.Range{Group: 1}, client.Range{Group: 2}
	for name, x := range map[string]struct {
		ends   []client.Range // of each attempt
		code   int
		stderr string
	}{
		"at once":         {[]client.Range{arrived}, 0, "^$"},
		"second attempt":  {[]client.Range{aborted, arrived}, 0, "attempt 2 of 5\n$"},
		"never":           {[]client.Range{aborted, aborted, aborted, aborted, aborted}, 1, "the range is unchanged"},
		"hidden bounds":   {[]client.Range{{Start: client.HiddenKey, Group: 2}, arrived}, 0, "^$"},
		"redirected":      {[]client.Range{{Group: 1, MovingTo: 3}}, 1, "another change"},
		"moved elsewhere": {[]client.Range{{Group: 3}}, 1, "another change"},
	} {
		t.Run(name, func(t *testing.T) {
			var attempts atomic.Int32
			api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				state := client.Range{Group: 1, MovingTo: 2}
				if r.Method == http.MethodPost {
					attempts.Add(1)
				} else {
					state = x.ends[attempts.Load()-1]
				}
				_ = json.NewEncoder(w).Encode(client.RangeList{Ranges: []client.Range{state}})
			}))
			defer api.Close()
			var stderr strings.Builder

			code := Main([]string{"--admin", api.URL, "metadata", "move", "photos", "--to", "2"}, nil, io.Discard, &stderr)

			require.Equal(t, x.code, code, stderr.String())
			require.Regexp(t, x.stderr, stderr.String())
			require.EqualValues(t, len(x.ends), attempts.Load())
		})
	}
}
