package client_test

import (
	"context"
	"errors"
	"go/build"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// serve returns a client of a test server with the given handler.
func serve(t *testing.T, timeout time.Duration, h http.HandlerFunc) *client.Client {
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	c, err := client.New(client.Config{Address: s.URL, Token: "secret\n", Timeout: timeout})
	require.NoError(t, err)
	return c
}

// respond returns a client of a server that gives the same response to every request.
func respond(t *testing.T, status int, body string) *client.Client {
	return serve(t, 0, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		io.WriteString(w, body)
	})
}

func requireError(t *testing.T, err error, kind client.Kind, status int) *client.Error {
	t.Helper()
	var e *client.Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, kind, e.Kind, e.Message)
	require.Equal(t, status, e.StatusCode, e.Message)
	return e
}

func TestImportsOnlyTheStandardLibrary(t *testing.T) {
	p, err := build.ImportDir(".", 0)
	require.NoError(t, err)
	for _, path := range p.Imports {
		first, _, _ := strings.Cut(path, "/")
		require.NotContains(t, first, ".", path)
	}
}

func TestAddresses(t *testing.T) {
	for address, want := range map[string]string{
		"127.0.0.1:9001": "http://127.0.0.1:9001", "http://[::1]:9001/": "http://[::1]:9001", "https://localhost": "https://localhost",
	} {
		c, err := client.New(client.Config{Address: address})
		require.NoError(t, err)
		require.Equal(t, want, c.URL())
	}
	for _, address := range []string{"", "./cairn-data", "ftp://localhost", "localhost:port", "localhost/v1", "user@localhost", "localhost?x=1"} {
		_, err := client.New(client.Config{Address: address})
		requireError(t, err, client.KindInvalid, 0)
	}
}

func TestReadServerInfoOfStoppedNode(t *testing.T) {
	_, err := client.ReadServerInfo(t.TempDir())
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestNamesStayOnePathSegment(t *testing.T) {
	received := make(chan string, 1)
	routes := http.NewServeMux()
	routes.HandleFunc("DELETE /v1/files/home/snapshots/{name}", func(w http.ResponseWriter, r *http.Request) {
		received <- r.Header.Get("Authorization") + " " + r.PathValue("name")
		io.WriteString(w, `{"ok":true}`)
	})
	c := serve(t, 0, routes.ServeHTTP)
	for _, name := range []string{"a/b", "../..", "..", ".", "a?force=true", "#", "100%", "ü x", "{fs}"} {
		require.NoError(t, c.DeleteFilesystemSnapshot(t.Context(), "home", name), name)
		require.Equal(t, "Bearer secret "+name, <-received)
	}
	requireError(t, c.DeleteFilesystemSnapshot(t.Context(), "", "x"), client.KindNotFound, 0)
}

func TestServerError(t *testing.T) {
	c := respond(t, http.StatusConflict, `{"error":"in use (detach it)","kind":4,"hint":"detach it"}`)
	v, err := c.GetVolume(t.Context(), "db")
	require.Nil(t, v)
	require.Equal(t, &client.Error{Message: "in use (detach it)", Kind: client.KindConflict, Hint: "detach it", StatusCode: 409}, err)
	require.True(t, client.IsKind(errors.Join(err), client.KindConflict))
	require.False(t, client.IsKind(io.EOF, client.KindInternal))
}

func TestUnknownResponseFieldsAreIgnored(t *testing.T) {
	v, err := respond(t, http.StatusOK, `{"id":"vol-1","added_later":true}`).GetVolume(t.Context(), "db")
	require.NoError(t, err)
	require.Equal(t, "vol-1", v.ID)
}

func TestResponseOfAnotherServer(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusNotFound} {
		err := respond(t, status, "<html>").DeleteAccount(t.Context(), "acme")
		require.Contains(t, requireError(t, err, client.KindInternal, status).Hint, "admin API")
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	c := serve(t, 0, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/elsewhere" {
			t.Error("the client followed the redirect")
		}
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	})
	requireError(t, c.DeleteAccount(t.Context(), "acme"), client.KindInternal, http.StatusTemporaryRedirect)
}

func TestBrokenConnection(t *testing.T) {
	for _, partial := range []bool{false, true} {
		c := serve(t, 0, func(w http.ResponseWriter, _ *http.Request) {
			if partial {
				io.WriteString(w, "{")
				w.(http.Flusher).Flush()
			}
			panic(http.ErrAbortHandler)
		})
		e := requireError(t, c.Live(t.Context()), client.KindUnavailable, 0)
		require.Error(t, e.Err)
		require.Contains(t, e.Message, c.URL())
	}
}

