package kmsapi

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/jsonrpc"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store/memstore"
)

// env is the API with two accounts, whose roots are alice and bob.
type env struct {
	iamtest.World
	mem        *memstore.Store
	keys       *kms.Service
	handler    *jsonrpc.Handler
	alice, bob iamtest.Caller
	presign    bool
}

func newEnv(t *testing.T) *env {
	mem := memstore.New()
	e := &env{World: iamtest.World{T: t, Names: mem, IAM: iam.New(mem, [32]byte{1})}, mem: mem, keys: kms.New(mem, [32]byte{1})}
	var err error
	e.handler, err = New(access.Config{IAM: e.IAM, Region: "us-east-1", Logger: slog.New(slog.DiscardHandler)}, e.keys)
	require.NoError(t, err)
	t.Cleanup(e.handler.Close)
	e.alice, e.bob = e.Root("alice"), e.Root("bob")
	return e
}

// doc is an object of JSON.
type doc map[string]any

// at returns what is at a path of names and indexes, as text; "" if nothing is.
func (d doc) at(path ...any) string {
	var v any = map[string]any(d)
	for _, step := range path {
		object, _ := v.(map[string]any)
		list, _ := v.([]any)
		if i, ok := step.(int); ok && i < len(list) {
			v = list[i]
		} else if v = object[fmt.Sprint(step)]; v == nil {
			return ""
		}
	}
	return fmt.Sprint(v)
}

func (e *env) call(c iamtest.Caller, op string, in doc) (out doc) {
	body, err := json.Marshal(in)
	require.NoError(e.T, err)
	r := httptest.NewRequestWithContext(e.T.Context(), "POST", "http://cairn.test/", strings.NewReader(string(body)))
	r.Header.Set("X-Amz-Target", "TrentService."+op)
	sum := sha256.Sum256(body)
	credentials := aws.Credentials{AccessKeyID: c.AccessKey, SecretAccessKey: c.Secret, SessionToken: c.Token}
	if e.presign {
		r.URL.RawQuery = "X-Amz-Expires=60"
		url, _, err := v4.NewSigner().PresignHTTP(r.Context(), credentials, r, hex.EncodeToString(sum[:]), Service, "us-east-1", time.Now(),
			func(o *v4.SignerOptions) { o.DisableHeaderHoisting = true })
		require.NoError(e.T, err)
		r.RequestURI = strings.TrimPrefix(url, "http://cairn.test")
	} else {
		require.NoError(e.T, v4.NewSigner().SignHTTP(r.Context(), credentials, r, hex.EncodeToString(sum[:]), Service, "us-east-1", time.Now()))
		r.RequestURI = "/"
	}
	w := httptest.NewRecorder()
	e.handler.ServeHTTP(w, r)
	d := json.NewDecoder(w.Body)
	d.UseNumber()
	require.NoError(e.T, d.Decode(&out))
	return out
}

func (e *env) ok(c iamtest.Caller, op string, in doc) doc {
	e.T.Helper()
	out := e.call(c, op, in)
	require.Empty(e.T, out.at("__type"), "%s: %v", op, out)
	return out
}

// fails returns the message of an exception.
func (e *env) fails(exception string, c iamtest.Caller, op string, in doc) string {
	e.T.Helper()
	out := e.call(c, op, in)
	require.Equal(e.T, exception+"Exception", out.at("__type"), "%s: %v", op, out)
	return out.at("message")
}

// key makes a key of alice and returns its ARN. Its policy has the statements, and one for alice's
// account.
func (e *env) key(statements ...doc) string {
	in := doc{}
	if statements != nil {
		in["Policy"] = policyOf(append(statements, statement("Allow", e.alice.ARN, "kms:*", nil))...)
	}
	return e.ok(e.alice, "CreateKey", in).at("KeyMetadata", "Arn")
}

func statement(effect, principal, action string, condition doc) doc {
	s := doc{"Effect": effect, "Principal": doc{"AWS": principal}, "Action": action, "Resource": "*"}
	if condition != nil {
		s["Condition"] = condition
	}
	return s
}

func policyOf(statements ...doc) string {
	b, _ := json.Marshal(doc{"Version": "2012-10-17", "Statement": statements})
	return string(b)
}

func idOf(arn string) string { return arn[strings.IndexByte(arn, '/')+1:] }

// hello is a plaintext, in base 64.
const hello = "aGVsbG8="

func (e *env) encrypt(key string, c doc) string {
	e.T.Helper()
	return e.ok(e.alice, "Encrypt", doc{"KeyId": key, "Plaintext": hello, "EncryptionContext": c}).at("CiphertextBlob")
}
