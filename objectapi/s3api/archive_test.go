package s3api

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
)

func restoreRequest(days, tier string) string {
	if days != "" {
		days = "<Days>" + days + "</Days>"
	}
	return "<RestoreRequest>" + days + "<GlacierJobParameters><Tier>" + tier + "</Tier></GlacierJobParameters></RestoreRequest>"
}

// restoresAt moves the clock, of which the job would not hear for a minute.
func (e *agingEnv) restoresAt(when string) {
	e.at(when)
	b, err := e.mem.ReadName(e.t.Context(), store.NameBucket, "aging")
	require.NoError(e.t, err)
	_, err = e.mem.UpdateName(e.t.Context(), b) // a change of the bucket makes its jobs due
	require.NoError(e.t, err)
}

func (e *agingEnv) listed(query string) string {
	_, doc := e.do(200, get, query, "", "X-Amz-Optional-Object-Attributes", "RestoreStatus")
	return element(doc, "RestoreStatus")
}

// RS-1
func TestAnArchivedObjectGivesNoBytes(t *testing.T) {
	e := newAgingEnv(t)
	_, doc := e.do(200, post, "/copy?uploads", "")
	part := "/copy?partNumber=1&uploadId=" + element(doc, "UploadId")
	const query = "<SelectObjectContentRequest><Expression>select * from s3object</Expression><ExpressionType>SQL</ExpressionType>" +
		"<InputSerialization><CSV/></InputSerialization><OutputSerialization><CSV/></OutputSerialization></SelectObjectContentRequest>"
	for _, class := range []string{"GLACIER", "DEEP_ARCHIVE"} {
		e.do(200, put, "/k", "data", "X-Amz-Storage-Class", class)
		for _, r := range [][]string{
			{get, "/k", ""}, {get, "/k", "", "Range", "bytes=0-0"}, {post, "/k?select&select-type=2", query},
			{put, "/copy", "", "X-Amz-Copy-Source", "aging/k"}, {put, part, "", "X-Amz-Copy-Source", "aging/k"},
		} {
			_, doc := e.do(403, r[0], r[1], r[2], r[3:]...)
			require.Equal(t, "InvalidObjectState "+class, element(doc, "Code")+" "+element(doc, "StorageClass"))
		}
		require.Equal(t, class, e.header("k", "x-amz-storage-class"))
		e.do(200, get, "/k?tagging", "")
		e.do(204, remove, "/k", "")
	}
	e.do(200, put, "/k", "data", "X-Amz-Storage-Class", "GLACIER_IR")
	e.do(200, get, "/k", "")
	e.do(403, post, "/k?restore", restoreRequest("1", "Bulk"))
	e.do(404, post, "/none?restore", restoreRequest("1", "Bulk"))
}

// S3-05, RS-2, RS-3, RS-5, RS-6, RS-7, RS-8, RS-9
func TestARestoreFromBeginningToEnd(t *testing.T) {
	e := newAgingEnv(t, "s3:ObjectRestore:*")
	e.do(200, put, "/k", "data", "X-Amz-Storage-Class", "GLACIER")
	e.do(501, post, "/k?restore", "<RestoreRequest><OutputLocation><S3><Prefix>p</Prefix></S3></OutputLocation></RestoreRequest>")
	e.do(202, post, "/k?restore", restoreRequest("3", "Standard"))
	e.nextEvent("ObjectRestore:Post", "k")
	e.do(409, post, "/k?restore", restoreRequest("3", "Standard"))
	e.at("01-15 13:29:59.999")
	e.do(403, get, "/k", "")
	require.Equal(t, `ongoing-request="true"`, e.header("k", "x-amz-restore"))
	require.Equal(t, "<IsRestoreInProgress>true</IsRestoreInProgress>", e.listed("?list-type=2"))

	e.restoresAt("01-15 13:30:00")
	h, body := e.do(200, get, "/k", "")
	require.Equal(t, "data GLACIER", body+" "+h.Get("x-amz-storage-class"))
	require.Equal(t, `ongoing-request="false", expiry-date="Tue, 19 Jan 2044 00:00:00 GMT"`, h.Get("x-amz-restore"))
	e.nextEvent("ObjectRestore:Completed", "k")
	for _, query := range []string{"", "?list-type=2", "?versions"} {
		require.Contains(t, e.listed(query), "false</IsRestoreInProgress><RestoreExpiryDate>2044-01-19T00:00:00")
	}
	_, doc := e.do(200, get, "", "")
	require.NotContains(t, doc, "RestoreStatus")
	e.do(200, put, "/warm", "", "X-Amz-Copy-Source", "aging/k")
	e.do(200, get, "/warm", "")
	e.do(200, put, "/cold", "", "X-Amz-Copy-Source", "aging/k", "X-Amz-Storage-Class", "GLACIER")
	e.do(403, get, "/cold", "")

	e.do(200, post, "/k?restore", restoreRequest("1", "Bulk"))
	e.at("01-16 23:59:59.999")
	e.do(200, get, "/k", "")
	e.restoresAt("01-17 00:00:00")
	e.do(403, get, "/k", "")
	require.Empty(t, e.header("k", "x-amz-restore")+e.listed(""))
	e.nextEvent("ObjectRestore:Delete", "k")
	left, _, err := e.gateway.objects.Reminders(t.Context(), e.ns("aging"), machine.Reminder{})
	require.NoError(t, err)
	require.Empty(t, left)
}

