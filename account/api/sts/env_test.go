package sts_test

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/api/sts"
	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// env is STS and IAM's operations on providers, over a store in memory with the account "acme".
type env struct {
	iamtest.World
	store          store.Store
	sts, providers *query.Handler
	root           iamtest.Caller
	account        string
	presign        bool
	last           audit.Record // of the last call, as its first recipient has it
}

func (e *env) Watches(string) bool { return false }

func (e *env) Record(_ context.Context, c *audit.Call) { e.last = c.Records("r", time.Now())[0] }

var (
	nobody iamtest.Caller
	all    = iamtest.Inline(iamtest.All)
	quiet  = slog.New(slog.DiscardHandler)
)

func newEnv(t *testing.T) *env {
	st := memstore.New(table.Machine{})
	e := &env{World: iamtest.World{T: t, Names: st, IAM: iam.New(st, [32]byte{1})}, store: st}
	e.root = e.Root("acme")
	e.account = e.Identity(e.root).AccountID()
	e.restart()
	var err error
	e.providers, err = query.New(access.Config{Service: "iam", IAM: e.IAM, Region: "us-east-1", Logger: quiet}, &query.API{Operations: federation.New(st).Operations()})
	require.NoError(t, err)
	return e
}

// restart makes STS that of another node, which has only the store in common with the first.
func (e *env) restart() {
	guard, err := egress.New([]string{"127.0.0.1"})
	require.NoError(e.T, err)
	e.sts, err = sts.New(sts.Config{Store: e.store, IAM: e.IAM, Guard: guard, Region: "us-east-1", Logger: quiet})
	require.NoError(e.T, err)
}

// recorded requires that the last call is in the account's audit under a caller, without secrets.
func (e *env) recorded(caller string, secrets ...string) {
	e.T.Helper()
	require.Equal(e.T, e.account+" "+caller, e.last.Recipient+" "+e.last.Caller.Type+" "+e.last.Caller.UserName)
	text, err := json.Marshal(e.last)
	require.NoError(e.T, err)
	for _, secret := range secrets {
		require.NotContains(e.T, string(text), secret[:min(len(secret), 40)])
	}
}

// rsaKey is of the kind that most providers sign with.
var rsaKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

// answer is a document of XML.
type answer string

// text returns that of the first element of a name.
func (a answer) text(name string) (s string) {
	if i := strings.Index(string(a), "<"+name+">"); i >= 0 {
		_ = xml.Unmarshal([]byte(a[i:]), &s)
	}
	return s
}

func (a answer) caller() iamtest.Caller {
	return iamtest.Caller{AccessKey: a.text("AccessKeyId"), Secret: a.text("SecretAccessKey"), Token: a.text("SessionToken"), ARN: a.text("Arn")}
}

// call sends an action with parameters, which are names and values by turns.
func (e *env) call(c iamtest.Caller, action string, params ...string) answer {
	h, service := e.sts, "sts"
	if strings.Contains(action, "Provider") {
		h, service = e.providers, "iam"
	}
	form := url.Values{"Action": {action}}
	for i := 0; i < len(params); i += 2 {
		form.Set(params[i], params[i+1])
	}
	credentials := aws.Credentials{AccessKeyID: c.AccessKey, SecretAccessKey: c.Secret, SessionToken: c.Token}
	r := httptest.NewRequest(http.MethodPost, "http://cairn.test/", strings.NewReader(form.Encode()))
	switch {
	case c == nobody:
	case e.presign:
		r = httptest.NewRequest(http.MethodGet, "http://cairn.test/?X-Amz-Expires=60&"+form.Encode(), nil)
		signed, _, err := v4.NewSigner().PresignHTTP(r.Context(), credentials, r, fmt.Sprintf("%x", sha256.Sum256(nil)), service, "us-east-1", time.Now())
		require.NoError(e.T, err)
		r = httptest.NewRequest(http.MethodGet, signed, nil)
	default:
		require.NoError(e.T, v4.NewSigner().SignHTTP(r.Context(), credentials, r, fmt.Sprintf("%x", sha256.Sum256([]byte(form.Encode()))), service, "us-east-1", time.Now()))
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r.WithContext(audit.With(r.Context(), e)))
	return answer(w.Body.String())
}

// is requires an error's code, or with "" success.
func (e *env) is(code string, a answer, about ...any) answer {
	e.T.Helper()
	require.Equal(e.T, code, a.text("Code"), "%v: %s", about, a)
	require.NotEmpty(e.T, a.text("RequestId"))
	return a
}

// lasts requires how long a session does, but for the fraction of a second that is cut off.
func (e *env) lasts(want time.Duration, a answer) {
	e.T.Helper()
	s := e.Identity(e.is("", a).caller()).Session
	require.WithinDuration(e.T, s.Issued.Add(want), s.Expires, time.Second)
}

func (e *env) may(a answer, action string) bool {
	return e.Identity(a.caller()).Decide(&iam.Request{Action: action, Resource: "*"}).Allowed()
}

// trust returns a trust policy; condition is what stands between its braces.
func trust(kind, principal, action, condition string) string {
	if condition != "" {
		condition = `,"Condition":{` + condition + `}`
	}
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{%q:%q},"Action":%q%s}}`, kind, principal, action, condition)
}
