package authz

import (
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/acl"
)

// ActionsOf returns the actions that an operation needs, all of them. There are none for
// one that this package does not know, which is for the bucket's account alone.
func ActionsOf(operation string, h http.Header) []string {
	if len(h[replicaHeader]) > 0 && replicating[operation] != nil {
		if h.Get("X-Amz-Tagging") != "" {
			return append(slices.Clone(replicating[operation]), "s3:ReplicateTags")
		}
		return replicating[operation]
	}
	return operations[operation]
}

// operations has the actions of all operations on a bucket or in one.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html
var operations = byOperation(map[string]string{
	"ListBucket":                 "HeadBucket ListObjects ListObjectsV2",
	"ListBucketVersions":         "ListObjectVersions",
	"ListBucketMultipartUploads": "ListMultipartUploads",
	"DeleteBucket":               "DeleteBucket",

	"GetObject":           "GetObject HeadObject SelectObjectContent GetObjectAttributes",
	"GetObjectAttributes": "GetObjectAttributes",
	"PutObject": "PutObject PostObject CopyObject RenameObject " +
		"CreateMultipartUpload UploadPart UploadPartCopy CompleteMultipartUpload",
	"DeleteObject":             "DeleteObject DeleteObjects",
	"AbortMultipartUpload":     "AbortMultipartUpload",
	"ListMultipartUploadParts": "ListParts",
	"InitiateReplication":      "InitiateReplication",
	"RestoreObject":            "RestoreObject",
	"UpdateObjectEncryption":   "UpdateObjectEncryption",
	"GetObjectAcl":             "GetObjectAcl",
	"PutObjectAcl":             "PutObjectAcl",
	"GetObjectTagging":         "GetObjectTagging",
	"PutObjectTagging":         "PutObjectTagging",
	"DeleteObjectTagging":      "DeleteObjectTagging",
	"GetObjectRetention":       "GetObjectRetention",
	"PutObjectRetention":       "PutObjectRetention",
	"GetObjectLegalHold":       "GetObjectLegalHold",
	"PutObjectLegalHold":       "PutObjectLegalHold",

	"GetBucketAbac":                      "GetBucketAbac",
	"PutBucketAbac":                      "PutBucketAbac",
	"GetAccelerateConfiguration":         "GetBucketAccelerateConfiguration",
	"PutAccelerateConfiguration":         "PutBucketAccelerateConfiguration",
	"GetBucketAcl":                       "GetBucketAcl",
	"PutBucketAcl":                       "PutBucketAcl",
	"GetBucketCORS":                      "GetBucketCors",
	"PutBucketCORS":                      "PutBucketCors DeleteBucketCors",
	"GetEncryptionConfiguration":         "GetBucketEncryption",
	"PutEncryptionConfiguration":         "PutBucketEncryption DeleteBucketEncryption",
	"GetIntelligentTieringConfiguration": "GetBucketIntelligentTieringConfiguration ListBucketIntelligentTieringConfigurations",
	"PutIntelligentTieringConfiguration": "PutBucketIntelligentTieringConfiguration DeleteBucketIntelligentTieringConfiguration",
	"GetInventoryConfiguration":          "GetBucketInventoryConfiguration ListBucketInventoryConfigurations",
	"PutInventoryConfiguration":          "PutBucketInventoryConfiguration DeleteBucketInventoryConfiguration",
	"GetLifecycleConfiguration":          "GetBucketLifecycleConfiguration",
	"PutLifecycleConfiguration":          "PutBucketLifecycleConfiguration DeleteBucketLifecycle",
	"GetBucketLocation":                  "GetBucketLocation",
	"GetBucketLogging":                   "GetBucketLogging",
	"PutBucketLogging":                   "PutBucketLogging",
	"GetMetricsConfiguration":            "GetBucketMetricsConfiguration ListBucketMetricsConfigurations",
	"PutMetricsConfiguration":            "PutBucketMetricsConfiguration DeleteBucketMetricsConfiguration",
	"GetBucketNotification":              "GetBucketNotificationConfiguration",
	"PutBucketNotification":              "PutBucketNotificationConfiguration",
	"GetBucketObjectLockConfiguration":   "GetObjectLockConfiguration",
	"PutBucketObjectLockConfiguration":   "PutObjectLockConfiguration",
	"GetBucketOwnershipControls":         "GetBucketOwnershipControls",
	"PutBucketOwnershipControls":         "PutBucketOwnershipControls DeleteBucketOwnershipControls",
	"GetBucketPolicy":                    "GetBucketPolicy GetBucketMigration",
	"PutBucketPolicy":                    "PutBucketPolicy PutBucketMigration",
	"DeleteBucketPolicy":                 "DeleteBucketPolicy",
	"GetBucketPolicyStatus":              "GetBucketPolicyStatus",
	"GetBucketPublicAccessBlock":         "GetPublicAccessBlock",
	"PutBucketPublicAccessBlock":         "PutPublicAccessBlock DeletePublicAccessBlock",
	"GetReplicationConfiguration":        "GetBucketReplication",
	"PutReplicationConfiguration":        "PutBucketReplication DeleteBucketReplication",
	"GetBucketRequestPayment":            "GetBucketRequestPayment",
	"PutBucketRequestPayment":            "PutBucketRequestPayment",
	"GetBucketTagging":                   "GetBucketTagging",
	"PutBucketTagging":                   "PutBucketTagging DeleteBucketTagging",
	"ListTagsForResource":                "ListTagsForResource",
	"TagResource":                        "TagResource",
	"UntagResource":                      "UntagResource",
	"GetBucketVersioning":                "GetBucketVersioning",
	"PutBucketVersioning":                "PutBucketVersioning",
	"GetBucketWebsite":                   "GetBucketWebsite",
	"PutBucketWebsite":                   "PutBucketWebsite",
	"DeleteBucketWebsite":                "DeleteBucketWebsite",
})

