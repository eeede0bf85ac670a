package ebs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/accesstest"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/store/memstore"
)

// env is the API over a store in memory, with two users.
type env struct {
	*Handler
	control    *control.Service
	t          testing.TB
	alice, bob iam.Key
	world      iamtest.World
}

func newEnv(t testing.TB) *env {
	mem := memstore.New(machine.New())
	users := iam.New(mem, [32]byte{1})
	key := func(name string) iam.Key {
		_, err := users.CreateAccount(context.Background(), name)
		require.NoError(t, err)
		k, err := users.CreateKey(context.Background(), name)
		require.NoError(t, err)
		return k
	}
	log := slog.New(slog.DiscardHandler)
	volumes := control.New(control.Config{Store: mem, Keys: controltest.Keys(mem), Host: controltest.NewHost(t, mem), Logger: log})
	h, err := New(Config{
		Volumes: volumeops.New(volumes, "us-east-1", nil),
		IAM:     users, Region: "us-east-1", Logger: log,
	})
	require.NoError(t, err)
	return &env{h, volumes, t, key("alice"), key("bob"), iamtest.World{T: t, Names: mem, IAM: users}}
}

func (e *env) do(key iam.Key, method, target, body string, headers ...string) *httptest.ResponseRecorder {
	return accesstest.Call(e, key, Service, method, target, body, headers...)
}

// ok does a request of alice's that must be answered with a status, and decodes the
// answer.
func (e *env) ok(status int, method, target, body string, headers ...string) (doc map[string]any) {
	e.t.Helper()
	w := e.do(e.alice, method, target, body, headers...)
	require.Equal(e.t, status, w.Code, w.Body)
	if w.Header().Get("Content-Type") == "application/json" {
		require.NoError(e.t, json.Unmarshal(w.Body.Bytes(), &doc))
	}
	return doc
}

func (e *env) start(body string) string {
	return e.ok(201, "POST", "/snapshots", body)["SnapshotId"].(string)
}

func sumOf(b []byte) string {
	s := sha256.Sum256(b)
	return base64.StdEncoding.EncodeToString(s[:])
}

// full returns a block of one byte.
func full(fill byte) string { return strings.Repeat(string(rune(fill)), machine.BlockSize) }

func putHeaders(body string) []string {
	return []string{"x-amz-Data-Length", "524288", "x-amz-Checksum", sumOf([]byte(body)), "x-amz-Checksum-Algorithm", "SHA256"}
}

func (e *env) put(id string, index int, fill byte) {
	b := full(fill)
	w := e.do(e.alice, "PUT", fmt.Sprintf("/snapshots/%s/blocks/%d", id, index), b, putHeaders(b)...)
	require.Equal(e.t, 201, w.Code, w.Body)
	require.Equal(e.t, sumOf([]byte(b)), w.Header()["x-amz-Checksum"][0])
}

// TestBlocks writes two snapshots, compares them and reads what the list names.
func TestBlocks(t *testing.T) {
	e := newEnv(t)
	first := e.start(`{"VolumeSize":1,"Description":"d","Tags":[{"Key":"k","Value":"v"}],"ClientToken":"t","Timeout":60}`)
	require.Equal(t, first, e.start(`{"VolumeSize":1,"Description":"d","Tags":[{"Key":"k","Value":"v"}],"ClientToken":"t","Timeout":60}`))
	e.put(first, 0, 'a')
	e.put(first, 1000, 'b')
	all := sha256.New()
	for _, fill := range []byte("ab") {
		s := sha256.Sum256([]byte(full(fill)))
		all.Write(s[:])
	}
	done := e.ok(202, "POST", "/snapshots/completion/"+first, "", "x-amz-ChangedBlocksCount", "2",
		"x-amz-Checksum", base64.StdEncoding.EncodeToString(all.Sum(nil)), "x-amz-Checksum-Algorithm", "SHA256", "x-amz-Checksum-Aggregation-Method", "LINEAR")
	require.Equal(t, "completed", done["Status"])

	second := e.start(`{"VolumeSize":2,"ParentSnapshotId":"` + first + `"}`)
	e.put(second, 1000, 'c')
	e.put(second, 2048, 'd')
	e.ok(202, "POST", "/snapshots/completion/"+second, "", "x-amz-ChangedBlocksCount", "2")

	list := e.ok(200, "GET", "/snapshots/"+second+"/blocks?maxResults=100&startingBlockIndex=1", "")
	require.EqualValues(t, 2, list["VolumeSize"])
	require.NotContains(t, list, "NextToken")
	found := ""
	for _, b := range list["Blocks"].([]any) {
		block := b.(map[string]any)
		w := e.do(e.alice, "GET", fmt.Sprintf("/snapshots/%s/blocks/%v?blockToken=%s", second, block["BlockIndex"], escape(block["BlockToken"])), "")
		require.Equal(t, 200, w.Code, w.Body)
		require.Equal(t, sumOf(w.Body.Bytes()), w.Header()["x-amz-Checksum"][0])
		found += fmt.Sprint(block["BlockIndex"], string(w.Body.Bytes()[:1]), " ")
	}
	require.Equal(t, "1000c 2048d ", found)

	changed := e.ok(200, "GET", "/snapshots/"+second+"/changedblocks?firstSnapshotId="+first, "")["ChangedBlocks"].([]any)
	require.Len(t, changed, 2)
	require.Contains(t, changed[0], "FirstBlockToken")
	require.NotContains(t, changed[1], "FirstBlockToken")
	require.Contains(t, changed[1], "SecondBlockToken")
}

