package s3api

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/md5"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/objectapi/batch"
	"github.com/cairn-storage/cairn/store"
)

// batchPeer is a peer with the buckets "src" and "jobs", whose jobs move only when a test says so.
type batchPeer struct {
	*peer
	made int
}

func newBatchPeer(t *testing.T) *batchPeer {
	s := &batchPeer{peer: newPeer(t, func(c *Config) { c.Store = manualBatch{c.Store} })}
	s.versioned("src")
	s.bucket("jobs")
	return s
}

// manualBatch assigns no batch job, so that the test runs them.
type manualBatch struct{ store.Store }

func (s manualBatch) AddWorker(job store.JobSpec, w store.Worker) func() {
	if job.Of == store.NameBatchJob {
		return func() {}
	}
	return s.Store.AddWorker(job, w)
}

const (
	untag             = "<S3DeleteObjectTagging/>"
	withReport        = "<Report><Enabled>true</Enabled><Bucket>arn:aws:s3:::jobs</Bucket><Prefix>r</Prefix><Format>Report_CSV_20180820</Format></Report>"
	needsConfirmation = "<ConfirmationRequired>true</ConfirmationRequired>"
)

func tagWith(value string) string {
	return "<S3PutObjectTagging><TagSet><member><Key>k</Key><Value>" + value + "</Value></member></TagSet></S3PutObjectTagging>"
}

// manifest stores rows of bucket, key and version, and returns the element that names them.
func (s *batchPeer) manifest(rows string) string {
	return s.stored("<Format>S3BatchOperations_CSV_20180820</Format><Fields><member>Bucket</member><member>Key</member><member>VersionId</member></Fields>", rows)
}

func (s *batchPeer) stored(spec, content string) string {
	s.made++
	path := fmt.Sprint("jobs/manifest", s.made)
	h, _ := s.must(put, "/"+path, content)
	return "<Manifest><Spec>" + spec + "</Spec><Location><ObjectArn>arn:aws:s3:::" + path + "</ObjectArn><ETag>" + h.Get("ETag") + "</ETag></Location></Manifest>"
}

func (s *batchPeer) request(operation string, more ...string) string {
	s.made++
	return fmt.Sprintf(`<CreateJobRequest xmlns="%s"><Operation>%s</Operation><ClientRequestToken>%d</ClientRequestToken><RoleArn>%s</RoleArn>%s</CreateJobRequest>`,
		controlNamespace, operation, s.made, s.role, strings.Join(more, ""))
}

func (s *batchPeer) call(method, path, body string) string {
	_, doc := s.control(s.key, method, path, body)
	return doc
}

func (s *batchPeer) create(operation string, more ...string) (id string) {
	s.t.Helper()
	doc := s.call(post, "jobs", s.request(operation, more...))
	require.NotEmpty(s.t, element(doc, "JobId"), doc)
	return element(doc, "JobId")
}

func (s *batchPeer) work() { require.NoError(s.t, s.workUntil(s.t.Context())) }

// workUntil runs jobs until none can go on, or one fails.
func (s *batchPeer) workUntil(ctx context.Context) error {
	for {
		next, err := schedule.RunAll(ctx, s.mem, s.gateway.batch.ControlJob(), s.gateway.batch.TaskJob())
		if err != nil || next != schedule.Again {
			return err
		}
	}
}

// state returns a job's status, its tasks, how many have succeeded and failed, and why it has.
func (s *batchPeer) state(id string) string {
	doc := s.call(get, "jobs/"+id, "")
	var words []string
	for _, name := range []string{"Status", "TotalNumberOfTasks", "NumberOfTasksSucceeded", "NumberOfTasksFailed", "FailureCode", "Code"} {
		words = append(words, element(doc, name))
	}
	return strings.TrimSpace(strings.Join(words, " "))
}

func (s *batchPeer) run(operation string, more ...string) string {
	id := s.create(operation, more...)
	s.work()
	return s.state(id)
}

