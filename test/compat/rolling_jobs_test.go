package compat

import (
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// rollingJobs starts background work of every kind before each stage of an upgrade, and requires it
// to finish after the stage. A volume stays mapped by the release throughout.
func rollingJobs(t *testing.T, released string) {
	nodes, err := testproc.Start(t.Context(), testproc.Options{
		Binary: today, Previous: &testproc.Previous{Binary: released}, Dir: t.TempDir(), Zones: 3, Nodes: 1,
		Settings: []string{"lifecycle_day: 20s", "restore_time: 10s", "egress_allow: [127.0.0.1]"},
	})
	require.NoError(t, err)
	t.Cleanup(nodes.Close)
	first := nodes.Node("a1")
	w := &backgroundWork{cluster: connect(t, released, first.Dir, first.S3, first.NBD), t: t}
	w.configure()
	writeToMapped, unmap := mapVolume(t, w.cluster)
	defer unmap()
	install := func(previous bool, names ...string) {
		for _, name := range names {
			w.retry(t, "node", "ok-to-stop", name, "--wait")
			n := nodes.Node(name)
			require.NoError(t, n.Stop())
			nodes.Install(n, previous)
			require.NoError(t, errors.Join(n.Start(), n.WaitReady(t.Context())))
			writeToMapped()
		}
	}
	w.across("mixed", func() { install(false, "a1") })
	w.across("upgraded", func() { install(false, "b1", "c1") })
	w.across("rolled-back", func() { install(true, "a1", "b1", "c1") })

	// A release takes up to 20 minutes for this, so it is left to today's version.
	w.run(t, "volume", "create", "scheduled", "--size", "1GiB", "--tag", "backup=yes")
	w.run(t, "volume", "schedule", "create", "hourly", "--tag", "backup=yes", "--every", "1h", "--keep", "2")
	w.across("finalized", func() {
		install(false, "a1", "b1", "c1")
		w.binary = today
		w.finalize(t)
		writeToMapped()
	})
	w.await("the scheduled snapshot", func() bool { return strings.Contains(w.retry(t, "volume", "snapshots", "scheduled"), "snap-") })
	w.await("the end of compaction, and no failures", func() bool {
		list := decode[client.BackgroundJobList](t, w.retry(t, "jobs", "--json"))
		compacts := func(j client.BackgroundJob) bool { return j.Job == "filesystem-compaction" && j.Resource == "sparse" }
		return list.Failing == 0 && len(list.UnknownNodes) == 0 && !slices.ContainsFunc(list.Jobs, compacts)
	})
}

// backgroundWork gives a cluster work for its background jobs.
type backgroundWork struct {
	*cluster
	t       *testing.T
	account string

	mu      sync.Mutex
	refuses bool            // the webhook is down
	posted  strings.Builder // what the webhook has accepted
}

func (w *backgroundWork) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.refuses {
		out.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	_, _ = io.Copy(&w.posted, r.Body) // a broken request is repeated
}

func (w *backgroundWork) setRefuses(refuses bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.refuses = refuses
}

func (w *backgroundWork) received(text string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Contains(w.posted.String(), text)
}

func (w *backgroundWork) must(service, method, path, body string, headers ...string) string {
	w.t.Helper()
	sum := md5.Sum([]byte(body))
	status, reply := w.send(w.t, service, method, path, body, append(headers, "Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))...)
	require.Less(w.t, status, http.StatusMultipleChoices, "%s: %s", path, reply)
	return reply
}

func (w *backgroundWork) put(path, body string, headers ...string) {
	w.must("s3", http.MethodPut, path, body, headers...)
}

func (w *backgroundWork) get(path string, headers ...string) string {
	_, reply := w.send(w.t, "s3", http.MethodGet, path, "", headers...)
	return reply
}

func (w *backgroundWork) form(service, body string) string {
	return w.must(service, http.MethodPost, "/", body, "Content-Type", "application/x-www-form-urlencoded")
}

func (w *backgroundWork) trail(action, body string) {
	w.must("cloudtrail", http.MethodPost, "/", body, "Content-Type", "application/x-amz-json-1.1", "X-Amz-Target", "CloudTrail_20131101."+action)
}

func element(document, name string) string {
	return strings.TrimPrefix(regexp.MustCompile("<"+name+">[^<]*").FindString(document), "<"+name+">")
}

func (w *backgroundWork) await(what string, done func() bool) {
	w.t.Helper()
	began := time.Now()
	for !done() {
		require.Less(w.t, time.Since(began), 4*timeout, "waiting for %s", what)
		time.Sleep(2 * time.Second)
	}
	w.t.Logf("%s: after %v", what, time.Since(began).Round(time.Second))
}

func (w *backgroundWork) configure() {
	hook := httptest.NewServer(w)
	w.t.Cleanup(hook.Close)
	w.run(w.t, "target", "add", "hook", "webhook", hook.URL)
	w.account = element(w.form("sts", "Version=2011-06-15&Action=GetCallerIdentity"), "Account")
	const trust = `{"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole",
		"Principal": {"Service": ["s3.amazonaws.com", "batchoperations.s3.amazonaws.com"]}}}`
	w.form("iam", "Action=CreateRole&RoleName=background&AssumeRolePolicyDocument="+url.QueryEscape(trust))
	w.form("iam", "Action=AttachRolePolicy&RoleName=background&PolicyArn=arn:aws:iam::aws:policy/AmazonS3FullAccess")
	for _, bucket := range []string{"/source", "/copies", "/reports"} {
		w.put(bucket, "")
		w.put(bucket+"?versioning", `<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>`)
	}
	w.put("/reports?policy", `{"Statement": {"Effect": "Allow", "Principal": {"Service": ["s3.amazonaws.com", "cloudtrail.amazonaws.com"]},
		"Action": "s3:PutObject", "Resource": "arn:aws:s3:::reports/*"}}`)
	w.put("/source?replication", `<ReplicationConfiguration><Role>`+w.role()+`</Role><Rule><Status>Enabled</Status><Prefix>kept/</Prefix>
		<Destination><Bucket>arn:aws:s3:::copies</Bucket></Destination></Rule></ReplicationConfiguration>`)
	w.put("/source?notification", `<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::hook</Queue>
		<Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRestore:Completed</Event></QueueConfiguration></NotificationConfiguration>`)
	w.put("/source?lifecycle", `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>expiring/</Prefix></Filter>
		<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`)
	w.put("/source?inventory&id=all", `<InventoryConfiguration><Id>all</Id><IsEnabled>true</IsEnabled>
		<IncludedObjectVersions>Current</IncludedObjectVersions><Schedule><Frequency>Daily</Frequency></Schedule><Destination>
		<S3BucketDestination><Bucket>arn:aws:s3:::reports</Bucket><Format>CSV</Format></S3BucketDestination></Destination></InventoryConfiguration>`)
	w.trail("CreateTrail", `{"Name": "main", "S3BucketName": "reports", "EnableLogFileValidation": true}`)
	w.trail("StartLogging", `{"Name": "main"}`)
	w.run(w.t, "fs", "create", "sparse")
	w.run(w.t, "fs", "create", "home")
	w.run(w.t, "fs", "modify", "home", "--lifecycle", "ia=1", "--backup", "on")
	w.run(w.t, "fs", "expose", "home", "--bucket", "home")
	w.run(w.t, "fs", "replicate", "home", "--to", "replica")
}

func (w *backgroundWork) role() string { return "arn:aws:iam::" + w.account + ":role/background" }

func (w *backgroundWork) home() client.Filesystem {
	return decode[client.Filesystem](w.t, w.retry(w.t, "fs", "show", "home", "--json"))
}

const batchTasks = 1500

// startBatch starts a job of two slices, and returns its path.
func (w *backgroundWork) startBatch(stage string) string {
	manifest := strings.Repeat("reports,"+stage+"\n", batchTasks)
	w.put("/reports/"+stage, manifest)
	etag := element(w.get("/reports?prefix="+stage), "ETag")
	const jobs = "/v20180820/jobs"
	reply := w.must("s3", http.MethodPost, jobs, `<CreateJobRequest xmlns="http://awss3control.amazonaws.com/doc/2018-08-20/">
		<Operation><S3DeleteObjectTagging/></Operation><ClientRequestToken>`+stage+`</ClientRequestToken><RoleArn>`+w.role()+`</RoleArn>
		<Manifest><Spec><Format>S3BatchOperations_CSV_20180820</Format><Fields><member>Bucket</member><member>Key</member></Fields></Spec>
		<Location><ObjectArn>arn:aws:s3:::reports/`+stage+`</ObjectArn><ETag>`+etag+`</ETag></Location></Manifest></CreateJobRequest>`,
		"X-Amz-Account-Id", w.account)
	return jobs + "/" + element(reply, "JobId")
}

// across starts work, calls restart, and waits for the work and for another round of each periodic job.
func (w *backgroundWork) across(stage string, restart func()) {
	w.t.Log("stage ", stage)
	w.setRefuses(true)
	w.put("/home/"+stage, string(content(1, 1<<20)))
	w.put("/source/expiring/"+stage, "data")
	w.put("/source/archived/"+stage, "thawed", "X-Amz-Storage-Class", "GLACIER")
	w.must("s3", http.MethodPost, "/source/archived/"+stage+"?restore", `<RestoreRequest><Days>1000</Days></RestoreRequest>`)
	w.form("monitoring", "Version=2010-08-01&Action=PutMetricAlarm&Namespace=App&MetricName=Absent&Statistic=Sum&Period=60&EvaluationPeriods=1"+
		"&Threshold=1&ComparisonOperator=GreaterThanThreshold&TreatMissingData=breaching&AlarmName="+stage)
	if canMount() {
		w.mounted(w.t, "sparse", func(dir string) {
			file := filepath.Join(dir, stage)
			require.NoError(w.t, errors.Join(os.WriteFile(file, content(2, 4<<20), 0o600), os.Truncate(file, 1<<20)))
		})
	}
	w.run(w.t, "bucket", "key", "rotate", "source")
	batch := w.startBatch(stage)
	w.put("/source/kept/before-"+stage, "data")

	restart()
	restarted := time.Now()
	w.setRefuses(false)
	const inventories, logs = "/reports?prefix=source", "/reports?prefix=AWSLogs"
	listed := map[string]string{inventories: w.get(inventories), logs: w.get(logs)}
	snapshots := w.retry(w.t, "fs", "snapshots", "home", "--json")
	w.put("/audited-"+stage, "")
	w.put("/source/kept/after-"+stage, "data")

	for _, key := range []string{"before-" + stage, "after-" + stage} {
		w.await("the event of "+key, func() bool { return w.received(key) })
		w.await("the replica of "+key, func() bool { return w.get("/copies/kept/"+key) == "data" })
		require.Equal(w.t, 1, strings.Count(w.get("/copies?versions&prefix=kept%2F"+key), "<Version>"))
	}
	w.await("the expiry", func() bool { return element(w.get("/source/expiring/"+stage), "Code") == "NoSuchKey" })
	w.await("the restore", func() bool { return w.get("/source/archived/"+stage) == "thawed" })
	w.await("the new bucket key", func() bool {
		keys := decode[[]client.BucketKey](w.t, w.retry(w.t, "bucket", "key", "list", "--json"))
		return !slices.ContainsFunc(keys, func(k client.BucketKey) bool { return k.Rewrapping })
	})
	w.await("the batch job", func() bool { return element(w.get(batch, "X-Amz-Account-Id", w.account), "Status") == "Complete" })
	require.Equal(w.t, fmt.Sprint(batchTasks), element(w.get(batch, "X-Amz-Account-Id", w.account), "NumberOfTasksSucceeded"))
	for path, before := range listed {
		w.await("a new object in "+path, func() bool { return strings.Count(w.get(path), "<Key>") > strings.Count(before, "<Key>") })
	}
	w.await("the alarm", func() bool {
		return element(w.form("monitoring", "Version=2010-08-01&Action=DescribeAlarms&AlarmNamePrefix="+stage), "StateValue") == "ALARM"
	})
	w.await("a recovery point", func() bool { return w.retry(w.t, "fs", "snapshots", "home", "--json") != snapshots })
	w.await("the tiering of files", func() bool { return w.home().Lifecycle.IABytes == w.home().Bytes })
	w.await("the filesystem's replica", func() bool {
		point := w.home().Replication.RecoveryPoint
		return point != nil && point.After(restarted)
	})
}
