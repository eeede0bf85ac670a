package authz

import (
	"strings"

	"github.com/cairn-storage/cairn/objectapi/acl"
)

// The actions that are asked for beside an operation's own.
const (
	ListBucket         = "s3:ListBucket"
	GetObject          = "s3:GetObject"
	GetObjectTagging   = "s3:GetObjectTagging"
	PutObject          = "s3:PutObject"
	PutObjectACL       = "s3:PutObjectAcl"
	PutObjectTagging   = "s3:PutObjectTagging"
	PutObjectRetention = "s3:PutObjectRetention"
	PutObjectLegalHold = "s3:PutObjectLegalHold"
	GetObjectRetention = "s3:GetObjectRetention"
	GetObjectLegalHold = "s3:GetObjectLegalHold"
	BypassGovernance   = "s3:BypassGovernanceRetention"
	DeleteObject       = "s3:DeleteObject"
	// GetForReplication takes the place of GetObject when a role reads the source of a replica.
	GetForReplication = "s3:GetObjectVersionForReplication"
)

// action is how an action is decided.
type action struct {
	// bucket and object are the permissions in their ACLs that allow it.
	bucket, object acl.Permission
	// versioned is the action that takes its place if the request names a version.
	versioned string
	traits
}

type traits uint8

const (
	billed       traits = 1 << iota // the requester may have to pay for it
	seesTags                        // it has the keys s3:ExistingObjectTag/*
	ofInitiator                     // who began the upload is allowed
	creates                         // the ACL and tags of a new object come with the right to write it
	replicates                      // it takes the place of an operation's own action
	managesRules                    // it is about the policy itself

	onObject = billed | seesTags
)

// actions are those that are about data or that an ACL can allow. All others are about a
// bucket's settings.
var actions = map[string]action{
	ListBucket:                      {bucket: acl.Read, traits: billed},
	"s3:ListBucketVersions":         {bucket: acl.Read, traits: billed},
	"s3:ListBucketMultipartUploads": {bucket: acl.Read, traits: billed},
	"s3:GetBucketAcl":               {bucket: acl.ReadACP},
	"s3:PutBucketAcl":               {bucket: acl.WriteACP},
	"s3:GetBucketPolicy":            {traits: managesRules},
	"s3:PutBucketPolicy":            {traits: managesRules},
	"s3:DeleteBucketPolicy":         {traits: managesRules},

	PutObject:                     {bucket: acl.Write, traits: billed},
	DeleteObject:                  {bucket: acl.Write, traits: billed, versioned: "s3:DeleteObjectVersion"},
	"s3:AbortMultipartUpload":     {traits: billed | ofInitiator},
	"s3:ListMultipartUploadParts": {traits: billed | ofInitiator},

	GetObject:                {object: acl.Read, traits: onObject, versioned: "s3:GetObjectVersion"},
	GetForReplication:        {object: acl.Read, traits: onObject},
	"s3:GetObjectAttributes": {object: acl.Read, traits: onObject, versioned: "s3:GetObjectVersionAttributes"},
	"s3:GetObjectAcl":        {object: acl.ReadACP, traits: onObject, versioned: "s3:GetObjectVersionAcl"},
	PutObjectACL:             {object: acl.WriteACP, traits: onObject | creates, versioned: "s3:PutObjectVersionAcl"},
	GetObjectTagging:         {traits: onObject, versioned: "s3:GetObjectVersionTagging"},
	PutObjectTagging:         {traits: onObject | creates, versioned: "s3:PutObjectVersionTagging"},
	"s3:DeleteObjectTagging": {traits: onObject, versioned: "s3:DeleteObjectVersionTagging"},

	GetObjectRetention:          {traits: onObject},
	PutObjectRetention:          {traits: onObject},
	GetObjectLegalHold:          {traits: onObject},
	PutObjectLegalHold:          {traits: onObject},
	BypassGovernance:            {traits: billed},
	"s3:RestoreObject":          {traits: onObject},
	"s3:UpdateObjectEncryption": {traits: onObject},
	"s3:ReplicateObject":        {traits: billed | replicates},
	"s3:ReplicateDelete":        {traits: billed | replicates},
	"s3:ReplicateTags":          {traits: onObject | replicates},
	"s3:InitiateReplication":    {traits: billed},
}

// changesSettings reports whether an action changes what a bucket is, beyond its ACL.
func changesSettings(name string) bool {
	a := actions[name]
	return a.bucket == 0 && a.traits&billed == 0 && !strings.HasPrefix(name, "s3:Get") && !strings.HasPrefix(name, "s3:List")
}

// idleActions may stand in a policy, as at AWS, although no operation on a bucket asks for them.
var idleActions = strings.Fields(`
	s3:ListAllMyBuckets s3:CreateBucket s3:GetObjectTorrent s3:GetObjectVersionTorrent
	s3:GetAnalyticsConfiguration s3:PutAnalyticsConfiguration
	s3:ObjectOwnerOverrideToBucketOwner s3:PauseReplication
	s3:CreateBucketMetadataTableConfiguration s3:GetBucketMetadataTableConfiguration s3:DeleteBucketMetadataTableConfiguration
	s3:UpdateBucketMetadataInventoryTableConfiguration s3:UpdateBucketMetadataJournalTableConfiguration`)
