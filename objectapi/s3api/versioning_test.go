package s3api

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// expect sends a request as alice and requires its status.
func (e *env) expect(status int, method, target, body string, headers ...string) (http.Header, string) {
	e.t.Helper()
	resp, got := e.raw(method, target, strings.NewReader(body), headers...)
	require.Equal(e.t, status, resp.StatusCode, "%s %s: %s", method, target, got)
	return resp.Header, got
}

func versioningDoc(status, more string) string {
	return "<VersioningConfiguration><Status>" + status + "</Status>" + more + "</VersioningConfiguration>"
}

// putVersion returns the id that the answer has.
func (e *env) putVersion(target, body string, headers ...string) string {
	e.t.Helper()
	h, _ := e.expect(200, put, target, body, headers...)
	return h.Get(versionHeader)
}

// versionsOf lists a bucket one entry a page, as "id" or "id*" for the latest.
func (e *env) versionsOf(bucket string) (all []string) {
	for query := ""; ; {
		_, doc := e.expect(200, get, "/"+bucket+"?versions&max-keys=1"+query, "")
		all = append(all, element(doc, "VersionId")+map[string]string{"true": "*"}[element(doc, "IsLatest")])
		if element(doc, "IsTruncated") == "false" {
			return all
		}
		query = "&key-marker=" + element(doc, "NextKeyMarker") + "&version-id-marker=" + element(doc, "NextVersionIdMarker")
	}
}

// S3-04; V-1 to V-8, A.7.2, A.7.3, LS-5.
func TestVersioning(t *testing.T) {
	e := newEnv(t)
	e.bucket("ver")
	require.Empty(t, e.putVersion("/ver/k", "before"))
	e.expect(200, put, "/ver?versioning", versioningDoc("Enabled", ""))
	a, b := e.putVersion("/ver/k", "a"), e.putVersion("/ver/k", "b")
	for id, want := range map[string]string{"null": "before", a: "a", b: "b"} {
		h, got := e.expect(200, get, "/ver/k?versionId="+id, "")
		require.Equal(t, []string{want, id}, []string{got, h.Get(versionHeader)})
	}

	h, _ := e.expect(204, remove, "/ver/k", "")
	marker := h.Get(versionHeader)
	h, _ = e.expect(404, get, "/ver/k", "")
	require.Equal(t, []string{"true", marker}, []string{h.Get(markerHeader), h.Get(versionHeader)})
	e.expect(405, get, "/ver/k?versionId="+marker, "")
	e.expect(400, put, "/ver/copy", "", "X-Amz-Copy-Source", "/ver/k?versionId="+marker)
	_, doc := e.expect(200, get, "/ver?list-type=2", "")
	require.Equal(t, "0", element(doc, "KeyCount"))
	require.Equal(t, []string{marker + "*", b, a, "null"}, e.versionsOf("ver"))
	e.expect(409, remove, "/ver", "")

	e.expect(204, remove, "/ver/k?versionId="+marker, "")
	require.Equal(t, "b", string(e.get("ver", "k")))
	_, doc = e.expect(404, get, "/ver/k?versionId="+marker, "")
	require.Equal(t, "NoSuchVersion", element(doc, "Code"))
	again := e.putVersion("/ver/k", "", "X-Amz-Copy-Source", "/ver/k?versionId="+a)
	require.Equal(t, "a", string(e.get("ver", "k")))

	e.expect(200, put, "/ver?versioning", versioningDoc("Suspended", ""))
	e.putVersion("/ver/k", "c")
	e.putVersion("/ver/k", "d")
	require.Equal(t, []string{"null*", again, b, a}, e.versionsOf("ver"))
	for _, id := range []string{a, "null", again, b} {
		e.expect(204, remove, "/ver/k?versionId="+id, "")
	}
	e.expect(204, remove, "/ver", "")
}

// CON-4: a gateway that has not heard of versioning destroys nothing once it is enabled.
func TestVersioningBindsAGatewayThatIsBehind(t *testing.T) {
	e := newEnv(t)
	stale, err := e.gateway.buckets.Read(t.Context(), e.bucket("ver"))
	require.NoError(t, err)
	e.put("ver", "k", []byte("kept"))
	e.expect(200, put, "/ver?versioning", versioningDoc("Enabled", ""))
	rows, err := e.gateway.rowsOf(stale, machine.Cause{})
	require.NoError(t, err)
	done, err := rows.Delete(t.Context(), stale.NS(), "k", machine.Removal{})
	require.NoError(t, err)
	require.Equal(t, []string{done.Version.String() + "*", "null"}, e.versionsOf("ver"))
}

