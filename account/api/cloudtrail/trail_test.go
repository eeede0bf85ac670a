package cloudtrail

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/account/kms"
)

// CT-3, CT-5 to CT-9.
func TestTheAWSCLIValidatesADayAndFindsTampering(t *testing.T) {
	if _, err := exec.LookPath("aws"); err != nil {
		t.Skip("no aws")
	}
	e := newEnv(t)
	e.startTrail()
	for hour := range 24 {
		if hour%3 == 0 {
			e.do("PUT", fmt.Sprint("/bucket-", hour), "")
		}
		if e.clock.Add(int64(min(hour, 1)) * int64(time.Hour)); hour < 10 || hour > 13 { // the cluster is down in between
			require.NoError(t, e.pass(0))
		}
	}
	require.NoError(t, e.pass(time.Hour))
	require.Equal(t, 24, e.chain())

	server := httptest.NewServer(e)
	defer server.Close()
	validate := func() (string, error) {
		aws := exec.Command("aws", "cloudtrail", "validate-logs", "--start-time", e.began.Add(-time.Hour).UTC().Format(time.RFC3339),
			"--trail-arn", "arn:aws:cloudtrail:"+region+":"+e.account()+":trail/main")
		aws.Env = append(os.Environ(), "AWS_ENDPOINT_URL="+server.URL, "AWS_DEFAULT_REGION="+region, "NO_PROXY=127.0.0.1",
			"AWS_ACCESS_KEY_ID="+e.root.AccessKey, "AWS_SECRET_ACCESS_KEY="+e.root.Secret)
		out, err := aws.CombinedOutput()
		return string(out), err
	}
	if version, _ := exec.Command("aws", "--version").Output(); bytes.HasPrefix(version, []byte("aws-cli/2.9.")) {
		t.Skip("this aws cannot be told where validate-logs finds S3")
	}
	logs, digests := e.keys("logs", "CloudTrail"), e.keys("logs", "CloudTrail-Digest")
	out, err := validate()
	require.NoError(t, err, out)
	require.Contains(t, out, "24/24 digest files valid")
	require.Contains(t, out, fmt.Sprintf("%d/%[1]d log files valid", len(logs)))

	text, _ := e.unpack("logs", logs[0], &struct{}{})
	var changed bytes.Buffer
	w := gzip.NewWriter(&changed)
	_, _ = w.Write(bytes.Replace(text, []byte("1.09"), []byte("1.08"), 1))
	require.NoError(t, w.Close())
	e.do("PUT", "/logs/"+logs[0], changed.String())
	e.do("DELETE", "/logs/"+logs[1], "")
	a, b := e.do("GET", "/logs/"+logs[2], ""), e.do("GET", "/logs/"+logs[3], "")
	e.do("PUT", "/logs/"+logs[2], string(b))
	e.do("PUT", "/logs/"+logs[3], string(a))
	e.do("DELETE", "/logs/"+digests[22], "")
	out, err = validate()
	require.Error(t, err, out)
	for key, fault := range map[string]string{logs[0]: "hash", logs[1]: "not found", logs[2]: "hash", logs[3]: "hash", digests[22]: "not found"} {
		require.Contains(t, out, key+"\tINVALID: "+fault)
	}
}