// results returns the rows of a job's report.
func (s *batchPeer) results(id string) (rows []string) {
	var index struct {
		Results []struct{ TaskExecutionStatus, MD5Checksum, Key string }
	}
	require.NoError(s.t, json.Unmarshal(s.get("jobs", "r/job-"+id+"/manifest.json"), &index))
	for _, r := range index.Results {
		text := s.get("jobs", r.Key)
		require.Equal(s.t, fmt.Sprintf("%x", md5.Sum(text)), r.MD5Checksum)
		require.Contains(s.t, string(text), ","+r.TaskExecutionStatus+",")
		rows = append(rows, strings.Split(strings.TrimSpace(string(text)), "\n")...)
	}
	return rows
}

func TestBatchOperations(t *testing.T) {
	s := newBatchPeer(t)
	const done = "Complete 1 1 0"
	old := s.write("/src/a%20b%2Cc", "old", "X-Amz-Meta-M", "kept")
	s.write("/src/a%20b%2Cc", "new")
	_, id, _ := strings.Cut(old, "=")
	current, version := s.manifest("src,a+b%2Cc,\r\n"), s.manifest("\ufeff\n\"src\",\"a%20b,c\","+id)

	require.Equal(t, done, s.run(tagWith("v"), version))
	require.Equal(t, "v", s.tag(old)+s.tag("/src/a%20b%2Cc?"))
	copyTo := "<S3PutObjectCopy><TargetResource>arn:aws:s3:::jobs</TargetResource><TargetKeyPrefix>p</TargetKeyPrefix>%s</S3PutObjectCopy>"
	require.Equal(t, done, s.run(fmt.Sprintf(copyTo, "<StorageClass>STANDARD_IA</StorageClass>"), version))
	h, data := s.must(get, "/jobs/p/a%20b%2Cc", "")
	require.Equal(t, "old kept STANDARD_IA v", data+" "+h.Get("X-Amz-Meta-M")+" "+h.Get("X-Amz-Storage-Class")+" "+s.tag("/jobs/p/a%20b%2Cc?"))
	require.Equal(t, done, s.run(fmt.Sprintf(copyTo, "<NewObjectTagging/><NewObjectMetadata><UserMetadata><entry><key>m</key><value>other</value></entry></UserMetadata></NewObjectMetadata>"), version))
	h, _ = s.must(head, "/jobs/p/a%20b%2Cc", "")
	require.Equal(t, "other", h.Get("X-Amz-Meta-M")+s.tag("/jobs/p/a%20b%2Cc?"))
	require.Equal(t, done, s.run(untag, version))
	require.Empty(t, s.tag(old))

	hold := "<S3PutObjectLegalHold><LegalHold><Status>%s</Status></LegalHold></S3PutObjectLegalHold>"
	erase := "<LambdaInvoke><FunctionArn>" + batch.DeleteFunction + "</FunctionArn></LambdaInvoke>"
	require.Equal(t, done, s.run(fmt.Sprintf(hold, "ON"), version))
	require.Equal(t, "Complete 1 0 1", s.run(erase, version))
	require.Equal(t, done, s.run(fmt.Sprintf(hold, "OFF"), version))
	require.Equal(t, done, s.run("<S3PutObjectRetention><Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2999-01-01T00:00:00Z</RetainUntilDate></Retention></S3PutObjectRetention>", version))
	require.Equal(t, "Complete 1 0 1", s.run(erase, version))
	require.Equal(t, done, s.run("<S3PutObjectRetention><BypassGovernanceRetention>true</BypassGovernanceRetention><Retention/></S3PutObjectRetention>", version))

	s.write("/src/cold", "x", "X-Amz-Storage-Class", "DEEP_ARCHIVE")
	require.Equal(t, done, s.run("<S3InitiateRestoreObject><ExpirationInDays>1</ExpirationInDays><GlacierJobTier>BULK</GlacierJobTier></S3InitiateRestoreObject>", s.manifest("src,cold,")))
	h, _ = s.must(head, "/src/cold", "")
	require.Equal(t, `ongoing-request="true"`, h.Get("X-Amz-Restore"))

	s.versioned("dst")
	s.replicate("src", toBucket(toDst))
	require.Equal(t, done, s.run("<S3ReplicateObject/>", version))
	s.drained("src")
	require.Equal(t, "old", string(s.get("dst", "a b,c")))

	require.Equal(t, done, s.run(erase, version))
	require.Equal(t, done, s.run(erase, current))
	require.Len(t, s.history("src"), 3, "the newer version, a marker, and the archived object")
}