func mustParse(t *testing.T, s string) catalog.SnapshotID {
	id, err := catalog.ParseSnapshotID(s)
	require.NoError(t, err)
	return id
}

func param(name, value string) uri.Param { return uri.Param{Name: name, Value: value} }

func escape(token any) string {
	return strings.NewReplacer("+", "%2B", "/", "%2F", "=", "%3D").Replace(token.(string))
}

func TestRefusals(t *testing.T) {
	e := newEnv(t)
	id := e.start(`{"VolumeSize":1}`)
	e.put(id, 3, 'a')
	other := e.start(`{"VolumeSize":1}`)
	e.ok(202, "POST", "/snapshots/completion/"+other, "", "x-amz-ChangedBlocksCount", "0")
	good := putHeaders(full('a'))
	blocks := "/snapshots/" + id + "/blocks"
	expired := (&token{blockToken, mustParse(t, other), 3, time.Now().Add(-time.Second)}).String()
	wrong := (&token{blockToken, mustParse(t, id), 3, time.Now().Add(time.Hour)}).String()
	for _, c := range []struct {
		key                  iam.Key
		method, target, body string
		headers              []string
		status               int
		want                 string
	}{
		{e.alice, "POST", "/snapshots", `{"VolumeSize":0}`, nil, 400, "INVALID_VOLUME_SIZE"},
		{e.alice, "POST", "/snapshots", `{"VolumeSize":1,"Colour":1}`, nil, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "POST", "/snapshots", `{"VolumeSize":1,"Timeout":9}`, nil, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "POST", "/snapshots", `{"VolumeSize":1,"Encrypted":true,"KmsKeyArn":"alias/none"}`, nil, 400, "INVALID_CUSTOMER_KEY"},
		{e.alice, "POST", "/snapshots", `{"VolumeSize":1,"KmsKeyArn":"alias/aws/ebs"}`, nil, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "POST", "/snapshots", `{"VolumeSize":1,"ParentSnapshotId":"` + other + `","Encrypted":false}`, nil, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "POST", "/snapshots", `{"VolumeSize":1,"ParentSnapshotId":"` + id + `"}`, nil, 400, "INVALID_SNAPSHOT_ID"},
		{e.bob, "POST", "/snapshots", `{"VolumeSize":1,"ParentSnapshotId":"` + other + `"}`, nil, 404, "SNAPSHOT_NOT_FOUND"},
		{e.alice, "PUT", blocks + "/1", full('b'), good, 400, "INVALID_BLOCK"},
		{e.alice, "PUT", blocks + "/1", "short", putHeaders("short"), 400, "INVALID_BLOCK"},
		{e.alice, "PUT", blocks + "/1", full('a') + "x", good, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "PUT", blocks + "/1", full('a'), nil, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "PUT", blocks + "/2048", full('a'), good, 400, "INVALID_BLOCK"},
		{e.alice, "PUT", blocks + "/-1", full('a'), good, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "PUT", "/snapshots/snap-1/blocks/1", full('a'), good, 400, "INVALID_SNAPSHOT_ID"},
		{e.bob, "PUT", blocks + "/1", full('a'), good, 404, "SNAPSHOT_NOT_FOUND"},
		{e.alice, "PUT", "/snapshots/" + other + "/blocks/1", full('a'), good, 400, "INVALID_SNAPSHOT_ID"},
		{e.alice, "POST", "/snapshots/completion/" + id, "", []string{"x-amz-ChangedBlocksCount", "2"}, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "POST", "/snapshots/completion/" + id, "", nil, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "GET", blocks, "", nil, 400, "INVALID_SNAPSHOT_ID"}, // not complete
		{e.alice, "GET", "/snapshots/" + other + "/blocks?maxResults=1", "", nil, 400, "INVALID_PARAMETER_VALUE"},
		{e.alice, "GET", "/snapshots/" + other + "/blocks?pageToken=AAAA", "", nil, 400, "INVALID_PAGE_TOKEN"},
		{e.alice, "GET", "/snapshots/" + other + "/blocks/3", "", nil, 400, "INVALID_BLOCK_TOKEN"},
		{e.alice, "GET", "/snapshots/" + other + "/blocks/3?blockToken=" + escape(expired), "", nil, 400, "INVALID_BLOCK_TOKEN"},
		{e.alice, "GET", "/snapshots/" + other + "/blocks/3?blockToken=" + escape(wrong), "", nil, 400, "INVALID_BLOCK_TOKEN"},
		{e.alice, "GET", "/snapshots/" + other + "/changedblocks?firstSnapshotId=" + e.start(`{"VolumeSize":1}`), "", nil, 400, "UNRELATED_SNAPSHOTS"},
		{e.bob, "GET", "/snapshots/" + other + "/blocks", "", nil, 404, "SNAPSHOT_NOT_FOUND"},
		{e.alice, "DELETE", blocks, "", nil, 404, "UnknownOperationException"},
		{iam.Key{ID: "AKIANONE", Secret: "x"}, "GET", blocks, "", nil, 403, "UnrecognizedClientException"},
		{iam.Key{ID: e.alice.ID, Secret: "x"}, "GET", blocks, "", nil, 403, "InvalidSignatureException"},
	} {
		w := e.do(c.key, c.method, c.target, c.body, c.headers...)
		require.Equal(t, c.status, w.Code, "%s %s %s", c.method, c.target, w.Body)
		require.Contains(t, w.Body.String()+w.Header()["x-amzn-errortype"][0], c.want, "%s %s", c.method, c.target)
	}
	e.ok(202, "POST", "/snapshots/completion/"+id, "", "x-amz-ChangedBlocksCount", "1")
}

