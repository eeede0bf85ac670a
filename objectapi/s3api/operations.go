package s3api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// operation is one of S3's operations.
type operation struct {
	name  string
	scope scope
	run   func(*request) error
}

// level is what a target addresses.
type level uint8

const (
	onService level = iota
	onBucket
	onObject
)

func (l level) String() string { return [...]string{"SERVICE", "BUCKET", "OBJECT"}[l] }

// route is how an operation is asked for: by method, level, and the parameter
// of the query that selects it, "" if none does.
type route struct {
	level  level
	method string
	sub    string
}

const (
	get    = http.MethodGet
	head   = http.MethodHead
	put    = http.MethodPut
	post   = http.MethodPost
	remove = http.MethodDelete
)

// operations is the one table of what the gateway offers.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_Operations_Amazon_Simple_Storage_Service.html
var operations = map[route]*operation{
	{onService, get, ""}: {"ListBuckets", scopeUser, (*request).listBuckets},

	{onBucket, put, ""}:          {"CreateBucket", scopeNewName, (*request).createBucket},
	{onBucket, head, ""}:         {"HeadBucket", scopeRead, (*request).headBucket},
	{onBucket, remove, ""}:       {"DeleteBucket", scopeRead, (*request).deleteBucket},
	{onBucket, get, ""}:          {"ListObjects", scopeRead, (*request).listObjects},
	{onBucket, get, "list-type"}: {"ListObjectsV2", scopeRead, (*request).listObjectsV2},
	{onBucket, get, "versions"}:  {"ListObjectVersions", scopeRead, (*request).listVersions},
	{onBucket, get, "uploads"}:   {"ListMultipartUploads", scopeRead, (*request).listUploads},
	{onBucket, post, "delete"}:   {"DeleteObjects", scopeWrite, (*request).deleteObjects},
	{onBucket, post, ""}:         {"PostObject", scopeAnyone, (*request).postObject},

	{onBucket, get, "acl"}:                  {"GetBucketAcl", scopeRead, (*request).getBucketACL},
	{onBucket, put, "acl"}:                  {"PutBucketAcl", scopeWrite, (*request).putBucketACL},
	{onBucket, get, "policy"}:               {"GetBucketPolicy", scopeRead, (*request).getPolicy},
	{onBucket, put, "policy"}:               {"PutBucketPolicy", scopeWrite, (*request).putPolicy},
	{onBucket, remove, "policy"}:            {"DeleteBucketPolicy", scopeWrite, (*request).deletePolicy},
	{onBucket, get, "cairn-migration"}:      {"GetBucketMigration", scopeRead, (*request).getMigration},
	{onBucket, put, "cairn-migration"}:      {"PutBucketMigration", scopeWrite, (*request).putMigration},
	{onBucket, get, "policyStatus"}:         {"GetBucketPolicyStatus", scopeRead, (*request).getPolicyStatus},
	{onBucket, get, "ownershipControls"}:    {"GetBucketOwnershipControls", scopeRead, (*request).getOwnership},
	{onBucket, put, "ownershipControls"}:    {"PutBucketOwnershipControls", scopeWrite, (*request).putOwnership},
	{onBucket, remove, "ownershipControls"}: {"DeleteBucketOwnershipControls", scopeWrite, (*request).deleteOwnership},
	{onBucket, get, "publicAccessBlock"}:    {"GetPublicAccessBlock", scopeRead, (*request).getBlock},
	{onBucket, put, "publicAccessBlock"}:    {"PutPublicAccessBlock", scopeWrite, (*request).putBlock},
	{onBucket, remove, "publicAccessBlock"}: {"DeletePublicAccessBlock", scopeWrite, (*request).deleteBlock},
	{onBucket, get, "requestPayment"}:       {"GetBucketRequestPayment", scopeRead, requestPayment.get},
	{onBucket, put, "requestPayment"}:       {"PutBucketRequestPayment", scopeWrite, requestPayment.put},
	{onBucket, get, "abac"}:                 {"GetBucketAbac", scopeRead, abac.get},
	{onBucket, put, "abac"}:                 {"PutBucketAbac", scopeWrite, abac.put},

	{onBucket, get, "inventory"}:    {"GetBucketInventoryConfiguration", scopeRead, inventorySetting.get},
	{onBucket, put, "inventory"}:    {"PutBucketInventoryConfiguration", scopeWrite, inventorySetting.put},
	{onBucket, remove, "inventory"}: {"DeleteBucketInventoryConfiguration", scopeWrite, inventorySetting.delete},

	{onBucket, get, "location"}:    {"GetBucketLocation", scopeRead, (*request).getLocation},
	{onBucket, get, "tagging"}:     {"GetBucketTagging", scopeRead, (*request).getBucketTagging},
	{onBucket, put, "tagging"}:     {"PutBucketTagging", scopeWrite, (*request).putBucketTagging},
	{onBucket, remove, "tagging"}:  {"DeleteBucketTagging", scopeWrite, (*request).deleteBucketTagging},
	{onBucket, get, "versioning"}:  {"GetBucketVersioning", scopeRead, (*request).getVersioning},
	{onBucket, put, "versioning"}:  {"PutBucketVersioning", scopeWrite, versioningSetting.put},
	{onBucket, get, "object-lock"}: {"GetObjectLockConfiguration", scopeRead, lockSetting.get},
	{onBucket, put, "object-lock"}: {"PutObjectLockConfiguration", scopeWrite, lockSetting.put},

	{onBucket, get, "notification"}: {"GetBucketNotificationConfiguration", scopeRead, notificationSetting.get},
	{onBucket, put, "notification"}: {"PutBucketNotificationConfiguration", scopeWrite, (*request).putNotification},

	{onBucket, get, "cors"}:       {"GetBucketCors", scopeRead, corsSetting.get},
	{onBucket, put, "cors"}:       {"PutBucketCors", scopeWrite, corsSetting.put},
	{onBucket, remove, "cors"}:    {"DeleteBucketCors", scopeWrite, corsSetting.delete},
	{onBucket, get, "website"}:    {"GetBucketWebsite", scopeRead, websiteSetting.get},
	{onBucket, put, "website"}:    {"PutBucketWebsite", scopeWrite, websiteSetting.put},
	{onBucket, remove, "website"}: {"DeleteBucketWebsite", scopeWrite, websiteSetting.delete},
	{onBucket, get, "accelerate"}: {"GetBucketAccelerateConfiguration", scopeRead, accelerateSetting.get},
	{onBucket, put, "accelerate"}: {"PutBucketAccelerateConfiguration", scopeWrite, accelerateSetting.put},
	{onBucket, get, "logging"}:    {"GetBucketLogging", scopeRead, loggingSetting.get},
	{onBucket, put, "logging"}:    {"PutBucketLogging", scopeWrite, (*request).putLogging},
	{onBucket, get, "metrics"}:    {"GetBucketMetricsConfiguration", scopeRead, metricsSetting.get},
	{onBucket, put, "metrics"}:    {"PutBucketMetricsConfiguration", scopeWrite, metricsSetting.put},
	{onBucket, remove, "metrics"}: {"DeleteBucketMetricsConfiguration", scopeWrite, metricsSetting.delete},

	{onBucket, get, "encryption"}:    {"GetBucketEncryption", scopeRead, (*request).getBucketEncryption},
	{onBucket, put, "encryption"}:    {"PutBucketEncryption", scopeWrite, encryptionSetting.put},
	{onBucket, remove, "encryption"}: {"DeleteBucketEncryption", scopeWrite, encryptionSetting.delete},
	{onObject, put, "encryption"}:    {"UpdateObjectEncryption", scopeWrite, (*request).updateObjectEncryption},

	{onBucket, get, "lifecycle"}:              {"GetBucketLifecycleConfiguration", scopeRead, (*request).getLifecycle},
	{onBucket, put, "lifecycle"}:              {"PutBucketLifecycleConfiguration", scopeWrite, lifecycleSetting.put},
	{onBucket, remove, "lifecycle"}:           {"DeleteBucketLifecycle", scopeWrite, lifecycleSetting.delete},
	{onBucket, get, "intelligent-tiering"}:    {"GetBucketIntelligentTieringConfiguration", scopeRead, tieringSetting.get},
	{onBucket, put, "intelligent-tiering"}:    {"PutBucketIntelligentTieringConfiguration", scopeWrite, tieringSetting.put},
	{onBucket, remove, "intelligent-tiering"}: {"DeleteBucketIntelligentTieringConfiguration", scopeWrite, tieringSetting.delete},
	{onObject, post, "restore"}:               {"RestoreObject", scopeWrite, (*request).restoreObject},

	{onBucket, get, "replication"}:    {"GetBucketReplication", scopeRead, replicationSetting.get},
	{onBucket, put, "replication"}:    {"PutBucketReplication", scopeWrite, replicationSetting.put},
	{onBucket, remove, "replication"}: {"DeleteBucketReplication", scopeWrite, (*request).deleteReplication},
	{onObject, post, "replication"}:   {"InitiateReplication", scopeWrite, (*request).initiateReplication},

	{onObject, put, ""}:                 {"PutObject", scopeWrite, (*request).putObject},
	{onObject, put, copySub}:            {"CopyObject", scopeWrite, (*request).copyObject},
	{onObject, put, "renameObject"}:     {"RenameObject", scopeWrite, (*request).renameObject},
	{onObject, get, ""}:                 {"GetObject", scopeRead, (*request).getObject},
	{onObject, head, ""}:                {"HeadObject", scopeRead, (*request).headObject},
	{onObject, remove, ""}:              {"DeleteObject", scopeWrite, (*request).deleteObject},
	{onObject, get, "attributes"}:       {"GetObjectAttributes", scopeRead, (*request).getObjectAttributes},
	{onObject, get, "acl"}:              {"GetObjectAcl", scopeRead, (*request).getObjectACL},
	{onObject, put, "acl"}:              {"PutObjectAcl", scopeWrite, (*request).putObjectACL},
	{onObject, get, "tagging"}:          {"GetObjectTagging", scopeRead, (*request).getObjectTagging},
	{onObject, put, "tagging"}:          {"PutObjectTagging", scopeWrite, (*request).putObjectTagging},
	{onObject, remove, "tagging"}:       {"DeleteObjectTagging", scopeWrite, (*request).deleteObjectTagging},
	{onObject, get, "retention"}:        {"GetObjectRetention", scopeRead, (*request).getRetention},
	{onObject, put, "retention"}:        {"PutObjectRetention", scopeWrite, (*request).putRetention},
	{onObject, get, "legal-hold"}:       {"GetObjectLegalHold", scopeRead, (*request).getLegalHold},
	{onObject, put, "legal-hold"}:       {"PutObjectLegalHold", scopeWrite, (*request).putLegalHold},
	{onObject, post, "select"}:          {"SelectObjectContent", scopeRead, (*request).selectObject},
	{onObject, post, "uploads"}:         {"CreateMultipartUpload", scopeWrite, (*request).createUpload},
	{onObject, put, "uploadId"}:         {"UploadPart", scopeWrite, (*request).uploadPart},
	{onObject, put, copyPartSub}:        {"UploadPartCopy", scopeWrite, (*request).uploadPartCopy},
	{onObject, post, "uploadId"}:        {"CompleteMultipartUpload", scopeWrite, (*request).completeUpload},
	{onObject, remove, "uploadId"}:      {"AbortMultipartUpload", scopeWrite, (*request).abortUpload},
	{onObject, get, "uploadId"}:         {"ListParts", scopeRead, (*request).listParts},
	{onService, http.MethodOptions, ""}: {"Preflight", scopeAnyone, (*request).preflight},
	{onBucket, http.MethodOptions, ""}:  {"Preflight", scopeAnyone, (*request).preflight},
	{onObject, http.MethodOptions, ""}:  {"Preflight", scopeAnyone, (*request).preflight},
}