// Each write of a delivery fails in turn, with and without effect; then gateways race to go on.
func TestNoCrashForksTheChainOrLosesARecord(t *testing.T) {
	e := newEnv(t)
	e.startTrail()
	require.NoError(t, e.pass(0))
	const writes = 4 // of an hour: two for the digest, two for a log file
	for round := range 2 * writes {
		e.do("PUT", fmt.Sprint("/bucket-", round), "")
		left := round / 2
		fault := func() (apply, answer bool) {
			left--
			return left >= 0 || round%2 == 1, left >= 0
		}
		e.writer.Sync(e.account())
		e.rows.fault.Store(&fault)
		require.Error(t, e.pass(time.Hour), "round %d", round)
		e.rows.fault.Store(nil)
		e.clock.Add(int64(2 * time.Minute))
		var gateways sync.WaitGroup
		for range 3 {
			gateways.Go(func() { _, _ = e.deliver(t.Context(), e.account()) })
		}
		gateways.Wait()
	}
	e.call("DeleteTrail", `{"Name":"main"}`)
	require.NoError(t, e.pass(2*time.Minute))
	require.Empty(t, e.trails.Of(e.account()))
	require.Equal(t, 2*writes+1, e.chain())
	require.Equal(t, map[string]int{"StartLogging": 1, "CreateBucket": 2 * writes, "DeleteTrail": 1}, e.delivered("logs"))
}

func TestARefusingBucketIsToldOfAndCanBeLeft(t *testing.T) {
	e := newEnv(t)
	e.startTrail()
	e.do("PUT", "/other", "")
	for bucket, want := range map[string]string{"other": "InsufficientS3BucketPolicyException", "none": "S3BucketDoesNotExistException"} {
		got, _ := e.try(e.root, "UpdateTrail", `{"Name":"main","S3BucketName":"`+bucket+`"}`)
		require.Equal(t, want, got)
	}
	e.do("DELETE", "/logs?policy", "")
	require.Error(t, e.pass(0))
	require.Contains(t, e.call("GetTrailStatus", `{"Name":"main"}`), `"LatestDeliveryError":"AccessDenied"`)
	e.allowDelivery("other")
	e.call("UpdateTrail", `{"Name":"main","S3BucketName":"other"}`)
	require.NoError(t, e.pass(time.Minute))
	require.Equal(t, 1, e.delivered("other")["DeleteBucketPolicy"])
	require.NotContains(t, e.call("GetTrailStatus", `{"Name":"main"}`), "Error")
}

// The key's policy is the one that AWS documents for trails.
func TestLogFilesAreEncryptedWithTheTrailsKey(t *testing.T) {
	e := newEnv(t)
	e.startTrail()
	useKey := func(statements string) (arn, exception string) {
		root := `{"Effect":"Allow","Principal":{"AWS":"` + e.account() + `"},"Action":"kms:*","Resource":"*"}`
		p, err := e.IAM.NewResourcePolicy(t.Context(), policy.OfKey, `{"Statement":[`+root+statements+`]}`)
		require.NoError(t, err)
		key, err := e.cfg.Keys.Create(t.Context(), kms.Spec{Owner: e.Identity(e.root).CanonicalID, Policy: p})
		require.NoError(t, err)
		arn = e.cfg.Keys.ARN(t.Context(), region, key.ID)
		exception, _ = e.try(e.root, "UpdateTrail", `{"Name":"main","KmsKeyId":"`+arn+`"}`)
		return arn, exception
	}
	_, exception := useKey("")
	require.Equal(t, "InsufficientEncryptionPolicyException", exception)
	trail := "arn:aws:cloudtrail:" + region + ":" + e.account() + ":trail/main"
	key, exception := useKey(`,{"Effect":"Allow","Principal":{"Service":"cloudtrail.amazonaws.com"},"Action":"kms:GenerateDataKey*","Resource":"*",` +
		`"Condition":{"StringEquals":{"aws:SourceArn":"` + trail + `","kms:EncryptionContext:aws:cloudtrail:arn":"` + trail + `"}}}`)
	require.Empty(t, exception)

	require.NoError(t, e.pass(0))
	require.Equal(t, 1, e.delivered("logs")["StartLogging"])
	file := e.send(e.root, "HEAD", "/logs/"+e.keys("logs", "CloudTrail")[0], "", "")
	require.Equal(t, []string{key}, file.Header()["x-amz-server-side-encryption-aws-kms-key-id"])
}