// replicaHeader marks the writes of replication, which have actions of their own.
const replicaHeader = "X-Amz-Cairn-Replica"

var replicating = byOperation(map[string]string{
	"ReplicateObject": "PutObject CreateMultipartUpload UploadPart CompleteMultipartUpload AbortMultipartUpload " +
		"PutObjectAcl PutObjectRetention PutObjectLegalHold",
	"ReplicateDelete": "DeleteObject",
	"ReplicateTags":   "PutObjectTagging",
})

// byOperation turns a table of actions with the operations that need them around.
func byOperation(table map[string]string) map[string][]string {
	needs := map[string][]string{}
	for action, names := range table {
		for _, name := range strings.Fields(names) {
			needs[name] = append(needs[name], "s3:"+action)
		}
	}
	return needs
}

// Creates reports whether the actions of an operation make an object, or a part of one.
func Creates(actions []string) bool {
	return len(actions) > 0 && (actions[0] == PutObject || actions[0] == "s3:ReplicateObject")
}

// AboutObject reports whether an action is done to an object that is there, whose owner, ACL
// and tags may therefore decide it.
func AboutObject(action string) bool { return actions[action].traits&seesTags != 0 }

// WithExtras adds to the actions that make an object those for what the headers give it
// besides its bytes. tagged says that it gets tags in another way.
func WithExtras(actions []string, h http.Header, writer, bucketOwner string, tagged bool) []string {
	actions = slices.Clip(actions)
	if list, _ := acl.FromHeaders(h, writer, bucketOwner); !list.Only(writer, bucketOwner) { // the operation refuses a bad one
		actions = append(actions, PutObjectACL)
	}
	if actions[0] != PutObject { // a replica has the tags and locks of its source
		return actions
	}
	if tagged || h.Get("X-Amz-Tagging") != "" {
		actions = append(actions, PutObjectTagging)
	}
	if h.Get("X-Amz-Object-Lock-Mode") != "" || h.Get("X-Amz-Object-Lock-Retain-Until-Date") != "" {
		actions = append(actions, PutObjectRetention)
	}
	if h.Get("X-Amz-Object-Lock-Legal-Hold") != "" {
		actions = append(actions, PutObjectLegalHold)
	}
	return actions
}