// Stand-ins for a parameter: a header selects the copies.
const (
	copySub     = "\x00copy"
	copyPartSub = "\x00copy-part"
)

// subresources are the parameters that select an operation, also those of
// operations that are not offered: a request for one must not be taken for the
// operation without it.
var subresources = map[string]bool{
	"abac": true, "accelerate": true, "acl": true, "analytics": true, "attributes": true, "cors": true,
	"delete": true, "encryption": true, "intelligent-tiering": true, "inventory": true, "legal-hold": true,
	"lifecycle": true, "list-type": true, "location": true, "logging": true, "metadataConfiguration": true,
	"metadataInventoryTable": true, "metadataJournalTable": true, "metadataTable": true, "metrics": true,
	"notification": true, "object-lock": true, "ownershipControls": true, "policy": true, "policyStatus": true,
	"publicAccessBlock": true, "renameObject": true, "replication": true, "requestPayment": true, "restore": true,
	"retention": true, "select": true, "session": true, "tagging": true, "torrent": true, "uploadId": true,
	"uploads": true, "versioning": true, "versions": true, "website": true, "cairn-migration": true,
	"annotation": true, "default-storage-class": true, "metadataAnnotationTable": true, "part": true,
}

// unoffered stands for an operation that the table does not have.
var unoffered = &operation{name: "NotOffered"}