// CT-4.
func TestDataEventsAreRecordedOnlyWhereSelected(t *testing.T) {
	basic := `"EventSelectors":[{"ReadWriteType":"WriteOnly","IncludeManagementEvents":false,` +
		`"DataResources":[{"Type":"AWS::S3::Object","Values":["arn:aws:s3:::data/in/","arn:aws:s3:::logs/"]}]}]`
	advanced := `"AdvancedEventSelectors":[{"FieldSelectors":[{"Field":"eventCategory","Equals":["Data"]},{"Field":"readOnly","Equals":["false"]},` +
		`{"Field":"resources.type","Equals":["AWS::S3::Object"]},{"Field":"resources.ARN","NotEndsWith":["/out"]}]}]`
	for _, selectors := range []string{basic, advanced} {
		e := newEnv(t)
		e.do("PUT", "/data", "")
		e.startTrail()
		e.do("PUT", "/data/in/before", "x")
		got, _ := e.try(e.root, "PutEventSelectors", `{"TrailName":"main",`+strings.ReplaceAll(selectors, "S3::Object", "S3::Thing")+`}`)
		require.Equal(t, "InvalidEventSelectorsException", got)
		e.call("PutEventSelectors", `{"TrailName":"main",`+selectors+`}`)
		e.do("PUT", "/data/in/a", "x")
		e.do("PUT", "/data/out", "x")
		e.do("GET", "/data/in/a", "")
		require.NoError(t, e.pass(0))
		require.NoError(t, e.pass(2*time.Minute))
		require.Equal(t, map[string]int{"StartLogging": 1, "PutEventSelectors": 1, "PutObject": 1}, e.delivered("logs"))
		require.NotContains(t, e.call("LookupEvents", `{}`), `"EventName":"PutObject"`)
	}
}

func TestTrailsGoWithTheirAccount(t *testing.T) {
	e, ctx := newEnv(t), t.Context()
	account, keeper := e.account(), e.root
	e.root = e.Root("guest")
	guest := e.account()
	require.Equal(t, 200, e.send(keeper, "PUT", "/logs", "", "").Code)
	open := `{"Statement":{"Effect":"Allow","Principal":{"Service":"cloudtrail.amazonaws.com"},"Action":"s3:PutObject","Resource":"arn:aws:s3:::logs/*"}}`
	require.Less(t, e.send(keeper, "PUT", "/logs?policy", "", open).Code, 300)
	for _, e.root = range []iamtest.Caller{e.root, keeper} {
		e.call("CreateTrail", `{"Name":"main","S3BucketName":"logs","EnableLogFileValidation":true}`)
		e.call("StartLogging", `{"Name":"main"}`)
	}
	e.writer.Sync(guest)
	require.NoError(t, e.IAM.RemoveAccount(ctx, "guest"))
	for range 2 {
		_, err := e.deliver(ctx, guest)
		require.NoError(t, err)
		require.NoError(t, e.pass(2*time.Minute))
	}
	require.Empty(t, e.trails.Of(guest))
	require.True(t, e.trails.Of(account)[0].Logging)
	require.Equal(t, 2, e.delivered("logs")["StartLogging"], "what it had recorded is delivered")
}

func TestWhoIsRefusedDoesNotLearnWhoseItIs(t *testing.T) {
	const owner = "owner"
	c := audit.Call{Service: "s3", Name: "CopyObject", Who: &iam.Identity{CanonicalID: "stranger"}}
	c.Touch("arn:aws:s3:::theirs", owner)
	c.Touch(kms.ARN(region, owner, "key/k"), owner)
	require.Len(t, c.Records(region, time.Now())[0].Resources, 2)
	c.ErrorCode = "AccessDenied"
	records := c.Records(region, time.Now())
	require.Equal(t, []audit.Resource{{Type: "AWS::S3::Bucket", ARN: "arn:aws:s3:::theirs"}}, records[0].Resources)
	require.Empty(t, records[0].SharedID)
	require.Equal(t, c.Resources, records[1].Resources)
}