// S3-09; MFA-1 to MFA-3.
func TestMFADelete(t *testing.T) {
	e := newEnv(t)
	e.bucket("mfa")
	device, err := e.iam.CreateDevice(t.Context(), "alice")
	require.NoError(t, err)
	header := func(steps time.Duration) []string {
		code, err := device.Code(time.Now().Add(steps * 30 * time.Second))
		require.NoError(t, err)
		return []string{"X-Amz-Mfa", device.Serial + " " + code}
	}
	on, first := versioningDoc("Enabled", "<MfaDelete>Enabled</MfaDelete>"), header(0)
	e.expect(403, put, "/mfa?versioning", on)
	e.expect(200, put, "/mfa?versioning", on, first...)
	id := e.putVersion("/mfa/k", "a")
	e.expect(204, remove, "/mfa/k", "")
	e.expect(403, put, "/mfa?versioning", versioningDoc("Suspended", ""))
	e.expect(403, remove, "/mfa/k?versionId="+id, "")
	e.expect(403, remove, "/mfa/k?versionId="+id, "", first...)
	user := e.world().User("alice", iamtest.Inline(iamtest.All))
	own := e.world().Device(user)
	code, err := own.Code(time.Now())
	require.NoError(t, err)
	resp, body := e.as(user).do("DELETE /mfa/k?versionId="+id, "", "X-Amz-Mfa", own.Serial+" "+code)
	require.Equal(t, 403, resp.StatusCode, "who has the root's key can make a user with a device")
	require.Contains(t, body, "by the root of the account")
	list := "<Delete><Object><Key>k</Key><VersionId>" + id + "</VersionId></Object></Delete>"
	sum := md5.Sum([]byte(list))
	e.expect(403, post, "/mfa?delete", list, "Content-MD5", b64(sum[:]))
	require.Len(t, e.versionsOf("mfa"), 2)
	e.expect(200, post, "/mfa?delete", list, append(header(1), "Content-MD5", b64(sum[:]))...)
	require.Len(t, e.versionsOf("mfa"), 1)
}

// S3-14; OL-1 to OL-11, V-9.
func TestObjectLock(t *testing.T) {
	e := newEnv(t)
	now := time.Now()
	e.mem.SetClock(func() time.Time { return now })
	e.expect(200, put, "/worm", "", "X-Amz-Bucket-Object-Lock-Enabled", "true")
	e.expect(409, put, "/worm?versioning", versioningDoc("Suspended", ""))
	e.expect(200, put, "/worm?object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"+
		"<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>2</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
	day := func(n int) string {
		return now.Add(time.Duration(n) * 24 * time.Hour).UTC().Format("2006-01-02T15:04:05.999Z")
	}
	retention := func(mode string, days int) string {
		return fmt.Sprintf("<Retention><Mode>%s</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>", mode, day(days))
	}
	bypass := []string{"X-Amz-Bypass-Governance-Retention", "true"}

	governed := "/worm/k?versionId=" + e.putVersion("/worm/k", "by default")
	h, _ := e.expect(200, head, governed, "")
	require.Equal(t, []string{"GOVERNANCE", day(2)}, []string{h.Get(lockModeHeader), h.Get(lockUntilHeader)})
	e.expect(403, remove, governed, "")
	e.expect(403, put, governed+"&retention", retention("GOVERNANCE", 1))
	e.expect(200, put, governed+"&retention", retention("GOVERNANCE", 3))
	e.expect(200, put, governed+"&legal-hold", "<LegalHold><Status>ON</Status></LegalHold>")
	e.expect(403, remove, governed, "", bypass...)
	e.expect(200, put, governed+"&legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>")
	e.expect(204, remove, governed, "", bypass...)

	firm := "/worm/k?versionId=" + e.putVersion("/worm/k", "firm", lockModeHeader, "COMPLIANCE", lockUntilHeader, day(5))
	e.expect(204, remove, "/worm/k", "")
	for _, weaker := range []string{retention("COMPLIANCE", 4), retention("GOVERNANCE", 9), "<Retention/>"} {
		e.expect(403, put, firm+"&retention", weaker, bypass...)
	}
	e.mem.SetClock(func() time.Time { return now.Add(5*24*time.Hour - time.Millisecond) })
	e.expect(403, remove, firm, "", bypass...)
	e.mem.SetClock(func() time.Time { return now.Add(5 * 24 * time.Hour) })
	e.expect(204, remove, firm, "")
}