func TestBatchTasksHaveTheRightsOfTheCreator(t *testing.T) {
	s := newBatchPeer(t)
	s.write("/src/mine", "x")
	bob := &peer{env: &env{t: t, server: s.server, key: s.user("bob")}}
	bob.must(put, "/bobs", "")
	bob.must(put, "/bobs/k", "x")
	id := s.create(tagWith("v"), withReport, s.manifest("src,mine,\nbobs,k,\nsrc,no+such,"))
	s.work()
	require.Equal(t, "Complete 3 1 2", s.state(id))
	require.Equal(t, []string{
		"bobs,k,,failed,403,AccessDenied,Access Denied",
		"src,no%20such,,failed,404,NoSuchKey,The specified key does not exist.",
		"src,mine,,succeeded,200,,Successful",
	}, s.results(id))
	require.Empty(t, bob.tag("/bobs/k?"))

	for _, request := range []string{"GET jobs/" + id, "POST jobs/" + id + "/status?requestedJobStatus=Cancelled", "POST jobs/" + id + "/priority?priority=1"} {
		method, path, _ := strings.Cut(request, " ")
		resp, _ := s.control(bob.key, method, path, "")
		require.Equal(t, http.StatusNotFound, resp.StatusCode, request)
	}
	_, doc := s.control(bob.key, get, "jobs", "")
	require.NotContains(t, doc, id)
	bobs := s.world().Role("bob", trusting(iam.BatchService), iamtest.Inline(iamtest.All))
	_, doc = s.control(bob.key, post, "jobs", strings.Replace(s.request(untag, s.manifest("src,mine,")), s.role, bobs, 1))
	s.work()
	_, doc = s.control(bob.key, get, "jobs/"+element(doc, "JobId"), "")
	require.Equal(t, "ManifestNotReadable", element(doc, "FailureCode"))
}

func TestBadJobsDoNothing(t *testing.T) {
	s := newBatchPeer(t)
	v := s.write("/src/k", "x")
	good := s.manifest("src,k,")
	for doc, want := range map[string]string{
		s.request("", good):                                                              "BadRequestException",
		s.request(untag+tagWith("v"), good):                                              "BadRequestException",
		s.request(untag):                                                                 "BadRequestException",
		s.request(untag, "<ManifestGenerator/>"):                                         "NotImplemented",
		s.request(untag, good, "<Priority>-1</Priority>"):                                "BadRequestException",
		s.request(untag, good, "<Report><Enabled>true</Enabled></Report>"):               "BadRequestException",
		s.request("<LambdaInvoke><FunctionArn>arn:f</FunctionArn></LambdaInvoke>", good): "BadRequestException",
		s.request(untag, strings.Replace(good, ">Key<", ">Ignore<", 1)):                  "BadRequestException",
		s.request(untag, good, "<Nonsense/>"):                                            "MalformedXML",
	} {
		require.Equal(t, want, element(s.call(post, "jobs", doc), "Code"), doc)
	}
	require.NotContains(t, s.call(get, "jobs", ""), "JobId")

	for _, last := range []string{"src,,", "src,k", "src,%zz,", "src/k,k,", `"src,k,`, "src," + strings.Repeat("k", 70_000) + ","} {
		require.Equal(t, "Failed 0 0 0 InvalidManifestContent", s.run(tagWith("v"), s.manifest("src,k,\n"+last)), "%.20s", last)
	}
	require.Equal(t, "Failed 0 0 0 InvalidManifestContent", s.run(tagWith("v"), s.manifest("")))
	require.Equal(t, "Failed 0 0 0 ManifestETagMismatch", s.run(tagWith("v"), strings.Replace(good, `<ETag>"`, `<ETag>"0`, 1)))
	require.Equal(t, "Failed 0 0 0 ReportNotWritable", s.run(tagWith("v"), good, strings.Replace(withReport, ":::jobs", ":::absent", 1)))
	require.Empty(t, s.tag(v))
}