// FuzzAnswer gives the API requests of its own user that nobody checked.
func FuzzAnswer(f *testing.F) {
	e := newEnv(f)
	id := e.start(`{"VolumeSize":1}`)
	f.Add("POST", "/snapshots", `{"VolumeSize":1,"Tags":[{}]}`, "")
	f.Add("GET", "/snapshots/"+id+"/blocks/1?blockToken=AQ==", "", "")
	f.Add("PUT", "/snapshots/"+id+"/blocks/1", "x", sumOf([]byte("x")))
	f.Add("POST", "/snapshots/completion/"+id, "", "1")
	f.Fuzz(func(t *testing.T, method, target, body, header string) {
		r := httptest.NewRequest("GET", "/", bytes.NewReader(nil))
		r.Method = method
		for _, name := range []string{"x-amz-Checksum", "x-amz-ChangedBlocksCount", "x-amz-Data-Length"} {
			r.Header.Set(name, header)
		}
		path, query, _ := strings.Cut(target, "?")
		q := &access.Request{Request: r, Who: &iam.Identity{CanonicalID: "alice"}, Path: path, Body: []byte(body)}
		q.Query = append(q.Query, param("blockToken", query), param("pageToken", query), param("maxResults", query))
		a := e.answer(q, nil)
		require.NotZero(t, a.Status)
		require.NotEqual(t, 500, a.Status, "%s", a.Body)
		if a.Done != nil {
			a.Done()
		}
	})
}
