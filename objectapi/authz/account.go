package authz

import (
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/acl"
)

// ofAccount has the actions of the operations that are about no bucket which exists.
var ofAccount = byOperation(map[string]string{
	"ListAllMyBuckets":            "ListBuckets",
	"CreateBucket":                "CreateBucket",
	"GetAccountPublicAccessBlock": "GetAccountPublicAccessBlock",
	"PutAccountPublicAccessBlock": "PutAccountPublicAccessBlock DeleteAccountPublicAccessBlock",
	"CreateJob":                   "CreateJob",
	"ListJobs":                    "ListJobs",
	"DescribeJob":                 "DescribeJob",
	"UpdateJobStatus":             "UpdateJobStatus",
	"UpdateJobPriority":           "UpdateJobPriority",
})

// AccountActionsOf is [ActionsOf] for an operation on the caller's account. tagged says that it
// makes a bucket with tags.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_CreateBucket.html
func AccountActionsOf(operation string, h http.Header, tagged bool) []string {
	if operation != "CreateBucket" {
		return ofAccount[operation]
	}
	actions := []string{"s3:CreateBucket"}
	const self = "self" // whoever asks: a canned ACL names him alone, or others too
	if list, _ := acl.FromHeaders(h, self, self); !list.Only(self) {
		actions = append(actions, "s3:PutBucketAcl")
	}
	if headerValue(h, "x-amz-object-ownership") != "" {
		actions = append(actions, "s3:PutBucketOwnershipControls")
	}
	if strings.EqualFold(headerValue(h, "x-amz-bucket-object-lock-enabled"), "true") {
		actions = append(actions, "s3:PutBucketObjectLockConfiguration", "s3:PutBucketVersioning")
	}
	if tagged {
		actions = append(actions, "s3:TagResource")
	}
	return actions
}

// AccountResource returns the [Question.Resource] of such an operation; "" for CreateBucket. job
// is the id that the request names, if any.
func AccountResource(operation, region, owner, job string) string {
	switch {
	case operation == "CreateBucket":
		return ""
	case operation == "ListBuckets":
		return ARNPrefix + "*"
	case job != "":
		return JobARN(region, owner, job)
	}
	return "*"
}

// JobARN returns the name of a batch job in policies.
func JobARN(region, owner, id string) string {
	return "arn:aws:s3:" + region + ":" + iam.AccountID(owner) + ":job/" + id
}
