package batch

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// maxRequest bounds a CreateJobRequest, in bytes. Every node keeps a copy of every job.
const maxRequest = 16 << 10

// Request is a CreateJobRequest: what a job is to do.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_control_CreateJob.html
type Request struct {
	ConfirmationRequired bool      `xml:"ConfirmationRequired"`
	Operation            Operation `xml:"Operation"`
	Report               Report    `xml:"Report"`
	Token                string    `xml:"ClientRequestToken"`
	Manifest             Manifest  `xml:"Manifest"`
	Description          string    `xml:"Description"`
	Priority             int       `xml:"Priority"`
	RoleArn              string    `xml:"RoleArn"`
}

// Manifest is the object that lists a job's objects.
type Manifest struct {
	Spec struct {
		Format string   `xml:"Format"`
		Fields []string `xml:"Fields>member"`
	} `xml:"Spec"`
	Location struct {
		ObjectArn string `xml:"ObjectArn"`
		VersionID string `xml:"ObjectVersionId,omitempty"`
		ETag      string `xml:"ETag"`
	} `xml:"Location"`
}

// Report says whether and where the results of the tasks are written.
type Report struct {
	Bucket  string `xml:"Bucket,omitempty"`
	Format  string `xml:"Format,omitempty"`
	Enabled bool   `xml:"Enabled"`
	Prefix  string `xml:"Prefix,omitempty"`
	Scope   string `xml:"ReportScope,omitempty"`
	Owner   string `xml:"ExpectedBucketOwner,omitempty"`
}

const (
	formatCSV       = "S3BatchOperations_CSV_20180820"
	formatInventory = "S3InventoryReport_CSV_20161130"
	formatReport    = "Report_CSV_20180820"
	allTasks        = "AllTasks"
	failedTasksOnly = "FailedTasksOnly"
)

// unoffered are elements of a request, and of its Operation, that AWS has and Cairn has not.
var unoffered = []string{"ManifestGenerator", "Tags", "S3PutObjectAcl", "S3ComputeObjectChecksum", "S3UpdateObjectEncryption"}

// ParseRequest reads and checks a CreateJobRequest. Errors are [s3err.Error]s.
func ParseRequest(doc []byte) (*Request, error) {
	if len(doc) > maxRequest {
		return nil, badRequest("The request can have at most %d bytes.", maxRequest)
	}
	if root, err := s3xml.Parse(doc); err == nil {
		for _, name := range unoffered {
			if op := root.Child("Operation"); root.Child(name) != nil || op != nil && op.Child(name) != nil {
				return nil, s3err.Msg(s3err.NotImplemented, name+" of a job is not supported by this version of Cairn.")
			}
		}
	}
	r := &Request{}
	if err := s3xml.Unmarshal(doc, "CreateJobRequest", r); err != nil {
		return nil, err
	}
	switch {
	case r.Token == "" || len(r.Token) > 64:
		return nil, badRequest("ClientRequestToken must have 1 to 64 characters.")
	case !strings.HasPrefix(r.RoleArn, "arn:"):
		return nil, badRequest("RoleArn must be an ARN.")
	case len(r.Description) > 256:
		return nil, badRequest("Description can have at most 256 characters.")
	}
	return r, cmp.Or(checkPriority(r.Priority), r.Operation.check(), r.Manifest.check(), r.Report.check())
}

func badRequest(format string, args ...any) error {
	return s3err.Msg(s3err.BadRequestException, fmt.Sprintf(format, args...))
}

func checkPriority(p int) error {
	if p < 0 || p > 1<<31-1 {
		return badRequest("Priority must be between 0 and 2147483647.")
	}
	return nil
}

// cutARN returns the bucket and the key that an ARN names; both are empty if it is none of S3.
func cutARN(arn string) (bucket, key string) {
	if path, ok := strings.CutPrefix(arn, "arn:aws:s3:::"); ok {
		bucket, key, _ = strings.Cut(path, "/")
	}
	return bucket, key
}

func isBucketARN(arn string) bool {
	bucket, key := cutARN(arn)
	return bucket != "" && key == ""
}

func (m *Manifest) check() error {
	bucket, key := cutARN(m.Location.ObjectArn)
	switch {
	case bucket == "" || key == "":
		return badRequest("The manifest's ObjectArn must be arn:aws:s3:::BUCKET/KEY.")
	case strings.Trim(m.Location.ETag, `"*`) == "":
		return badRequest("The manifest's ETag must be given.")
	case m.Spec.Format == formatInventory:
		return nil
	case m.Spec.Format != formatCSV:
		return badRequest("The manifest's Format must be %s or %s.", formatCSV, formatInventory)
	}
	unknown := func(f string) bool { return !slices.Contains([]string{"Ignore", "Bucket", "Key", "VersionId"}, f) }
	if _, ok := columnsOf(m.Spec.Fields); !ok || slices.ContainsFunc(m.Spec.Fields, unknown) {
		return badRequest("The manifest's Fields must have Bucket and Key, and may have VersionId and Ignore.")
	}
	return nil
}

func (r *Report) check() error {
	switch {
	case !r.Enabled:
	case !isBucketARN(r.Bucket):
		return badRequest("The report's Bucket must be arn:aws:s3:::BUCKET.")
	case r.Format != formatReport:
		return badRequest("The report's Format must be %s.", formatReport)
	case r.Scope != "" && r.Scope != allTasks && r.Scope != failedTasksOnly:
		return badRequest("The ReportScope must be %s or %s.", allTasks, failedTasksOnly)
	case len(r.Prefix) > 512:
		return badRequest("The report's Prefix can have at most 512 characters.")
	}
	return nil
}
