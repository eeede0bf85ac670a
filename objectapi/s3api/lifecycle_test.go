package s3api

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/store"
)

// agingEnv is a gateway with the bucket "aging" and a clock that only the test moves.
type agingEnv struct {
	*eventEnv
	clock atomic.Int64
}

// newAgingEnv begins at 10:30 on 15 January 2044.
func newAgingEnv(t *testing.T, events ...types.Event) *agingEnv {
	e := &agingEnv{}
	e.clock.Store(time.Now().UnixMilli())
	e.eventEnv = newEventEnv(t, func(c *Config) { c.Now = e.now })
	e.bucket("aging")
	if len(events) > 0 {
		require.NoError(t, e.notifyOf("aging", toQueue("arn:aws:sqs:::hook", events...), true))
	}
	e.mem.SetClock(e.now)
	e.at("01-15 10:30:00")
	return e
}

func (e *agingEnv) now() time.Time { return time.UnixMilli(e.clock.Load()) }

// at moves the clock to a time in 2044.
func (e *agingEnv) at(when string) {
	t, err := time.Parse(time.DateTime, "2044-"+when)
	require.NoError(e.t, err)
	e.clock.Store(t.UnixMilli())
}

// do sends a request that must be answered with that status.
func (e *agingEnv) do(status int, method, target, body string, headers ...string) (http.Header, string) {
	e.t.Helper()
	req := e.rawRequest(method, "/aging"+target, strings.NewReader(body), headers...)
	e.sign(req, e.key, "UNSIGNED-PAYLOAD", e.now())
	resp, text := e.send(req)
	require.Equal(e.t, status, resp.StatusCode, "%s %s: %.300s", method, target, text)
	return resp.Header, text
}

func (e *agingEnv) header(key, name string) string {
	h, _ := e.do(200, head, "/"+key, "")
	return h.Get(name)
}

// setRules takes rules without their status.
func (e *agingEnv) setRules(rules ...string) {
	e.do(200, put, "?lifecycle", "<LifecycleConfiguration><Rule><Status>Enabled</Status>"+
		strings.Join(rules, "</Rule><Rule><Status>Enabled</Status>")+"</Rule></LifecycleConfiguration>")
}

// passAt runs a pass at a time.
func (e *agingEnv) passAt(when string) {
	e.t.Helper()
	e.at(when)
	e.pass()
}

func (e *agingEnv) pass() {
	e.t.Helper()
	asked, err := e.gateway.lifecycle.Ask(e.t.Context(), "aging")
	require.NoError(e.t, err)
	var s *lifecycle.Status
	require.Eventually(e.t, func() bool {
		s, err = e.gateway.lifecycle.Status(e.t.Context(), "aging")
		return err != nil || s.Last != nil && s.Last.Asked >= asked
	}, 3*time.Minute, time.Millisecond)
	require.NoError(e.t, err)
	require.Empty(e.t, s.Last.Failure)
}

// kinds returns "Version" or "DeleteMarker" for each entry of the bucket.
func (e *agingEnv) kinds() string {
	_, doc := e.do(200, get, "?versions", "")
	return strings.NewReplacer("<", "", ">", "").Replace(strings.Join(regexp.MustCompile("<(Version|DeleteMarker)>").FindAllString(doc, -1), " "))
}

func (e *agingEnv) setVersioning(status string) {
	e.do(200, put, "?versioning", "<VersioningConfiguration><Status>"+status+"</Status></VersioningConfiguration>")
}

const inThreeDays = "<ID>three days</ID><Filter/><Expiration><Days>3</Days></Expiration>"

// S3-10, LC-1, LC-4, LC-16, LC-17
// It proves S3-10.
func TestAnObjectExpiresAtTheMidnightItWasPromised(t *testing.T) {
	e := newAgingEnv(t, "s3:LifecycleExpiration:*")
	e.setRules(inThreeDays)
	const promise = `expiry-date="Tue, 19 Jan 2044 00:00:00 GMT", rule-id="three%20days"`
	h, _ := e.do(200, put, "/k", string(pattern(100<<10)))
	require.Equal(t, promise, h.Get("x-amz-expiration"))
	e.passAt("01-18 23:59:59.999")
	require.Equal(t, promise, e.header("k", "x-amz-expiration"))
	e.passAt("01-19 00:00:00")
	require.Empty(t, e.kinds())
	e.nextEvent("LifecycleExpiration:Delete", "k")
}

// LC-2, LC-4, LC-5
func TestAVersionedKeyAgesUntilNothingIsLeft(t *testing.T) {
	e := newAgingEnv(t, "s3:LifecycleExpiration:DeleteMarkerCreated")
	e.setVersioning("Enabled")
	e.setRules(inThreeDays + "<NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays></NoncurrentVersionExpiration>")
	e.do(200, put, "/k", "old")
	e.at("02-15 10:30:00")
	e.do(200, put, "/k", "new")
	e.passAt("02-18 23:59:59.999")
	require.Equal(t, "Version Version", e.kinds())
	e.passAt("02-19 00:00:00")
	require.Equal(t, "DeleteMarker Version", e.kinds())
	e.nextEvent("LifecycleExpiration:DeleteMarkerCreated", "k")
	e.passAt("02-23 00:00:00")
	e.passAt("02-23 00:00:00")
	require.Empty(t, e.kinds())
}

