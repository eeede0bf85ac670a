package console

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestACallThatCatchesUpNoticesASignOut(t *testing.T) {
	const key, secret = "AKIAROOTROOTROOTROOT", "0123456789012345678901234567890123456789"
	users := iam.New(memstore.New(), [32]byte{})
	require.NoError(t, users.EnsureRoot(t.Context(), key, secret))
	c := New(Config{IAM: users, Logger: slog.New(slog.DiscardHandler)})
	var cookies []*http.Cookie
	post := func(path, form string) *http.Response {
		r := httptest.NewRequest(http.MethodPost, "https://node:9001"+path, strings.NewReader(form))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for _, cookie := range cookies {
			r.AddCookie(cookie)
		}
		w := httptest.NewRecorder()
		c.ServeHTTP(w, r)
		return w.Result()
	}
	cookies = post("/login", "key="+key+"&secret="+secret).Cookies()

	results := make(chan error, 2)
	c.UseAdminAPI(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/token" {
			results <- users.CatchUp(r.Context())
			post("/logout", "")
			results <- users.CatchUp(r.Context())
		}
		w.WriteHeader(http.StatusForbidden)
	}))
	post("/operations/join", "")
	require.Len(t, results, 2)
	require.NoError(t, <-results)
	require.Equal(t, store.KindDenied, store.KindOf(<-results))
}
