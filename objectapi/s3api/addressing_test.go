package s3api

import (
	"encoding/xml"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAKeyIsNeverTakenForABucket(t *testing.T) {
	e := newEnv(t)
	e.bucket("media")
	at := func(host, want, method, target string) string {
		t.Helper()
		r := e.rawRequest(method, target, nil)
		r.Host = host
		e.sign(r, e.key, emptyHash, time.Now())
		return e.requireCode(want, r)
	}
	at("media.localhost:9000", "", put, "/empty.txt")
	require.Contains(t, at("Media.s3.localhost", "", get, "/?list-type=2"), "<Key>empty.txt</Key>")
	at("s3.localhost:9000", "", get, "/media/empty.txt")
	at("missing.localhost", "NoSuchBucket", put, "/media/other.txt")
	require.Contains(t, at("media.store.example", "InvalidRequest", put, "/empty.txt"), "add store.example to the setting domains")
	at("gateway.store.example", "", put, "/logs")
	require.Equal(t, 2, strings.Count(at("localhost", "", get, "/"), "<Bucket>"))
}

func TestPlusInACopySourceIsASpace(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	alice.can("PUT /bkt/a%20b", "space")
	alice.can("PUT /bkt/a%2Bb", "plus")
	for source, want := range map[string]string{"bkt%2Fa+b": "space", "bkt/a%2Bb": "plus"} {
		alice.can("PUT /bkt/copy", "", "X-Amz-Copy-Source", source)
		require.Equal(t, want, alice.can("GET /bkt/copy", ""))
	}
	alice.setPolicy(deny("*", "PutObject", "/*", `"StringEquals":{"s3:x-amz-copy-source":"bkt/a b"}`))
	alice.cannot("PUT /bkt/copy", "", "X-Amz-Copy-Source", "bkt/a+b")
}

func TestRepliesAreWellFormedForAnyKey(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	key := url.QueryEscape("a\x01\x1f\uffff<&\r\n")
	alice.can("PUT /bkt/"+key, "x")
	for _, request := range []string{"POST /bkt/" + key + "?uploads", "GET /bkt", "GET /bkt?versions", "GET /bkt?uploads", "GET /bkt/missing" + key} {
		_, body := alice.do(request, "")
		require.NoError(t, xml.Unmarshal([]byte(body), new(struct{})), request)
	}
	require.Contains(t, alice.can("GET /bkt?encoding-type=url", ""), "<Key>a%01%1F%EF%BF%BF%3C%26%0D%0A</Key>")
}
