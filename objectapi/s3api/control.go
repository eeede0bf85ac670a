package s3api

import (
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// S3 Control is the API of what belongs to an account rather than to a bucket. It is signed
// as S3 is and takes the same path through the gateway. Its requests are told by their path
// together with the header that names the account, so a bucket may be named v20180820. The
// host says nothing: clients put the account before whichever name they were given.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_Operations_AWS_S3_Control.html
const (
	controlPrefix    = "/v20180820/"
	controlNamespace = "http://awss3control.amazonaws.com/doc/2018-08-20/"
	accountHeader    = "X-Amz-Account-Id"
)

// controlRoute is how an operation of S3 Control is asked for: by method and by the path
// behind controlPrefix, whose second segment may be "*" for the name of a resource.
type controlRoute struct{ method, path string }

// controlOperations is the table of what is offered of S3 Control.
var controlOperations = map[controlRoute]*operation{
	{get, "tags/*"}:    {"ListTagsForResource", scopeRead, (*request).listTagsForResource},
	{post, "tags/*"}:   {"TagResource", scopeWrite, (*request).tagResource},
	{remove, "tags/*"}: {"UntagResource", scopeWrite, (*request).untagResource},

	{get, "configuration/publicAccessBlock"}:    {"GetAccountPublicAccessBlock", scopeUser, (*request).getAccountBlock},
	{put, "configuration/publicAccessBlock"}:    {"PutAccountPublicAccessBlock", scopeUser, (*request).putAccountBlock},
	{remove, "configuration/publicAccessBlock"}: {"DeleteAccountPublicAccessBlock", scopeUser, (*request).deleteAccountBlock},

	{post, "jobs"}:            {"CreateJob", scopeUser, (*request).createJob},
	{get, "jobs"}:             {"ListJobs", scopeUser, (*request).listJobs},
	{get, "jobs/*"}:           {"DescribeJob", scopeUser, (*request).describeJob},
	{post, "jobs/*/status"}:   {"UpdateJobStatus", scopeUser, (*request).updateJobStatus},
	{post, "jobs/*/priority"}: {"UpdateJobPriority", scopeUser, (*request).updateJobPriority},
}

func (q *request) isControl() bool {
	return strings.HasPrefix(q.path, controlPrefix) && q.r.Header.Get(accountHeader) != ""
}

// findControlOperation is findOperation for S3 Control. The request addresses a bucket only
// if its resource is the ARN of one.
func (q *request) findControlOperation() (*operation, error) {
	q.endpoint, q.bucket, q.key = controlEndpoint, "", ""
	path := q.path[len(controlPrefix):]
	op := controlOperations[controlRoute{q.r.Method, path}]
	if segments := strings.Split(path, "/"); len(segments) > 1 && (op == nil || segments[1] == "*") {
		q.resource, segments[1] = segments[1], "*"
		op = controlOperations[controlRoute{q.r.Method, strings.Join(segments, "/")}]
	}
	if op == nil {
		return unoffered, notImplemented("The operation " + q.r.Method + " " + q.path + " of S3 Control")
	}
	if name, ok := strings.CutPrefix(q.resource, "arn:aws:s3:::"); ok {
		q.bucket = name
	}
	return op, nil
}

// checkAccount refuses a request of S3 Control that names an account other than its caller's.
func (q *request) checkAccount() error {
	switch {
	case q.who == nil:
		return s3err.New(s3err.AccessDenied)
	case q.header(accountHeader) != q.who.AccountID():
		return s3err.Msg(s3err.AccessDenied, "The request names an account that is not yours. Yours is "+q.who.AccountID()+".")
	}
	return nil
}

// controlErrorDoc returns the body of an error of S3 Control.
func (q *request) controlErrorDoc(e *s3err.Error) *s3xml.Writer {
	w := s3xml.NewBareWriter("ErrorResponse")
	w.Open("Error")
	w.Text("Code", string(e.Code))
	w.Text("Message", e.Message)
	for _, f := range e.Fields {
		w.Text(f.Name, f.Value)
	}
	w.Text("AccountId", q.header(accountHeader))
	w.Close()
	w.Text("RequestId", q.id)
	w.Text("HostId", q.hostID())
	return w
}
