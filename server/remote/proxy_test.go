package remote

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestOnlyATrustedProxyNamesTheClient(t *testing.T) {
	x := newTenant(t)
	cfg := x.config(memstore.New(fsm.New()))
	cfg.Audit = x
	var err error
	cfg.Proxies, err = forwarded.Parse([]string{"10.0.0.1"})
	require.NoError(t, err)
	s := x.start(cfg)
	for peer, want := range map[string]string{"10.0.0.1:5": "192.0.2.7:0", "10.0.0.2:5": "10.0.0.2:5"} {
		r := httptest.NewRequest(http.MethodPost, protocol.PathSession+"?filesystem=home&client="+strings.Repeat("00", protocol.NonceSize), nil)
		r.RemoteAddr = peer
		r.Header.Set("X-Forwarded-For", "192.0.2.7")
		x.calls = nil
		s.http.Handler.ServeHTTP(httptest.NewRecorder(), r)
		require.Len(t, x.calls, 1)
		require.Equal(t, want, x.calls[0].Remote)
	}
}
