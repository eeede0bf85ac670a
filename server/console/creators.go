package console

import (
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// creation describes the ARNs of what an action creates.
type creation struct {
	kind  string // how their last field begins
	named bool   // the user chooses the rest of it
}

var creations = map[string]creation{
	"s3:CreateBucket":        {"", true},
	"iam:CreateUser":         {"user/", true},
	"iam:CreateGroup":        {"group/", true},
	"iam:CreateRole":         {"role/", true},
	"iam:CreatePolicy":       {"policy/", true},
	"ec2:CreateVolume":       {"volume/", false},
	"kms:CreateKey":          {"key/", false},
	efs + "CreateFileSystem": {"file-system/", false},
}

// admitsNew reports whether a policy's resource can match what an action creates. It is true of any
// other action.
func (v *visit) admitsNew(action, resource string) bool {
	c, creates := creations[action]
	if !creates {
		return true
	}
	resource = v.substitute(resource)
	arn := strings.SplitN(resource, ":", 6)
	if len(arn) < 6 {
		return true
	}
	name := arn[5]
	literal := name[:strings.IndexAny(name+"*", "*?")]
	switch isBucket := c.kind == ""; {
	case isBucket && strings.Contains(name, "/"):
		return false
	case literal != name:
		return strings.HasPrefix(literal, c.kind) || strings.HasPrefix(c.kind, literal)
	case isBucket:
		return !v.bucketExists(name)
	}
	return c.named && strings.HasPrefix(name, c.kind) && !policy.Match(resource, v.who.ARN())
}

// bucketExists is false if that is not known.
func (v *visit) bucketExists(name string) bool {
	_, err := v.S3.HeadBucket(v.ctx, &s3.HeadBucketInput{Bucket: &name})
	return err == nil || statusOf(err) == http.StatusForbidden
}
