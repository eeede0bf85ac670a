package jsonrpc

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/accesstest"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

type page struct {
	Limit *int `valid:"min=1"`
}

type sample struct {
	page
	Name    string `json:"name"`
	Blob    []byte
	At      time.Time
	Until   *time.Time
	On      bool
	Ratio   float64 `json:",omitempty"`
	Labels  map[string]string
	Samples []sample
}

func TestProtocol(t *testing.T) {
	users := iam.New(memstore.New(), [32]byte{1})
	_, err := users.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	key, err := users.CreateKey(t.Context(), "alice")
	require.NoError(t, err)
	failures := map[string]error{
		"own": access.Errorf(404, "ResourceNotFound", "gone"), "denied": store.Errorf(store.KindDenied, "read", "no"), "bug": errors.New("node 7"),
	}
	h, err := New(access.Config{Service: "echo", IAM: users, Region: "us-east-1", Logger: slog.New(slog.DiscardHandler)}, &API{
		Target: "Echo_1", Version: "1.1", Operations: map[string]query.Operation{
			"Echo":    query.Op(func(_ *access.Request, in *sample) (*sample, error) { return in, failures[in.Name] }),
			"Nothing": query.Op(func(*access.Request, *query.None) (*query.None, error) { return nil, nil }),
		},
	})
	require.NoError(t, err)
	defer h.Close()

	const whole = `{"Limit":3,"name":"ä","Blob":"AAE=","At":1700000000.25,"Until":1.7e9,"On":true,"Ratio":0.5,"Labels":{"a":""},"Samples":[{"On":false,"Samples":[]}]}`
	for _, c := range [][3]string{
		{"Echo_1.Echo", whole, whole},
		{"com.example.Echo_1.Echo", `{"on":true,"Other":[{}],"Limit":null,"At":null,"Samples":null}`, `{"On":false,"Samples":[]}`},
		{"Echo_1.Nothing", ``, `{}`},
	} {
		w := accesstest.Call(h, key, "echo", "POST", "/", c[1], targetHeader, c[0])
		require.Equal(t, "application/x-amz-json-1.1", w.Header().Get("Content-Type"))
		require.JSONEq(t, c[2], w.Body.String())
	}

	forged := key
	forged.Secret = "another"
	for _, c := range []struct {
		key                     iam.Key
		target, body            string
		status                  int
		exception, inQueryWords string
	}{
		{key, "Echo_1.Other", `{}`, 400, "UnknownOperationException", "UnknownOperationException;Sender"},
		{key, "NoEcho_1.Echo", `{}`, 400, "UnknownOperationException", "UnknownOperationException;Sender"},
		{key, "Echo_1.Echo", `{"Limit":-1}`, 400, "ValidationException", "ValidationError;Sender"},
		{key, "Echo_1.Echo", `{"name":"own"}`, 404, "ResourceNotFound", "ResourceNotFound;Sender"},
		{key, "Echo_1.Echo", `{"name":"denied"}`, 400, "AccessDeniedException", "AccessDenied;Sender"},
		{key, "Echo_1.Echo", `{"name":"bug"}`, 500, "InternalFailure", "InternalFailure;Receiver"},
		{forged, "Echo_1.Echo", `{}`, 400, "InvalidSignatureException", "SignatureDoesNotMatch;Sender"},
	} {
		w := accesstest.Call(h, c.key, "echo", "POST", "/", c.body, targetHeader, c.target, "x-amzn-query-mode", "true")
		require.Equal(t, c.status, w.Code, c.exception)
		require.Contains(t, w.Body.String(), `"__type":"`+c.exception+`"`)
		require.NotContains(t, w.Body.String(), "node 7")
		require.Equal(t, []string{c.inQueryWords}, map[string][]string(w.Header())["x-amzn-query-error"])
	}
}

func TestWhatDoesNotDecode(t *testing.T) {
	for _, body := range []string{
		`[]`, `{`, `{}{}`, `{"On":true,}`, `{"name":"secret`, "{\"name\":\"\xff\"}", `{"On":"secret"}`, `{"Blob":"secret!"}`, `{"Limit":1.5}`,
		`{"At":"secret"}`, `{"At":1e300}`, `{"Samples":{}}`, `{"Labels":["secret"]}`, `{"Labels":{"secret":1}}`, `{"Other":secret}`,
		strings.Repeat(`{"Samples":[`, maxDepth) + strings.Repeat(`]}`, maxDepth),
		`{"Samples":[` + strings.Repeat(`null,`, maxValues) + `{}]}`,
	} {
		err := decode([]byte(body), new(sample))
		require.ErrorIs(t, err, errSyntax, "%.40s", body)
		require.NotContains(t, err.Error(), "secret")
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"Limit":3,"Blob":"AAE=","At":1.5,"Labels":{"a":"b"},"Samples":[{"name":"x"}]}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		var in sample
		if decode(body, &in) != nil {
			return
		}
		again, err := Marshal(&in)
		require.NoError(t, err)
		require.NoError(t, decode(again, new(sample)))
	})
}