// LC-4
func TestExpiryInASuspendedBucketReplacesTheNullVersion(t *testing.T) {
	e := newAgingEnv(t)
	e.setVersioning("Enabled")
	e.do(200, put, "/k", "kept")
	e.setVersioning("Suspended")
	e.do(200, put, "/k", "null")
	e.setRules(inThreeDays)
	e.passAt("01-19 00:00:00")
	require.Equal(t, "DeleteMarker Version", e.kinds())
	e.do(204, remove, "/k?versionId=null", "")
	_, body := e.do(200, get, "/k", "")
	require.Equal(t, "kept", body)
}

// LC-16, LC-18
func TestUploadsAreToldOfTheirEndAndAborted(t *testing.T) {
	e := newAgingEnv(t)
	e.setRules("<ID>parts</ID><Prefix>a</Prefix><AbortIncompleteMultipartUpload><DaysAfterInitiation>3</DaysAfterInitiation></AbortIncompleteMultipartUpload>",
		"<ID>tagged</ID><Filter><Tag><Key>t</Key><Value>v</Value></Tag></Filter><Expiration><Days>9</Days></Expiration>")
	begin := func(key string) (target, etag string) {
		_, doc := e.do(200, post, "/"+key+"?uploads", "", "X-Amz-Tagging", "t=v")
		target = "/" + key + "?uploadId=" + element(doc, "UploadId")
		h, _ := e.do(200, put, target+"&partNumber=1", string(pattern(100<<10)))
		return target, h.Get("ETag")
	}
	a, _ := begin("a")
	b, etag := begin("b")
	e.passAt("01-18 23:59:59.999")
	h, _ := e.do(200, get, a, "")
	require.Equal(t, "Tue, 19 Jan 2044 00:00:00 GMT parts", h.Get("x-amz-abort-date")+" "+h.Get("x-amz-abort-rule-id"))
	e.passAt("01-19 00:00:00")
	e.do(404, get, a, "")

	h, _ = e.do(200, post, b, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+etag+"</ETag></Part></CompleteMultipartUpload>")
	require.Contains(t, h.Get("x-amz-expiration"), "29 Jan 2044")
	h, _ = e.do(200, put, "/c", "", "X-Amz-Copy-Source", "aging/b")
	require.Contains(t, h.Get("x-amz-expiration"), `rule-id="tagged"`)
	h, _ = e.do(200, post, "/a?uploads", "")
	require.Equal(t, "Sat, 23 Jan 2044 00:00:00 GMT", h.Get("x-amz-abort-date"))
}

// LC-9, LC-11
func TestTransitionsKeepAllButClassAndPlace(t *testing.T) {
	e := newAgingEnv(t, "s3:LifecycleTransition")
	e.setVersioning("Enabled")
	e.setRules("<Filter/><Transition><Days>30</Days><StorageClass>STANDARD_IA</StorageClass></Transition>" +
		"<Transition><Days>60</Days><StorageClass>GLACIER</StorageClass></Transition>")
	data := string(pattern(128 << 10))
	e.do(200, put, "/small", data[1:])
	e.do(200, put, "/k", data)
	was, _ := e.do(200, head, "/k", "")

	e.passAt("02-15 00:00:00")
	e.nextEvent("LifecycleTransition", "k")
	now, body := e.do(200, get, "/k", "")
	require.True(t, body == data)
	require.Equal(t, "STANDARD_IA", now.Get("x-amz-storage-class"))
	require.Equal(t, store.ClassWide, e.located("aging", "k").Class)
	for _, name := range []string{"ETag", "Last-Modified", "x-amz-version-id"} {
		require.Equal(t, was.Get(name), now.Get(name))
	}
	e.passAt("03-16 00:00:00")
	e.do(403, get, "/k", "")
	require.Equal(t, store.ClassArchive, e.located("aging", "k").Class)
	require.Empty(t, e.header("small", "x-amz-storage-class"))
}

// LC-11, LC-19
func TestLifecycleConfiguration(t *testing.T) {
	e := newAgingEnv(t)
	e.do(404, get, "?lifecycle", "")
	e.setRules(inThreeDays)
	const doc = "<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"
	e.do(400, put, "?lifecycle", doc, minimumSizeHeader, "some")
	h, got := e.do(200, get, "?lifecycle", "")
	require.Equal(t, "three days all_storage_classes_128K", element(got, "ID")+" "+h.Get(minimumSizeHeader))

	e.do(200, put, "?lifecycle", doc, minimumSizeHeader, lifecycle.VariesByClass)
	h, got = e.do(200, get, "?lifecycle", "")
	require.Equal(t, lifecycle.VariesByClass, h.Get(minimumSizeHeader))
	require.NotContains(t, got, lifecycle.VariesByClass)
	require.NotContains(t, []string{"", "three days"}, element(got, "ID"))
	e.do(204, remove, "?lifecycle", "")
	e.do(404, get, "?lifecycle", "")
}

// LC-17
func TestActionsAreInTheAccessLog(t *testing.T) {
	e := &agingEnv{eventEnv: newEventEnv(t)}
	e.clock.Store(time.Now().UnixMilli())
	e.bucket("aging")
	e.configure("/"+e.bucket("logs")+"?policy", logsFrom("aging"))
	e.put("aging", "k", []byte("data"))
	e.setRules("<Filter/><Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration>")
	require.NoError(t, e.setLogging("aging", logTarget("logs")))
	e.pass()
	_, lines := e.deliveredLog()
	at := slices.IndexFunc(lines, func(l []string) bool { return l[6] == "S3.EXPIRE.OBJECT" })
	require.GreaterOrEqual(t, at, 0, "%v", lines)
	require.Equal(t, []string{"AmazonS3", "k", `"-"`, "4"}, []string{lines[at][4], lines[at][7], lines[at][8], lines[at][12]})
}