// RS-7
func TestARestoreIsOfOneVersionAndDoesNotKeepItFromExpiring(t *testing.T) {
	e := newAgingEnv(t)
	e.setVersioning("Enabled")
	h, _ := e.do(200, put, "/k", "old", "X-Amz-Storage-Class", "GLACIER")
	old := "/k?versionId=" + h.Get("x-amz-version-id")
	e.do(200, put, "/k", "new", "X-Amz-Storage-Class", "GLACIER")
	e.do(202, post, old+"&restore", restoreRequest("100", "Expedited"))
	e.at("01-15 10:31:00")
	e.do(200, get, old, "")
	e.do(403, get, "/k", "")
	e.setRules("<Filter/><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>")
	e.passAt("01-17 00:00:00")
	e.passAt("01-17 00:00:00") // the restore's completion may have changed the version under the first
	e.do(404, get, old, "")
}

func (e *agingEnv) stateOf(key string) tiering.State {
	s, err := tiering.Parse(e.located("aging", key).Tiering)
	require.NoError(e.t, err)
	return s
}

func (e *agingEnv) requireTier(key string, tier tiering.Tier, place store.Class) {
	e.t.Helper()
	require.Equal(e.t, tier, e.stateOf(key).Tier, key)
	require.Equal(e.t, place, e.located("aging", key).Class, key)
}

// IT-1, IT-3
func TestTiersFollowAccessWithoutAnyConfiguration(t *testing.T) {
	e := newAgingEnv(t)
	data := string(pattern(128 << 10))
	for key, body := range map[string]string{"read": data, "headed": data, "small": data[1:]} {
		e.do(200, put, "/"+key, body, "X-Amz-Storage-Class", "INTELLIGENT_TIERING")
	}
	e.passAt("02-14 23:59:59.999")
	e.requireTier("read", tiering.Frequent, store.ClassStandard)
	e.passAt("02-15 00:00:00")
	e.requireTier("read", tiering.Infrequent, store.ClassWide)

	e.at("02-15 08:00:00")
	e.do(200, head, "/headed", "")
	e.do(200, get, "/small", "")
	_, body := e.do(200, get, "/read", "")
	require.True(t, body == data)
	first := store.TimeOf(e.now())
	require.Eventually(t, func() bool { return e.stateOf("read").Accessed == first }, 3*time.Minute, time.Millisecond)
	e.at("02-15 09:00:00")
	e.do(200, get, "/read", "")
	e.passAt("02-16 00:00:00")
	e.requireTier("read", tiering.Frequent, store.ClassStandard)
	require.Equal(t, first, e.stateOf("read").Accessed, "one write a day")

	e.passAt("04-15 00:00:00")
	e.requireTier("read", tiering.Infrequent, store.ClassWide)
	e.requireTier("headed", tiering.ArchiveInstant, store.ClassWide)
	require.Zero(t, e.stateOf("small"))
	h, _ := e.do(200, get, "/headed", "")
	require.Equal(t, "INTELLIGENT_TIERING", h.Get("x-amz-storage-class")+h.Get("x-amz-archive-status"))
}

// IT-2, IT-3, IT-4, RS-6
func TestArchiveTiers(t *testing.T) {
	e := newAgingEnv(t, "s3:IntelligentTiering", "s3:ObjectRestore:Completed")
	const config = "<IntelligentTieringConfiguration><Id>cold</Id><Filter><Prefix>k</Prefix></Filter><Status>Enabled</Status>" +
		"<Tiering><AccessTier>ARCHIVE_ACCESS</AccessTier><Days>90</Days></Tiering></IntelligentTieringConfiguration>"
	e.do(200, put, "?intelligent-tiering&id=cold", config)
	_, doc := e.do(200, get, "?intelligent-tiering", "")
	require.Contains(t, doc, strings.TrimPrefix(config, "<IntelligentTieringConfiguration>"))
	e.setRules("<Filter/><Transition><Days>0</Days><StorageClass>INTELLIGENT_TIERING</StorageClass></Transition>")
	data := strings.Repeat("data", 32<<10)
	e.do(200, put, "/k", data)
	e.passAt("02-01 00:00:00")
	e.do(204, remove, "?lifecycle", "")
	e.passAt("05-01 00:00:00")
	require.Empty(t, e.header("k", "x-amz-archive-status"), "days count from the transition")

	e.passAt("05-02 00:00:00")
	e.nextEvent("IntelligentTiering", "k")
	e.requireTier("k", tiering.Archive, store.ClassArchive)
	e.do(204, remove, "?intelligent-tiering&id=cold", "")
	_, doc = e.do(403, get, "/k", "")
	require.Equal(t, "ARCHIVE_ACCESS", element(doc, "AccessTier"))
	e.do(400, post, "/k?restore", restoreRequest("1", "Standard"))
	e.do(202, post, "/k?restore", "<RestoreRequest/>")
	require.Equal(t, `ARCHIVE_ACCESS ongoing-request="true"`, e.header("k", "x-amz-archive-status")+" "+e.header("k", "x-amz-restore"))

	e.restoresAt("05-02 03:00:00")
	require.Empty(t, e.header("k", "x-amz-archive-status")+e.header("k", "x-amz-restore"))
	e.nextEvent("ObjectRestore:Completed", "k")
	e.passAt("05-03 00:00:00")
	e.requireTier("k", tiering.Frequent, store.ClassStandard)
	_, body := e.do(200, get, "/k", "")
	require.True(t, body == data)
}