func TestJobsAreConfirmedCancelledListedAndExpired(t *testing.T) {
	s := newBatchPeer(t)
	v := s.write("/src/k", "x")
	list := s.manifest("src,k,")
	request := s.request(tagWith("confirmed"), list, needsConfirmation)
	first := element(s.call(post, "jobs", request), "JobId")
	require.Equal(t, first, element(s.call(post, "jobs", request), "JobId"))
	require.Equal(t, "IdempotencyException", element(s.call(post, "jobs", strings.Replace(request, "confirmed", "other", 1)), "Code"))
	cancelled, forgotten := s.create(untag, list, needsConfirmation), s.create(untag, list, needsConfirmation)
	s.work()
	require.Equal(t, "Suspended 1 0 0", s.state(first)+s.tag(v))

	become := func(id, status string) string {
		doc := s.call(post, "jobs/"+id+"/status?requestedJobStatus="+status, "")
		return element(doc, "Status") + element(doc, "Code")
	}
	require.Equal(t, "Ready Cancelled", become(first, "Ready")+" "+become(cancelled, "Cancelled"))
	s.work()
	require.Equal(t, "Complete 1 1 0 confirmed", s.state(first)+" "+s.tag(v))
	require.Equal(t, "JobStatusException JobStatusException", become(first, "Cancelled")+" "+become(cancelled, "Ready"))

	page := s.call(get, "jobs?maxResults=1&jobStatuses=Complete&jobStatuses=Suspended", "")
	require.Equal(t, forgotten+" S3DeleteObjectTagging", element(page, "JobId")+" "+element(page, "Operation"))
	page = s.call(get, "jobs?jobStatuses=Complete&jobStatuses=Suspended&nextToken="+element(page, "NextToken"), "")
	require.Equal(t, first, element(page, "JobId")+element(page, "NextToken"))

	expire := func(days time.Duration) {
		jobs := batch.Jobs{Names: s.mem, Now: func() time.Time { return s.now().Add(days * 24 * time.Hour) }}
		_, err := schedule.RunAll(t.Context(), s.mem, batch.NewWorker(jobs, nil, nil).ControlJob())
		require.NoError(t, err)
	}
	expire(31)
	require.Equal(t, "Complete 1 1 0, Failed 1 0 0 JobNotConfirmed", s.state(first)+", "+s.state(forgotten))
	expire(91)
	require.Equal(t, "NotFoundException, Failed 1 0 0 JobNotConfirmed", s.state(first)+", "+s.state(forgotten))
}

func TestJobOfTheHighestPriorityRunsFirst(t *testing.T) {
	s := newBatchPeer(t)
	v := s.write("/src/k", "x")
	list := s.manifest("src,k,")
	s.create(tagWith("low"), list, "<Priority>1</Priority>")
	s.create(tagWith("high"), list, "<Priority>5</Priority>")
	raised := s.create(tagWith("raised"), list)
	require.Equal(t, "9", element(s.call(post, "jobs/"+raised+"/priority?priority=9", ""), "Priority"))
	s.work()
	require.Equal(t, "low", s.tag(v), "the last has the last word")
}

// inventory stores files of rows as an inventory does, and returns the element that names it.
func (s *batchPeer) inventory(files ...string) string {
	var entries []string
	for i, rows := range files {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		fmt.Fprint(w, rows)
		require.NoError(s.t, w.Close())
		s.must(put, fmt.Sprint("/jobs/data", i), b.String())
		entries = append(entries, fmt.Sprintf(`{"key":"data%d","size":%d,"MD5checksum":"%x"}`, i, b.Len(), md5.Sum(b.Bytes())))
	}
	return s.stored("<Format>S3InventoryReport_CSV_20161130</Format>", `{"fileFormat":"CSV","fileSchema":"Bucket, Key, Size","files":[`+strings.Join(entries, ",")+`]}`)
}

