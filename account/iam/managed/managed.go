// Package managed has the policies that every account can attach without writing them. They go
// by the names of AWS's managed policies and allow what those allow of the services that Cairn
// has; those that begin with Cairn are its own. They are part of the program: no request
// changes them, and an upgrade may.
// Source: https://docs.aws.amazon.com/aws-managed-policy/latest/reference/policy-list.html
package managed

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"strings"
)

// Prefix begins their ARNs.
const Prefix = "arn:aws:iam::aws:policy"

// Policy is one of them. Its ARN is [Prefix], Path and Name.
type Policy struct {
	Path, Name  string
	Description string
	statements  []statement
}

type statement struct {
	Effect    string
	Action    []string `json:",omitempty"`
	NotAction []string `json:",omitempty"`
	Resource  string
}

// ARN returns the name by which the policy is attached.
func (p Policy) ARN() string { return Prefix + p.Path + p.Name }

// ID returns its unique id, which is the same in every cluster.
func (p Policy) ID() string {
	sum := sha256.Sum256([]byte(p.Name))
	return "ANPA" + base32.StdEncoding.EncodeToString(sum[:10])
}

// Document returns its text.
func (p Policy) Document() string {
	b, _ := json.Marshal(struct { // strings cannot fail
		Version   string
		Statement []statement
	}{"2012-10-17", p.statements})
	return string(b)
}

// allow returns a statement about the actions in texts, which are apart by spaces.
func allow(texts ...string) []statement {
	return []statement{{Effect: "Allow", Action: strings.Fields(strings.Join(texts, " ")), Resource: "*"}}
}

// What reads without changing anything, by service.
const (
	readS3         = "s3:Get* s3:List* s3:Describe*"
	readEC2        = "ec2:Describe* ec2:GetEbs* ec2:GetSnapshotBlockPublicAccessState ec2:List*"
	readEFS        = "elasticfilesystem:Describe* elasticfilesystem:ListTagsForResource"
	readIAM        = "iam:Get* iam:List* iam:SimulateCustomPolicy iam:SimulatePrincipalPolicy"
	readKMS        = "kms:Describe* kms:Get* kms:List*"
	readCloudTrail = "cloudtrail:Describe* cloudtrail:Get* cloudtrail:List* cloudtrail:LookupEvents"
	readCloudWatch = "cloudwatch:Describe* cloudwatch:Get* cloudwatch:List*"

	// The settings of buckets, and the names of objects without their contents.
	viewS3 = `s3:List* s3:GetBucket* s3:GetAccountPublicAccessBlock s3:GetEncryptionConfiguration s3:GetInventoryConfiguration
		s3:GetLifecycleConfiguration s3:GetReplicationConfiguration s3:GetObjectAcl s3:GetObjectVersionAcl s3:GetObjectTagging`
	// The data of volumes, for which AWS has no actions.
	readVolumes = "ec2:CreateClientCertificate ec2:ClientRead ec2:DescribeVolumes"
	// What a client of volumes or filesystems shows beside them.
	around = "ec2:DescribeAvailabilityZones kms:DescribeKey kms:ListAliases cloudwatch:GetMetricData cloudwatch:DescribeAlarmsForMetric"
)