func TestTimeout(t *testing.T) {
	for _, partial := range []bool{false, true} {
		c := serve(t, 50*time.Millisecond, func(w http.ResponseWriter, r *http.Request) {
			if partial {
				w.(http.Flusher).Flush()
			}
			<-r.Context().Done()
		})
		requireError(t, c.Live(t.Context()), client.KindTimeout, 0)
	}
}

func TestLongCallsIgnoreTheTimeout(t *testing.T) {
	c := serve(t, time.Nanosecond, func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"manifest":{},"groups":1,"groups_done":1}`)
	})
	requireError(t, c.Live(t.Context()), client.KindTimeout, 0)
	_, err := c.AccountUsage(t.Context(), "acme")
	require.NoError(t, err)
	_, err = c.Backup(t.Context(), nil)
	require.NoError(t, err)
	_, err = c.CheckRestore(t.Context(), nil)
	require.NoError(t, err)
}

func TestCancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	c := serve(t, 0, func(_ http.ResponseWriter, r *http.Request) {
		cancel()
		<-r.Context().Done()
	})
	require.Equal(t, context.Canceled, c.Live(ctx))
}

func TestIncompleteBackup(t *testing.T) {
	const object = `{"object":{"name":"meta-1/a","data":"eA=="}}` + "\n"
	for name, tc := range map[string]struct {
		rest   string
		kind   client.Kind
		status int
	}{
		"no manifest":    {"", client.KindUnavailable, 0},
		"half a line":    {`{"object":{`, client.KindUnavailable, 0},
		"server error":   {`{"error":{"error":"bad page","kind":10}}`, client.KindCorrupt, 200},
		"not JSON":       {"<html>", client.KindInternal, 200},
		"unrelated JSON": {"{}", client.KindInternal, 200},
		"escaping name":  {`{"object":{"name":"../a"}}`, client.KindInternal, 200},
	} {
		t.Run(name, func(t *testing.T) {
			var got []client.BackupObject
			manifest, err := respond(t, http.StatusOK, object+tc.rest).Backup(t.Context(), func(o client.BackupObject) error {
				got = append(got, o)
				return nil
			})
			require.Nil(t, manifest)
			requireError(t, err, tc.kind, tc.status)
			require.Equal(t, []client.BackupObject{{Name: "meta-1/a", Data: []byte("x")}}, got)
		})
	}
	_, err := respond(t, http.StatusOK, object).Backup(t.Context(), func(client.BackupObject) error { return io.ErrShortWrite })
	require.Equal(t, io.ErrShortWrite, err)
}

func TestCheckRestoreCollectsFindings(t *testing.T) {
	const first = `{"groups_done":1,"groups":2,"refs":5,"dangling":[{"blob":"a"}]}` + "\n"
	const last = `{"groups_done":2,"groups":2,"refs":9,"dangling":[{"blob":"b"}]}` + "\n"
	var seen []int
	check, err := respond(t, http.StatusOK, first+last).CheckRestore(t.Context(), func(c client.RestoreCheck) {
		seen = append(seen, len(c.Dangling))
	})
	require.NoError(t, err)
	require.Equal(t, []int{1, 2}, seen)
	require.Equal(t, &client.RestoreCheck{
		GroupsDone: 2, Groups: 2, References: 9, Dangling: []client.DanglingReference{{Blob: "a"}, {Blob: "b"}},
	}, check)

	_, err = respond(t, http.StatusOK, first).CheckRestore(t.Context(), nil)
	requireError(t, err, client.KindUnavailable, 0)
}

func TestDamagedChunk(t *testing.T) {
	p := make([]byte, client.ChunkSize)
	c := serve(t, 0, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Cairn-Crc32c", "00000000")
		w.Write(make([]byte, client.ChunkSize))
	})
	require.Contains(t, requireError(t, c.ReadSnapshotChunk(t.Context(), "snap-1", 0, p), client.KindUnavailable, 0).Message, "checksum")
	requireError(t, respond(t, http.StatusOK, "short").ReadSnapshotChunk(t.Context(), "snap-1", 0, p), client.KindUnavailable, 0)
	requireError(t, c.WriteSnapshotChunk(t.Context(), "snap-1", 0, p[1:]), client.KindInvalid, 0)
}