func TestInventoryThatChangesFailsItsJob(t *testing.T) {
	s := newBatchPeer(t)
	v := s.write("/src/k", "x")
	list := s.inventory(`"src","other","1"`)
	waiting := s.create(tagWith("v"), list, needsConfirmation)
	s.work()
	s.inventory(`"src","k","1"`)
	s.call(post, "jobs/"+waiting+"/status?requestedJobStatus=Ready", "")
	require.Equal(t, "Failed 0 0 0 InvalidManifestContent", s.run(tagWith("v"), list))
	require.Equal(t, "Failed 1 0 0 ManifestETagMismatch", s.state(waiting)+s.tag(v))
}

func TestJobIsResumedFromItsCursor(t *testing.T) {
	for _, format := range []string{"csv", "inventory"} {
		t.Run(format, func(t *testing.T) {
			s := newBatchPeer(t)
			s.write("/src/k", "x")
			list := s.manifest(strings.Repeat("src,k,\n", 1299) + "src,last,")
			if format == "inventory" {
				list = s.inventory(strings.Repeat("src,k,1\n", 100), "", strings.Repeat("src,k,1\n", 1199)+"src,last,1")
			}
			id := s.create(untag, list, withReport)
			ctx, die := context.WithCancel(t.Context())
			var commands atomic.Int64
			s.faults.set(func(f *faults) {
				f.do = func() error {
					if commands.Add(1) == 1100 {
						die()
					}
					return nil
				}
			})
			require.ErrorIs(t, s.workUntil(ctx), context.Canceled)
			s.work()
			require.Equal(t, "Active 1300 1000 0", s.state(id), "it is the dead one's until the lease is over")

			s.ahead.Add(int64(time.Minute))
			s.work()
			require.Equal(t, "Complete 1300 1299 1", s.state(id))
			require.Less(t, commands.Load(), int64(1500), "only the second slice is repeated")
			require.Len(t, s.results(id), 1300)
		})
	}
}

func TestRunningJobIsCancelledOrGivenUp(t *testing.T) {
	s := newBatchPeer(t)
	s.write("/src/k", "x")
	require.Equal(t, "Failed 1001 0 1000 TaskFailureThresholdExceeded", s.run(untag, s.manifest(strings.Repeat("absent,k,\n", 1001))))

	id := s.create(untag, s.manifest(strings.Repeat("src,k,\n", 1001)), withReport)
	var once atomic.Bool
	s.faults.set(func(f *faults) {
		f.do = func() error {
			if once.CompareAndSwap(false, true) {
				_, err := s.gateway.batch.Jobs.SetStatus(t.Context(), s.aliceID(), id, batch.Cancelled, "")
				return err
			}
			return nil
		}
	})
	s.work()
	done := len(s.results(id))
	require.LessOrEqual(t, done, 1000)
	require.Equal(t, fmt.Sprintf("Cancelled 1001 %d 0", done), s.state(id))
}

// An inventory leaves the id of a null version out, which must not be taken for the current one.
func TestAJobTakesAnInventoryAsItIsWritten(t *testing.T) {
	s := newBatchPeer(t)
	s.reportsBucket()
	s.put(s.bucket("source"), "a b", []byte("null"))
	s.must(put, "/source?versioning", versioningOn)
	current := s.write("/source/a%20b", "current")
	s.putInventory("source", inventoryOf("all", "CSV", "All"))
	s.awaitReport("all")
	_, list := s.must(get, "/reports?prefix=inv/source/all/2", "")
	index := strings.TrimSuffix(element(list, "Key"), "checksum") + "json"
	h, _ := s.must(head, "/reports/"+index, "")
	require.Equal(t, "Complete 2 2 0", s.run(tagWith("v"), "<Manifest><Spec><Format>S3InventoryReport_CSV_20161130</Format></Spec>"+
		"<Location><ObjectArn>arn:aws:s3:::reports/"+index+"</ObjectArn><ETag>"+h.Get("ETag")+"</ETag></Location></Manifest>"))
	require.Equal(t, "v v", s.tag("/source/a%20b?versionId=null")+" "+s.tag(current))
}