// All returns them.
func All() []Policy {
	return []Policy{
		{"/", "AdministratorAccess", "Allows everything.", allow("*")},
		{"/", "PowerUserAccess", "Allows everything but the management of users, groups and roles.",
			append([]statement{{Effect: "Allow", NotAction: []string{"iam:*", "cairn:Administer", "cairn:ProvisionStorage", "cairn:AttachStorage"}, Resource: "*"}}, allow("iam:ListRoles")...)},
		{"/", "ReadOnlyAccess", "Allows reading all settings, objects and audit records.",
			allow(readS3, readEC2, readEFS, readIAM, readKMS, readCloudTrail, readCloudWatch, "sts:GetAccessKeyInfo cairn:ReadAccount")},
		{"/", "SecurityAudit", "Allows reading all settings and audit records, and no data.",
			allow(viewS3, readEC2, readEFS, readIAM, readKMS, readCloudTrail, "cloudwatch:Describe* cloudwatch:List*")},
		{"/", "AWSDenyAll", "Denies everything.", []statement{{Effect: "Deny", Action: []string{"*"}, Resource: "*"}}},

		{"/", "CairnAdministratorAccess", "In the root account, allows the whole admin API, and so, in the end, everything.", allow("cairn:*")},
		{"/", "CairnReadOnlyAccess", "In the root account, allows reading status, settings and metrics through the admin API.", allow("cairn:Read*")},
		{"/", "CairnCSIControllerAccess", "In the root account, allows creating, changing and deleting volumes, filesystems and their snapshots through the admin API.",
			allow("cairn:ProvisionStorage")},
		{"/", "CairnCSINodeAccess", "In the root account, allows reserving and mapping volumes, and mounting filesystems.",
			allow(readVolumes, "ec2:ClientWrite cairn:AttachStorage elasticfilesystem:ClientMount elasticfilesystem:ClientWrite elasticfilesystem:ClientRootAccess")},

		{"/", "AmazonS3FullAccess", "Allows everything with buckets and objects.", allow("s3:*")},
		{"/", "AmazonS3ReadOnlyAccess", "Allows reading buckets and objects.", allow(readS3)},

		{"/", "AmazonEC2FullAccess", "Allows everything with volumes and snapshots, and with metrics.", allow("ec2:* cloudwatch:*")},
		{"/", "AmazonEC2ReadOnlyAccess", "Allows describing volumes and snapshots, and reading metrics.",
			allow(readEC2, "cloudwatch:Describe* cloudwatch:GetMetricStatistics cloudwatch:ListMetrics")},
		{"/", "CairnVolumeClientReadWriteAccess", "Allows attaching volumes, and reading and writing them over NBD.",
			allow(readVolumes, "ec2:ClientWrite ec2:AttachVolume ec2:DetachVolume")},
		{"/", "CairnVolumeClientReadOnlyAccess", "Allows reading volumes over NBD.", allow(readVolumes)},

		{"/", "AmazonElasticFileSystemFullAccess", "Allows managing filesystems.", allow(readEFS, around, `
			elasticfilesystem:Create* elasticfilesystem:Delete* elasticfilesystem:Modify* elasticfilesystem:Put* elasticfilesystem:Update*
			elasticfilesystem:TagResource elasticfilesystem:UntagResource elasticfilesystem:Backup elasticfilesystem:Restore
			elasticfilesystem:ReplicationRead elasticfilesystem:ReplicationWrite`)},
		{"/", "AmazonElasticFileSystemReadOnlyAccess", "Allows describing filesystems.", allow(readEFS, around)},
		{"/", "AmazonElasticFileSystemClientFullAccess", "Allows mounting filesystems and writing to them, also as root.",
			allow("elasticfilesystem:ClientMount elasticfilesystem:ClientWrite elasticfilesystem:ClientRootAccess elasticfilesystem:DescribeMountTargets")},
		{"/", "AmazonElasticFileSystemClientReadWriteAccess", "Allows mounting filesystems and writing to them.",
			allow("elasticfilesystem:ClientMount elasticfilesystem:ClientWrite elasticfilesystem:DescribeMountTargets")},
		{"/", "AmazonElasticFileSystemClientReadOnlyAccess", "Allows mounting filesystems to read them.",
			allow("elasticfilesystem:ClientMount elasticfilesystem:DescribeMountTargets")},

		{"/", "IAMFullAccess", "Allows everything in IAM, and so, in the end, everything.", allow("iam:*")},
		{"/", "IAMReadOnlyAccess", "Allows reading users, groups, roles and policies.", allow(readIAM)},
		{"/", "AWSKeyManagementServicePowerUser", "Allows making keys and aliases, and not using them.",
			allow(readKMS, "kms:CreateAlias kms:CreateKey kms:DeleteAlias kms:GenerateRandom kms:TagResource kms:UntagResource iam:ListGroups iam:ListRoles iam:ListUsers")},

		{"/", "AWSCloudTrail_FullAccess", "Allows everything with trails and audit records.",
			allow("cloudtrail:* s3:ListAllMyBuckets s3:GetBucketLocation s3:GetBucketPolicy kms:ListAliases kms:ListKeys")},
		{"/", "AWSCloudTrail_ReadOnlyAccess", "Allows describing trails and looking up audit records.", allow(readCloudTrail)},
		{"/", "CloudWatchFullAccess", "Allows everything with metrics and alarms.", allow("cloudwatch:*")},
		{"/", "CloudWatchReadOnlyAccess", "Allows reading metrics and alarms.", allow(readCloudWatch)},
	}
}
