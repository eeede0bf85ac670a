package efs

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access/accesstest"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/store/memstore"
)

// env is the API over a store in memory, with two accounts.
type env struct {
	*Handler
	t     testing.TB
	keys  map[string]iam.Key
	files *catalog.Catalog
	kms   *kms.Service
	mem   *memstore.Store
	world iamtest.World
}

func newEnv(t testing.TB) *env {
	mem, log := memstore.New(fsm.New()), slog.New(slog.DiscardHandler)
	users := iam.New(mem, [32]byte{1})
	e := &env{t: t, keys: map[string]iam.Key{}, files: catalog.New(mem, log), kms: kms.New(mem, [32]byte{1}), mem: mem}
	e.files.Accounts, e.world = users, iamtest.World{T: t, Names: mem, IAM: users}
	for _, name := range []string{"alice", "bob"} {
		_, err := users.CreateAccount(t.Context(), name)
		require.NoError(t, err)
		e.keys[name], err = users.CreateKey(t.Context(), name)
		require.NoError(t, err)
	}
	var err error
	e.Handler, err = New(Config{
		Files: e.files, IAM: users, Keys: e.kms, Region: "us-east-1", Logger: log,
		Hosts: func() map[string][]string {
			return map[string][]string{"a": {"10.0.0.1", "10.0.0.2"}, "b": {"node-b"}}
		},
	})
	require.NoError(t, err)
	t.Cleanup(e.Close)
	return e
}

// as does a request of a user's, "METHOD PATH", that must be answered with a status, and
// returns the answer.
func (e *env) as(user string, status int, request, body string) (doc map[string]any) {
	e.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	w := accesstest.Call(e, e.keys[user], Service, method, "/2015-02-01/"+path, body)
	require.Equal(e.t, status, w.Code, "%s: %s", request, w.Body)
	if w.Body.Len() > 0 {
		require.NoError(e.t, json.Unmarshal(w.Body.Bytes(), &doc))
	}
	if status >= 400 {
		require.Equal(e.t, doc["ErrorCode"], w.Header()["x-amzn-errortype"][0])
	}
	return doc
}

// do is as for alice.
func (e *env) do(status int, request, body string) map[string]any {
	e.t.Helper()
	return e.as("alice", status, request, body)
}

// refused does a request of alice's that must fail with a code.
func (e *env) refused(status int, code, request, body string) map[string]any {
	e.t.Helper()
	doc := e.do(status, request, body)
	require.Equal(e.t, code, doc["ErrorCode"], doc["Message"])
	return doc
}

// create makes a filesystem of alice's and returns its id.
func (e *env) create(token string) string {
	e.t.Helper()
	return e.do(201, "POST file-systems", `{"CreationToken":"`+token+`"}`)["FileSystemId"].(string)
}
