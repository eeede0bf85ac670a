package s3api

import (
	"bytes"
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

const (
	sseHeader   = "x-amz-server-side-encryption"
	keyIDHeader = sseHeader + "-aws-kms-key-id"
)

// customerKey returns the headers of a client's key of 32 times b.
func customerKey(prefix string, b byte) []string {
	key := bytes.Repeat([]byte{b}, 32)
	sum := md5.Sum(key)
	return []string{prefix + "-customer-algorithm", "AES256", prefix + "-customer-key", b64(key), prefix + "-customer-key-MD5", b64(sum[:])}
}

// sseMode is the headers of a way to encrypt.
type sseMode struct {
	name                string
	write, read, source []string
	told                []string // a header of answers, and its value
}

var sseModes = []sseMode{
	{name: "s3", told: []string{sseHeader, "AES256"}},
	{name: "kms", write: []string{sseHeader, "aws:kms"}, told: []string{sseHeader, "aws:kms"}},
	{
		name: "customer", write: customerKey(sseHeader, 1), read: customerKey(sseHeader, 1),
		source: customerKey("x-amz-copy-source-server-side-encryption", 1), told: customerKey(sseHeader, 1)[4:],
	},
}

func (e *env) kms() *kms.Service { return kms.New(e.mem, [32]byte{7}) }

// kmsKey makes a key and returns its ARN and id.
func (e *env) kmsKey(alias string) (arn, id string) {
	k, err := e.kms().Create(e.t.Context(), kms.Spec{Owner: e.actor(e.key).id, Alias: alias})
	require.NoError(e.t, err)
	return k.ARN("us-east-1"), k.ID
}

// succeeds sends a request that must succeed.
func (e *env) succeeds(method, target string, body []byte, headers ...string) (http.Header, string) {
	e.t.Helper()
	resp, text := e.raw(method, target, bytes.NewReader(body), headers...)
	require.Less(e.t, resp.StatusCode, 300, "%s %s: %.300s", method, target, text)
	return resp.Header, text
}

// failsWith sends a request that must fail so: "400 InvalidRequest".
func (e *env) failsWith(want, method, target, body string, headers ...string) {
	e.t.Helper()
	resp, text := e.raw(method, target, strings.NewReader(body), headers...)
	require.Equal(e.t, want, strings.TrimSpace(fmt.Sprint(resp.StatusCode, " ", element(text, "Code"))), "%s %s %v: %.300s", method, target, headers, text)
}

// located returns the record of an object and where all its bytes are.
func (e *env) located(bucket, key string) *machine.Object {
	o, err := e.gateway.objects.Get(e.t.Context(), e.ns(bucket), key, machine.Whole)
	require.NoError(e.t, err)
	return o
}

// storedBytes returns an object as it is stored.
func (e *env) storedBytes(bucket, key string) (all []byte) {
	for _, p := range e.located(bucket, key).Pieces {
		b, err := e.gateway.getStored(e.t.Context(), &p, 0, p.Stored())
		require.NoError(e.t, err)
		all = gather(all, b.Parts())
	}
	return all
}

func md5Tag(b []byte) string {
	sum := md5.Sum(b)
	return quoted(hex.EncodeToString(sum[:]))
}

// EN-1, EN-3, EN-4 and the ETags of A.6.2.
// It proves S3-08.
func TestEveryModeSealsEverySize(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	for _, m := range sseModes {
		for _, size := range []int{0, 40, machine.MaxInline, machine.MaxInline + 1, frame.Chunk, 5*frame.Chunk + 1} {
			body := pattern(size)
			put, _ := e.succeeds(put, "/b-1/k", body, m.write...)
			got, text := e.succeeds(get, "/b-1/k", nil, m.read...)
			head, _ := e.succeeds(head, "/b-1/k", nil, m.read...)
			require.True(t, text == string(body), "%s %d", m.name, size)
			for _, h := range []http.Header{put, got, head} {
				require.Equal(t, m.told[1], h.Get(m.told[0]))
				require.Equal(t, put.Get("ETag"), h.Get("ETag"))
				require.Empty(t, h.Get(sseHeader+"-customer-key"))
			}
			require.Equal(t, m.name == "s3", put.Get("ETag") == md5Tag(body), "only SSE-S3 shows the MD5")
			if size > 0 {
				require.False(t, bytes.Contains(e.storedBytes("b-1", "k"), body[size-16:]), "%s %d is stored plain", m.name, size)
				_, text = e.succeeds(get, "/b-1/k", nil, append([]string{"Range", "bytes=7-"}, m.read...)...)
				require.True(t, text == string(body[7:]))
			}
		}
	}
}

// The size of the aws CLI's parts is one blob, and its end is marked whether or not it was known.
func TestEightMiBAreOneBlob(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	for _, size := range []int{frame.Max, frame.Max + 1} {
		for _, body := range []io.Reader{bytes.NewReader(pattern(size)), io.MultiReader(bytes.NewReader(pattern(size)))} {
			q := e.gateway.newRequest(httptest.NewRecorder(), httptest.NewRequest(put, "/", nil))
			q.b, q.sealing.Key = &bucket.Bucket{}, frame.NewKey([32]byte{})
			known := int64(unknownSize)
			if _, ok := body.(*bytes.Reader); ok {
				known = int64(size)
			}
			s, err := q.storeBody(body, known, 0, nil)
			require.NoError(t, err)
			if size == frame.Max && len(s.Placed) > 1 {
				require.Less(t, int(s.Frames[0].Size), frame.Max-frame.Chunk, "only a slow reader gets smaller blobs")
			}
			last := len(s.Placed) - 1
			p := machine.Piece{Ref: s.Placed[last].Ref, Frame: s.Frames[last]}
			p.Place = frame.Place{Part: 1, Offset: int64(size) - int64(p.Frame.Size), Last: true}
			run, err := e.gateway.getRun(t.Context(), q.sealing.Key, &p)
			require.NoError(t, err)
			require.True(t, bytes.HasSuffix(pattern(size), run))
			e.gateway.store.FreeBuffer(run)
		}
	}
}

func TestPlainObjectsStayReadableAndAreSealedByACopy(t *testing.T) {
	e := newEnv(t, func(c *Config) { c.Plain = true })
	e.bucket("b-1")
	e.failsWith("404 ServerSideEncryptionConfigurationNotFoundError", get, "/b-1?encryption", "")
	for _, size := range []int{100, 100_000} {
		key := fmt.Sprint(size)
		e.put("b-1", key, pattern(size))
		require.Equal(t, pattern(size), e.storedBytes("b-1", key))
	}
	e.succeeds(put, "/b-1?encryption", encryptionRule("AES256", "", ""))
	for _, size := range []int{100, 100_000} {
		key := fmt.Sprint(size)
		h, text := e.succeeds(get, "/b-1/"+key, nil, "Range", "bytes=10-")
		require.Empty(t, h.Get(sseHeader))
		require.True(t, text == string(pattern(size)[10:]))
		e.succeeds(put, "/b-1/"+key, nil, "x-amz-copy-source", "b-1/"+key)
		require.NotEmpty(t, e.located("b-1", key).Encryption)
		require.Equal(t, pattern(size), e.get("b-1", key))
	}
}

// EN-4, EN-5, EN-6.
func TestBadHeadersOfEncryptionChangeNothing(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	key := customerKey(sseHeader, 1)
	kmsAnd := func(more ...string) []string { return append([]string{sseHeader, "aws:kms"}, more...) }
	for want, cases := range map[string][][]string{
		"400 InvalidArgument": {
			{sseHeader, "aes:kms"}, {keyIDHeader, "k"}, {sseHeader, "AES256", keyIDHeader, "k"}, {sseHeader + "-context", "e30="},
			append([]string{sseHeader, "AES256"}, key...), kmsAnd(key...), key[:2], key[:4], key[2:],
			slices.Concat(key[:4], customerKey(sseHeader, 2)[4:]), slices.Concat(key[:3], []string{"c2hvcnQ="}, key[4:]),
			kmsAnd(sseHeader+"-context", b64([]byte(`{"a":1}`))), kmsAnd(sseHeader+"-bucket-key-enabled", "perhaps"),
		},
		"400 InvalidEncryptionAlgorithmError": {slices.Concat(key[:1], []string{"DES"}, key[2:])},
		"400 KMS.NotFoundException":           {kmsAnd(keyIDHeader, "alias/none")},
		"501 NotImplemented":                  {{sseHeader, "aws:kms:dsse"}},
	} {
		for _, headers := range cases {
			e.failsWith(want, put, "/b-1/k", "x", headers...)
			e.failsWith(want, post, "/b-1/k?uploads", "", headers...)
		}
	}
	e.failsWith("404 NoSuchKey", get, "/b-1/k", "")

	e.put("b-1", "k", []byte("x"))
	e.failsWith("400 InvalidRequest", get, "/b-1/k", "", sseHeader, "AES256")
	e.failsWith("400", head, "/b-1/k", "", sseHeader, "AES256")
	e.failsWith("400 InvalidRequest", get, "/b-1/k", "", key...)
}

// EN-4.
func TestAClientsKeyIsNeededForEveryRead(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	e.succeeds(put, "/b-1/k", []byte("x"), customerKey(sseHeader, 1)...)
	attributes := []string{"x-amz-object-attributes", "ETag"}
	for want, key := range map[string][]string{"400 InvalidRequest": nil, "403 AccessDenied": customerKey(sseHeader, 2)} {
		e.failsWith(want, get, "/b-1/k", "", key...)
		e.failsWith(want[:3], head, "/b-1/k", "", key...)
		e.failsWith(want, get, "/b-1/k?attributes", "", append(key, attributes...)...)
	}
	e.failsWith("400 InvalidRequest", put, "/b-1/c", "", "x-amz-copy-source", "b-1/k")
	e.failsWith("403 AccessDenied", put, "/b-1/c", "", append(customerKey("x-amz-copy-source-server-side-encryption", 2), "x-amz-copy-source", "b-1/k")...)
}

// EN-4.
func TestAClientsKeyIsRefusedInTheClear(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	for _, c := range []struct {
		url, peer, via string
		want           int
	}{{"http://h", "192.0.2.1:5", "", 400}, {"https://h", "192.0.2.1:5", "", 200}, {"http://h", "[::1]:5", "", 200}, {"http://h", "[::1]:5", "1.1 proxy", 400}} {
		req := httptest.NewRequest(put, c.url+"/b-1/k", strings.NewReader("x"))
		req.RequestURI, req.RemoteAddr = "/b-1/k", c.peer
		if c.via != "" {
			req.Header.Set("Via", c.via)
		}
		for pair := range slices.Chunk(customerKey(sseHeader, 1), 2) {
			req.Header.Set(pair[0], pair[1])
		}
		req.Header.Set("Content-Length", "1")
		e.sign(req, e.key, "UNSIGNED-PAYLOAD", time.Now())
		w := httptest.NewRecorder()
		e.gateway.ServeHTTP(w, req)
		require.Equal(t, c.want, w.Code, "%v: %s", c, w.Body)
	}
}

// EN-3.
func TestAKMSKeyGuardsItsObjects(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	arn, id := e.kmsKey("mine")
	context := b64([]byte(`{"team":"a"}`))
	for _, name := range []string{id, arn, "alias/mine", kms.ARN("us-east-1", e.actor(e.key).id, "alias/mine")} {
		h, _ := e.succeeds(put, "/b-1/k", []byte("x"), sseHeader, "aws:kms", keyIDHeader, name, sseHeader+"-context", context)
		require.Equal(t, arn, h.Get(keyIDHeader))
		require.Equal(t, context, h.Get(sseHeader+"-context"))
	}
	h, _ := e.succeeds(put, "/b-1/default", []byte("x"), sseHeader, "aws:kms")
	own, err := e.kms().Resolve(t.Context(), e.actor(e.key).id, "alias/aws/s3")
	require.NoError(t, err)
	require.Equal(t, kms.ARN("us-east-1", e.actor(e.key).id, "key/"+own), h.Get(keyIDHeader))

	_, err = e.kms().Disable(t.Context(), id)
	require.NoError(t, err)
	e.failsWith("400 KMS.DisabledException", get, "/b-1/k", "")
	e.failsWith("400 KMS.DisabledException", put, "/b-1/c", "", "x-amz-copy-source", "b-1/k")
	e.failsWith("400 KMS.DisabledException", put, "/b-1/k", "y", sseHeader, "aws:kms", keyIDHeader, id)
	e.succeeds(head, "/b-1/k", nil)

	_, err = e.kms().Enable(t.Context(), id)
	require.NoError(t, err)
	_, err = e.kms().Rotate(t.Context(), id)
	require.NoError(t, err)
	require.Equal(t, "x", string(e.get("b-1", "k")))
}

// KM-8, KM-10: who may read a bucket needs its objects' key too, at each request.
func TestAKeysPolicyRulesItsObjects(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	alice.can("PUT /bkt?policy", `{"Statement":{"Effect":"Allow","Principal":{"CanonicalUser":"`+bob.id+`"},"Action":"s3:*","Resource":"arn:aws:s3:::bkt/*"}}`)
	arn, id := e.kmsKey("mine")
	under := []string{sseHeader, "aws:kms", keyIDHeader, arn}
	alice.can("PUT /bkt/k", "x", under...)
	alice.can("PUT /bkt/other", "x", under...)
	alice.can("PUT /bkt/wide", "x", append(under, sseHeader+"-bucket-key-enabled", "true")...)
	alice.can("PUT /bkt/default", "x", under[:2]...)
	allow := func(action, context string) {
		_, err := e.kms().PutPolicy(t.Context(), id, &iam.ResourcePolicy{Text: `{"Statement":{"Effect":"Allow","Principal":"*","Resource":"*","Action":"` + action +
			`","Condition":{"StringEquals":{"kms:ViaService":"s3.us-east-1.amazonaws.com","kms:EncryptionContext:aws:s3:arn":"arn:aws:s3:::` + context + `"}}}}`})
		require.NoError(t, err)
	}
	alice.can("GET /bkt/k", "")
	bob.cannot("GET /bkt/k", "")
	bob.cannot("GET /bkt/default", "")
	bob.cannot("PUT /bkt/copy", "", "x-amz-copy-source", "bkt/k")

	allow("kms:Decrypt", "bkt/k")
	require.Equal(t, "x", bob.can("GET /bkt/k", ""))
	bob.cannot("GET /bkt/other", "")
	bob.cannot("PUT /bkt/k", "y", under...)
	allow("kms:GenerateDataKey", "bkt/k")
	bob.can("PUT /bkt/k", "y", under...)
	bob.cannot("GET /bkt/k", "")
	allow("kms:Decrypt", "bkt")
	bob.can("GET /bkt/wide", "")
}

func encryptionRule(algorithm, key, more string) []byte {
	return fmt.Appendf(nil, `<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>%s</SSEAlgorithm>
<KMSMasterKeyID>%s</KMSMasterKeyID></ApplyServerSideEncryptionByDefault>%s</Rule></ServerSideEncryptionConfiguration>`, algorithm, key, more)
}

// EN-2.
func TestABucketsDefaultEncryption(t *testing.T) {
	e := newEnv(t)
	bucket := e.bucket("b-1")
	rule := func() types.ServerSideEncryptionRule {
		out, err := e.alice().GetBucketEncryption(t.Context(), &s3.GetBucketEncryptionInput{Bucket: &bucket})
		require.NoError(t, err)
		require.Len(t, out.ServerSideEncryptionConfiguration.Rules, 1)
		return out.ServerSideEncryptionConfiguration.Rules[0]
	}
	require.EqualValues(t, "AES256", rule().ApplyServerSideEncryptionByDefault.SSEAlgorithm)

	arn, _ := e.kmsKey("mine")
	e.succeeds(put, "/b-1?encryption", encryptionRule("aws:kms", "alias/mine",
		"<BucketKeyEnabled>true</BucketKeyEnabled><BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType></BlockedEncryptionTypes>"))
	for want, docs := range map[string][][]byte{
		"400 MalformedXML":          {encryptionRule("DES", "", ""), encryptionRule("AES256", "", "<BlockedEncryptionTypes/>"), encryptionRule("AES256", "", "</Rule><Rule>")},
		"400 InvalidArgument":       {encryptionRule("AES256", "alias/mine", "")},
		"400 KMS.NotFoundException": {encryptionRule("aws:kms", "alias/none", "")},
		"501 NotImplemented":        {encryptionRule("aws:kms:dsse", "", "")},
	} {
		for _, doc := range docs {
			e.failsWith(want, put, "/b-1?encryption", string(doc))
		}
	}
	r := rule()
	require.Equal(t, "alias/mine", *r.ApplyServerSideEncryptionByDefault.KMSMasterKeyID)
	require.True(t, *r.BucketKeyEnabled)
	require.EqualValues(t, "SSE-C", r.BlockedEncryptionTypes.EncryptionType[0])

	out := e.put(bucket, "k", []byte("x"))
	require.Equal(t, arn, *out.SSEKMSKeyId)
	require.True(t, *out.BucketKeyEnabled)
	require.Equal(t, "x", string(e.get(bucket, "k")))
	h, _ := e.succeeds(put, "/b-1/k", nil, sseHeader, "AES256")
	require.Equal(t, "AES256", h.Get(sseHeader))
	e.failsWith("403 AccessDenied", put, "/b-1/k", "", customerKey(sseHeader, 1)...)

	e.succeeds(remove, "/b-1?encryption", nil)
	require.EqualValues(t, "AES256", rule().ApplyServerSideEncryptionByDefault.SSEAlgorithm)
	require.EqualValues(t, "AES256", e.put(bucket, "k", nil).ServerSideEncryption)
}

// EN-8.
func TestACopyIsEncryptedAsItsOwnRequestSays(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	e.bucket("b-2")
	body := pattern(70_000)
	for _, from := range sseModes {
		e.succeeds(put, "/b-1/k", body, from.write...)
		for _, to := range sseModes {
			h, _ := e.succeeds(put, "/b-2/k", nil, slices.Concat([]string{"x-amz-copy-source", "b-1/k"}, from.source, to.write)...)
			require.Equal(t, to.told[1], h.Get(to.told[0]))
			h, text := e.succeeds(get, "/b-2/k", nil, to.read...)
			require.Equal(t, to.told[1], h.Get(to.told[0]))
			require.True(t, text == string(body), "%s to %s", from.name, to.name)
		}
	}
}

// EN-3, EN-4: parts with gaps between their numbers, one sent twice, one copied.
func TestMultipartUploadsAreEncrypted(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	body := pattern(machine.MinPart + 1000)
	for _, m := range sseModes {
		e.succeeds(put, "/b-1/src", body[machine.MinPart-5:], m.write...)
		h, doc := e.succeeds(post, "/b-1/k?uploads", nil, m.write...)
		require.Equal(t, m.told[1], h.Get(m.told[0]))
		upload := "/b-1/k?uploadId=" + element(doc, "UploadId")
		e.succeeds(put, upload+"&partNumber=2", pattern(9), m.read...)
		h, _ = e.succeeds(put, upload+"&partNumber=2", body[:machine.MinPart], m.read...)
		require.Equal(t, m.told[1], h.Get(m.told[0]))
		require.Equal(t, m.name == "s3", h.Get("ETag") == md5Tag(body[:machine.MinPart]))
		_, doc = e.succeeds(put, upload+"&partNumber=7", nil,
			slices.Concat([]string{"x-amz-copy-source", "b-1/src", "x-amz-copy-source-range", "bytes=5-1004"}, m.read, m.source)...)
		list := fmt.Sprintf("<CompleteMultipartUpload><Part><PartNumber>2</PartNumber><ETag>%s</ETag></Part><Part><PartNumber>7</PartNumber><ETag>%s</ETag></Part></CompleteMultipartUpload>",
			h.Get("ETag"), element(doc, "ETag"))

		other := customerKey(sseHeader, 2)
		e.failsWith("400 InvalidRequest", put, upload+"&partNumber=1", "x", other...)
		e.failsWith("400 InvalidRequest", post, upload, list, other...)
		if m.read != nil {
			e.failsWith("400 InvalidRequest", put, upload+"&partNumber=1", "x")
		}
		h, _ = e.succeeds(post, upload, []byte(list), m.read...)
		require.Equal(t, m.told[1], h.Get(m.told[0]))
		_, text := e.succeeds(get, "/b-1/k", nil, append([]string{"Range", fmt.Sprint("bytes=", machine.MinPart-70_000, "-")}, m.read...)...)
		require.True(t, text == string(body[machine.MinPart-70_000:]), m.name)
	}
}

// EN-7.
func TestUpdateObjectEncryptionMovesNoData(t *testing.T) {
	e := newEnv(t)
	bucket := e.bucket("b-1")
	arn, id := e.kmsKey("mine")
	update := func(key string) error {
		_, err := e.alice().UpdateObjectEncryption(t.Context(), &s3.UpdateObjectEncryptionInput{
			Bucket: &bucket, Key: &key,
			ObjectEncryption: &types.ObjectEncryptionMemberSSEKMS{Value: types.SSEKMSEncryption{KMSKeyArn: &arn, BucketKeyEnabled: aws.Bool(true)}},
		})
		return err
	}
	e.put(bucket, "k", pattern(70_000))
	before := e.located(bucket, "k")
	require.NoError(t, update("k"))
	after := e.located(bucket, "k")
	after.Encryption = before.Encryption
	require.Equal(t, before, after)
	h, text := e.succeeds(get, "/b-1/k", nil)
	require.Equal(t, arn, h.Get(keyIDHeader))
	require.True(t, text == string(pattern(70_000)))

	e.succeeds(put, "/b-1/hr", nil, sseHeader, "aws:kms", sseHeader+"-Context", "eyJkZXB0IjoiaHIifQ==")
	require.NoError(t, update("hr"))
	info, err := sse.Describe(e.located(bucket, "hr").Encryption)
	require.NoError(t, err)
	require.JSONEq(t, `{"dept": "hr"}`, info.Context, "policies may depend on it")
	e.succeeds(get, "/b-1/hr", nil)

	e.succeeds(put, "/b-1/c", nil, customerKey(sseHeader, 1)...)
	code(t, "InvalidRequest", update("c"))
	code(t, "NoSuchKey", update("none"))
	_, err = e.kms().Disable(t.Context(), id)
	require.NoError(t, err)
	e.failsWith("400 KMS.DisabledException", get, "/b-1/k", "")
}

func TestAFormBringsItsKeyAndNoErrorRepeatsIt(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	key := customerKey(sseHeader, 1)
	fields := []string{"key", "k", key[0], key[1], key[2], key[3], strings.ToLower(key[4]), key[5]}
	var conditions []string
	for pair := range slices.Chunk(fields, 2) {
		conditions = append(conditions, fmt.Sprintf("{%q:%q}", pair[0], pair[1]))
	}
	resp, text := e.post("b-1", pattern(70_000), strings.Join(conditions, ","), fields...)
	require.Equal(t, 204, resp.StatusCode, text)
	require.Equal(t, key[5], resp.Header.Get(key[4]))
	_, text = e.succeeds(get, "/b-1/k", nil, key...)
	require.True(t, text == string(pattern(70_000)))

	fields[5] = "other"
	_, text = e.post("b-1", nil, strings.Join(conditions, ","), fields...)
	require.Contains(t, text, "Policy Condition failed")
	require.NotContains(t, text, key[3])
}

// EN-3.
func TestNoAnonymousCallerUsesAKMSKey(t *testing.T) {
	e := newEnv(t)
	e.succeeds(remove, "/"+e.bucket("b-1")+"?publicAccessBlock", nil)
	e.succeeds(put, "/b-1?policy", []byte(`{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::b-1/*"}]}`))
	e.put("b-1", "s3", nil)
	e.succeeds(put, "/b-1/kms", nil, sseHeader, "aws:kms")
	for req, want := range map[*http.Request]int{
		e.rawRequest(get, "/b-1/s3", nil):                        200,
		e.rawRequest(get, "/b-1/kms", nil):                       400,
		e.rawRequest(put, "/b-1/new", nil):                       200,
		e.rawRequest(put, "/b-1/new", nil, sseHeader, "aws:kms"): 400,
	} {
		resp, text := e.send(req)
		require.Equal(t, want, resp.StatusCode, "%s %s: %s", req.Method, req.URL, text)
	}
}
