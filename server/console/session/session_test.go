package session

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var now = time.Unix(1e9, 0)

func TestCookies(t *testing.T) {
	jar, w, plain := NewJar([32]byte{1}), httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
	require.NoError(t, jar.Set(w, plain, "session", "the value", now.Add(time.Hour)))
	cookie := *w.Result().Cookies()[0]
	read := func(j *Jar, purpose string, at time.Time, values ...string) (value string, ok bool) {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		for _, v := range values {
			r.AddCookie(&http.Cookie{Name: j.cookie(r, purpose).Name, Value: v})
		}
		ok = j.Get(r, purpose, &value, at)
		return value, ok
	}
	value, ok := read(NewJar([32]byte{1}), "session", now, cookie.Value)
	require.True(t, ok, "another node reads it")
	require.Equal(t, "the value", value)

	for why, accepted := range map[string]func() (string, bool){
		"expired":         func() (string, bool) { return read(jar, "session", now.Add(time.Hour), cookie.Value) },
		"another cluster": func() (string, bool) { return read(NewJar([32]byte{2}), "session", now, cookie.Value) },
		"another purpose": func() (string, bool) { return read(jar, "notice", now, cookie.Value) },
		"truncated":       func() (string, bool) { return read(jar, "session", now, cookie.Value[:8]) },
		"changed":         func() (string, bool) { return read(jar, "session", now, "AAAAAAAA"+cookie.Value[8:]) },
		"twice":           func() (string, bool) { return read(jar, "session", now, cookie.Value, cookie.Value) },
	} {
		_, ok := accepted()
		require.False(t, ok, why)
	}
	require.ErrorIs(t, jar.Set(w, plain, "session", strings.Repeat("x", maxCookie), now), ErrTooLarge)

	plain.TLS = &tls.ConnectionState{}
	secure := jar.cookie(plain, "session")
	require.True(t, secure.Secure && strings.HasPrefix(secure.Name, "__Host-"))
}

func TestLimit(t *testing.T) {
	var l Limit
	allowed := func(addr string, at time.Time) bool {
		_, ok := l.Begin(addr, at)
		return ok
	}
	for range 3 * Burst {
		succeeded, ok := l.Begin("10.0.0.1:1", now)
		require.True(t, ok, "successes are free")
		succeeded()
	}
	for i := range Burst {
		require.True(t, allowed(fmt.Sprintf("[2001:db8::%d]:%d", i, i), now))
	}
	require.False(t, allowed("[2001:db8::ffff]:1", now))
	require.True(t, allowed("[2001:db8:1::]:1", now))
	require.True(t, allowed("[2001:db8::]:1", now.Add(Interval)))
	require.False(t, allowed("[2001:db8::]:1", now.Add(Interval)))

	for i := range 2 * maxAddresses {
		allowed(fmt.Sprintf("10.1.%d.%d:1", i/256, i%256), now)
	}
	require.LessOrEqual(t, len(l.cleared), maxAddresses)
}
