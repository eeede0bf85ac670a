package access_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// env is a gate behind a real server that answers with the body it was sent.
type env struct {
	t      *testing.T
	gate   *access.Gate
	url    string
	key    iam.Key
	log    bytes.Buffer
	denied error // why the last request was not let in
	block  *access.Block
}

func newEnv(t *testing.T, unsigned bool, reg prometheus.Registerer) *env {
	e := &env{t: t}
	users := iam.New(memstore.New(), [32]byte{1})
	_, err := users.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	e.key, err = users.CreateKey(t.Context(), "alice")
	require.NoError(t, err)
	e.gate, err = access.New(access.Config{
		Service: "ebs", Unsigned: unsigned, IAM: users, Region: "us-east-1", Logger: slog.New(slog.NewTextHandler(&e.log, nil)), Registerer: reg,
	})
	require.NoError(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e.gate.Serve(w, r, e.block, func(q *access.Request, err error) *access.Reply {
			if e.denied = err; err != nil {
				return &access.Reply{Status: 403, Err: err}
			}
			return &access.Reply{Operation: "Echo", Status: 200, Header: map[string]string{"x-amz-Path": q.Path}, Body: q.Body}
		})
	}))
	t.Cleanup(server.Close)
	t.Cleanup(e.gate.Close)
	e.url = server.URL
	return e
}

// send sends a body that is signed as a hash says, and returns what comes back.
func (e *env) send(body, hash string) string {
	r, err := http.NewRequest("PUT", e.url+"/a%20b", strings.NewReader(body))
	require.NoError(e.t, err)
	credentials := aws.Credentials{AccessKeyID: e.key.ID, SecretAccessKey: e.key.Secret}
	require.NoError(e.t, v4.NewSigner().SignHTTP(context.Background(), credentials, r, hash, "ebs", "us-east-1", time.Now()))
	resp, err := http.DefaultClient.Do(r)
	require.NoError(e.t, err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	require.NoError(e.t, err)
	return string(b)
}

const helloHash = "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"

func TestSignedBodies(t *testing.T) {
	for _, unsigned := range []bool{false, true} {
		e := newEnv(t, unsigned, nil)
		require.Equal(t, "hello", e.send("hello", helloHash))
		require.Empty(t, e.send("hullo", helloHash), "another body")
		require.ErrorIs(t, e.denied, &sigv4.Error{Code: sigv4.SignatureDoesNotMatch})
		require.Equal(t, unsigned, e.send("hello", "UNSIGNED-PAYLOAD") == "hello")
		resp, err := http.Get(e.url)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.ErrorIs(t, e.denied, &sigv4.Error{Code: sigv4.AccessDenied})
	}
}

func TestBounds(t *testing.T) {
	e := newEnv(t, true, nil)
	e.send(strings.Repeat("x", 1<<20+1), "UNSIGNED-PAYLOAD")
	require.True(t, store.Is(e.denied, store.KindTooLarge), "%v", e.denied)
	e.block = &access.Block{Size: 5, Buffer: func() []byte { return make([]byte, 5) }}
	require.Equal(t, "hello", e.send("hello", helloHash))
	require.Equal(t, "hell", e.send("hell", "UNSIGNED-PAYLOAD"))
	e.send("hello!", "UNSIGNED-PAYLOAD")
	require.True(t, store.Is(e.denied, store.KindTooLarge), "%v", e.denied)
}

// unread is a body that a test must not see read.
type unread struct{ t *testing.T }

func (u unread) Read([]byte) (int, error) {
	u.t.Error("the body was read")
	return 0, io.EOF
}

// TestStrangersTakeNothing: whoever has no access key neither has his body read nor gets
// memory for it.
func TestStrangersTakeNothing(t *testing.T) {
	e := newEnv(t, true, nil)
	const credential = "AWS4-HMAC-SHA256 Credential=AKIANOBODY/%s/us-east-1/ebs/aws4_request, SignedHeaders=host, Signature=%064d"
	now := time.Now().UTC()
	for code, authorization := range map[sigv4.Code]string{
		sigv4.AccessDenied:       "",
		sigv4.InvalidAccessKeyID: fmt.Sprintf(credential, now.Format("20060102"), 0),
	} {
		r := httptest.NewRequest("PUT", "/", unread{t})
		r.Header.Set("Authorization", authorization)
		r.Header.Set("X-Amz-Date", now.Format("20060102T150405Z"))
		w := httptest.NewRecorder()
		e.gate.Serve(w, r, &access.Block{Size: 5, Buffer: func() []byte {
			t.Error("a buffer was taken")
			return nil
		}}, func(_ *access.Request, err error) *access.Reply {
			require.ErrorIs(t, err, &sigv4.Error{Code: code})
			return &access.Reply{Status: 403, Err: err}
		})
		require.Equal(t, 403, w.Code)
	}
}

func TestAccounting(t *testing.T) {
	reg := prometheus.NewRegistry()
	e := newEnv(t, false, reg)
	e.send("hello", helloHash)
	e.send("hullo", helloHash)
	families, err := reg.Gather()
	require.NoError(t, err)
	require.Len(t, families, 1)
	require.Equal(t, "cairn_ebs_requests_total", families[0].GetName())
	var counted []string
	for _, m := range families[0].GetMetric() {
		counted = append(counted, m.GetLabel()[0].GetValue()+" "+m.GetLabel()[1].GetValue())
		require.EqualValues(t, 1, m.GetCounter().GetValue())
	}
	require.Equal(t, []string{"Echo 200", "Unknown 403"}, counted)
	lines := strings.Split(strings.TrimSpace(e.log.String()), "\n")
	require.Len(t, lines, 2)
	require.Regexp(t, "msg=ebs request=[0-9a-f-]{36} .*user=alice access_key="+e.key.ID+" op=Echo status=200 in=5 out=5", lines[0])
	require.Contains(t, lines[1], "SignatureDoesNotMatch")
	require.NotContains(t, e.log.String(), e.key.Secret)
}
