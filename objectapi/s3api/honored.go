package s3api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

const (
	objectReads  = "GetObject HeadObject GetObjectAttributes Website "
	objectWrites = "PutObject CopyObject CompleteMultipartUpload "
	objectCopies = "CopyObject UploadPartCopy"

	expectedOwnerHeader = "X-Amz-Expected-Bucket-Owner"
)

// honoredHeaders has the headers that narrow a request, and the operations that honor each. Any other
// operation refuses the header, because to skip it would do more than the client asked for.
var honoredHeaders = operationLists(map[string]string{
	"If-Match":            objectReads + objectWrites + "RenameObject DeleteObject",
	"If-None-Match":       objectReads + objectWrites + "RenameObject",
	"If-Modified-Since":   objectReads + "RenameObject",
	"If-Unmodified-Since": objectReads + "RenameObject",

	"X-Amz-If-Match-Size":               "DeleteObject",
	"X-Amz-If-Match-Last-Modified-Time": "DeleteObject",

	"X-Amz-Copy-Source-If-Match":            objectCopies,
	"X-Amz-Copy-Source-If-None-Match":       objectCopies,
	"X-Amz-Copy-Source-If-Modified-Since":   objectCopies,
	"X-Amz-Copy-Source-If-Unmodified-Since": objectCopies,
	"X-Amz-Source-Expected-Bucket-Owner":    objectCopies,
	"X-Amz-Copy-Source-Range":               "UploadPartCopy",

	"X-Amz-Rename-Source":                     "RenameObject",
	"X-Amz-Rename-Source-If-Match":            "RenameObject",
	"X-Amz-Rename-Source-If-None-Match":       "RenameObject",
	"X-Amz-Rename-Source-If-Modified-Since":   "RenameObject",
	"X-Amz-Rename-Source-If-Unmodified-Since": "RenameObject",

	"X-Amz-Mp-Object-Size": "CompleteMultipartUpload",
	offsetHeader:           "PutObject",
	"Content-Range":        "", // RFC 9110 14.5: a part must not be stored as the whole
})

// honoredParams is the same for the query parameters that select a version or a part.
var honoredParams = operationLists(map[string]string{
	"partNumber": "GetObject HeadObject UploadPart UploadPartCopy",
	"versionId": "GetObject HeadObject GetObjectAttributes SelectObjectContent DeleteObject RestoreObject " +
		"GetObjectAcl PutObjectAcl GetObjectTagging PutObjectTagging DeleteObjectTagging GetObjectRetention " +
		"PutObjectRetention GetObjectLegalHold PutObjectLegalHold UpdateObjectEncryption InitiateReplication",
})

// cacheValidators only let a GET or HEAD be answered with less. The full response is always correct, so
// they are never refused there.
var cacheValidators = []string{"If-None-Match", "If-Modified-Since", "If-Range"}

func operationLists(table map[string]string) map[string][]string {
	lists := make(map[string][]string, len(table))
	for name, list := range table {
		lists[name] = strings.Fields(list)
	}
	return lists
}

// narrows reports whether a header narrows a request. That includes conditions that no operation has.
func narrows(name string) bool {
	if strings.HasPrefix(name, metaPrefix) {
		return false
	}
	_, listed := honoredHeaders[name]
	return listed || name == expectedOwnerHeader || strings.HasPrefix(name, "If-") || strings.HasPrefix(name, "X-Amz-Object-Lock-Event-Hold") ||
		strings.HasPrefix(name, "X-Amz-") && strings.Contains(name, "-If-")
}

// honors reports whether the request's operation honors a header that narrows it.
func (q *request) honors(name string) bool {
	return name == expectedOwnerHeader || slices.Contains(honoredHeaders[name], q.op.name)
}

// refuseUnhonored refuses the headers and parameters that narrow the request, unless its operation
// honors them and they can be read.
func (q *request) refuseUnhonored() error {
	if q.r.Method == http.MethodOptions {
		return nil // RFC 9110 13.2.1; and a preflight has the URL of another request
	}
	for name, values := range q.r.Header {
		if err := q.checkNarrowing(name, values); err != nil {
			return err
		}
	}
	if q.endpoint == websiteEndpoint {
		return nil // the query is the page's
	}
	for _, p := range q.query {
		if ops, listed := honoredParams[p.Name]; listed && !slices.Contains(ops, q.op.name) {
			return invalidArgument(p.Name, p.Value, q.op.name+" does not accept the parameter "+p.Name+".")
		}
	}
	return nil
}

func (q *request) checkNarrowing(name string, values []string) error {
	reads := q.r.Method == get || q.r.Method == head
	if !narrows(name) || reads && slices.Contains(cacheValidators, name) {
		return nil
	}
	shown, value := strings.ToLower(name), strings.TrimSpace(strings.Join(values, ","))
	switch {
	case !q.honors(name):
		return unhonored(q.op.name, shown)
	case value == "":
		return invalidArgument(shown, value, "The header "+shown+" is empty. Give it a value, or leave it out.")
	case len(values) > 1 && !strings.HasSuffix(name, "-Match"):
		return invalidArgument(shown, value, "The header "+shown+" can be sent only once.")
	case !reads && strings.HasSuffix(name, "-Since") && q.dateHeader(name).IsZero():
		return invalidArgument(shown, value, "The header "+shown+" must be a date such as "+http.TimeFormat+".")
	}
	return nil
}

func unhonored(operation, name string) error {
	return s3err.Msg(s3err.NotImplemented, operation+" does not support "+name+", so nothing was done.").With("Header", name)
}