// findOperation returns the operation that the request asks for, with an error
// also unoffered.
func (q *request) findOperation() (*operation, error) {
	if q.endpoint == websiteEndpoint {
		return q.findWebsiteOperation()
	}
	if q.isControl() {
		return q.findControlOperation()
	}
	r := route{method: q.r.Method, level: q.level(), sub: q.subresource()}
	if op := operations[r]; op != nil {
		return op, nil
	}
	if r.method == http.MethodOptions {
		return operations[route{r.level, r.method, ""}], nil
	}
	if r.sub != "" && r.sub[0] != 0 {
		return unoffered, notImplemented("The operation " + r.method + " ?" + r.sub)
	}
	return nil, s3err.New(s3err.MethodNotAllowed).
		With("Method", r.method).
		With("ResourceType", r.level.String())
}

func (q *request) level() level {
	switch {
	case q.bucket == "":
		return onService
	case q.key == "":
		return onBucket
	}
	return onObject
}

// subresource returns the parameter that selects the operation, or a stand-in.
func (q *request) subresource() string {
	sub := ""
	for _, p := range q.query {
		if subresources[p.Name] && (p.Name != "list-type" || p.Value == "2") {
			sub = p.Name
			break
		}
	}
	if i := slices.IndexFunc(q.query, mayBeSubresource); sub == "" && i >= 0 && q.r.Method != get && q.r.Method != head {
		sub = q.query[i].Name
	}
	if q.r.Method == put && q.key != "" && q.r.Header["X-Amz-Copy-Source"] != nil {
		switch sub {
		case "":
			return copySub
		case "uploadId":
			return copyPartSub
		}
	}
	return sub
}

// mayBeSubresource reports whether a parameter could select an operation that AWS has added since. Without
// it, a PUT would replace the object. A GET may have any parameter, as pages add them to get past caches.
func mayBeSubresource(p uri.Param) bool {
	_, known := honoredParams[p.Name]
	return p.Value == "" && p.Name != "" && !known && !strings.HasPrefix(strings.ToLower(p.Name), "x-")
}
