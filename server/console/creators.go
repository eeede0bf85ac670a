package console

import (
	"net/http"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// namedKinds are the actions that create what the user names, with how the last field of its ARN begins.
var namedKinds = map[string]string{
	"s3:CreateBucket":  "",
	"iam:CreateUser":   "user/",
	"iam:CreateGroup":  "group/",
	"iam:CreateRole":   "role/",
	"iam:CreatePolicy": "policy/",
}

// numberedKinds are the actions that create what Cairn gives an ID, likewise.
var numberedKinds = map[string]string{
	"ec2:CreateVolume":       "volume/",
	"kms:CreateKey":          "key/",
	efs + "CreateFileSystem": "file-system/",
}

// admitsNewID reports whether a policy's resource can match what an action of [numberedKinds] creates.
// It is true of any other action.
func admitsNewID(action, resource string) bool {
	kind, creates := numberedKinds[action]
	arn := strings.SplitN(resource, ":", 6)
	if !creates || len(arn) < 6 {
		return true
	}
	return isPattern(arn[5]) && !disjoint(arn[5], kind+"*")
}

// couldName reports whether the policies leave a free name for what an action of [namedKinds] creates.
func (v *visit) couldName(action string, allowed [][]policy.Scope, denied []policy.Scope) bool {
	kind := namedKinds[action]
	prefix := bucketARN("")
	if kind != "" {
		prefix = "arn:aws:iam::" + v.who.AccountID() + ":" + kind
	}
	namesIn := func(s policy.Scope) []string {
		return slices.DeleteFunc(namesAfter(prefix, s.Resources), func(pattern string) bool { return !fitsName(kind, pattern) })
	}
	names := []string{"*"}
	var excluded []string
	for _, s := range denied {
		if s.NotResource {
			names = namesInBoth(names, namesIn(s))
		} else {
			excluded = append(excluded, namesIn(s)...)
		}
	}
	for _, layer := range slices.Concat(allowed, allowed) { // a NotResource may cover only what the later layers leave
		var left []string
		for _, s := range layer {
			if s.NotResource {
				left = append(left, namesNotIn(names, namesIn(s))...)
			} else {
				left = append(left, namesInBoth(names, namesNotIn(namesIn(s), excluded))...)
			}
		}
		slices.Sort(left)
		names = slices.Compact(left)
	}
	return slices.ContainsFunc(namesNotIn(names, excluded), func(name string) bool {
		return isPattern(name) || kind == "" && !v.bucketExists(name) || kind != "" && prefix+name != v.who.ARN()
	})
}

// fitsName reports whether a pattern can match a name that a form takes. Those of IAM have no path.
func fitsName(kind, pattern string) bool {
	if kind != "" {
		return !strings.ContainsAny(pattern, ":/")
	}
	return strings.Trim(pattern, "abcdefghijklmnopqrstuvwxyz0123456789.-*?") == ""
}

// bucketExists is false if that is not known.
func (v *visit) bucketExists(name string) bool {
	_, err := v.S3.HeadBucket(v.ctx, &s3.HeadBucketInput{Bucket: &name})
	return err == nil || statusOf(err) == http.StatusForbidden
}
