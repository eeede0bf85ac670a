package efs

import "net/http"

// operation is what a method and a path ask for.
type operation struct {
	name   string
	method string
	path   string   // with ID for one
	query  []string // the parameters that it knows
	status int      // of the answer
	run    func(*request) (any, error)
}

// operations are those that there are, in the order of docs/reference/compat-efs.md.
var operations = []operation{
	{"CreateFileSystem", http.MethodPost, "file-systems", nil, 201, createFileSystem},
	{"DescribeFileSystems", http.MethodGet, "file-systems", []string{"MaxItems", "Marker", "CreationToken", "FileSystemId"}, 200, describeFileSystems},
	{"UpdateFileSystem", http.MethodPut, "file-systems/ID", nil, 202, updateFileSystem},
	{"DeleteFileSystem", http.MethodDelete, "file-systems/ID", nil, 204, deleteFileSystem},

	{"CreateAccessPoint", http.MethodPost, "access-points", nil, 200, createAccessPoint},
	{"DescribeAccessPoints", http.MethodGet, "access-points", []string{"MaxResults", "NextToken", "AccessPointId", "FileSystemId"}, 200, describeAccessPoints},
	{"DeleteAccessPoint", http.MethodDelete, "access-points/ID", nil, 204, deleteAccessPoint},

	{"CreateMountTarget", http.MethodPost, "mount-targets", nil, 200, createMountTarget},
	{"DescribeMountTargets", http.MethodGet, "mount-targets", []string{"MaxItems", "Marker", "FileSystemId", "MountTargetId", "AccessPointId"}, 200, describeMountTargets},
	{"DeleteMountTarget", http.MethodDelete, "mount-targets/ID", nil, 204, deleteMountTarget},
	{"DescribeMountTargetSecurityGroups", http.MethodGet, "mount-targets/ID/security-groups", nil, 200, describeSecurityGroups},
	{"ModifyMountTargetSecurityGroups", http.MethodPut, "mount-targets/ID/security-groups", nil, 204, modifySecurityGroups},

	{"PutFileSystemPolicy", http.MethodPut, "file-systems/ID/policy", nil, 200, putPolicy},
	{"DescribeFileSystemPolicy", http.MethodGet, "file-systems/ID/policy", nil, 200, describePolicy},
	{"DeleteFileSystemPolicy", http.MethodDelete, "file-systems/ID/policy", nil, 200, deletePolicy},

	{"TagResource", http.MethodPost, "resource-tags/ID", nil, 200, tagResource},
	{"UntagResource", http.MethodDelete, "resource-tags/ID", []string{"tagKeys"}, 200, untagResource},
	{"ListTagsForResource", http.MethodGet, "resource-tags/ID", []string{"MaxResults", "NextToken"}, 200, listTagsForResource},
	{"CreateTags", http.MethodPost, "create-tags/ID", nil, 204, ofFileSystem(tagResource)},
	{"DeleteTags", http.MethodPost, "delete-tags/ID", nil, 204, ofFileSystem(deleteTags)},
	{"DescribeTags", http.MethodGet, "tags/ID", []string{"MaxItems", "Marker"}, 200, ofFileSystem(describeTags)},

	{"DescribeLifecycleConfiguration", http.MethodGet, "file-systems/ID/lifecycle-configuration", nil, 200, describeLifecycle},
	{"PutLifecycleConfiguration", http.MethodPut, "file-systems/ID/lifecycle-configuration", nil, 200, putLifecycle},
	{"DescribeBackupPolicy", http.MethodGet, "file-systems/ID/backup-policy", nil, 200, describeBackup},
	{"PutBackupPolicy", http.MethodPut, "file-systems/ID/backup-policy", nil, 200, putBackup},
	{"UpdateFileSystemProtection", http.MethodPut, "file-systems/ID/protection", nil, 200, putProtection},
	{"DescribeAccountPreferences", http.MethodGet, "account-preferences", nil, 200, describePreferences},
	{"PutAccountPreferences", http.MethodPut, "account-preferences", nil, 200, putPreferences},

	{"DescribeReplicationConfigurations", http.MethodGet, "file-systems/replication-configurations", []string{"FileSystemId", "NextToken", "MaxResults"}, 200, describeReplications},
	{"CreateReplicationConfiguration", http.MethodPost, "file-systems/ID/replication-configuration", nil, 200, createReplication},
	{"DeleteReplicationConfiguration", http.MethodDelete, "file-systems/ID/replication-configuration", []string{"deletionMode"}, 204, deleteReplication},
}
