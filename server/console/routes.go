package console

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
)

// Route is a URL for users who have signed in.
type Route struct {
	Methods []string
	Path    string // a pattern of [http.ServeMux]
	// Operator routes are about the cluster. Their APIs would reject anybody else, who is therefore
	// not shown their forms either.
	Operator bool

	serve func(*visit) error
	offer offer // nil: all see its links; of an Operator route, all operators
}

// Routes returns every route behind the sign-in.
func Routes() []Route {
	cluster := []Route{
		screen("/nodes/{node}", showNode),
		screen("/what-if", showWhatIf),
		form("/what-if/kill", killNodes).to(asksWith((*client.Client).KillNode, "any")),
		form("/what-if/start", startNodes).to(asksWith((*client.Client).StartNode, "any")),

		screen("/buckets/{bucket}/lifecycle/preview", previewLifecycle).to(asksOnWith("bucket", (*client.Client).PreviewLifecycle, client.LifecyclePreviewRequest{})),
		form("/buckets/{bucket}/lifecycle/run", runLifecycle).to(asksOn("bucket", (*client.Client).RunLifecycle)),

		form("/new/schedule", createSchedule).to(schedulers),
		form("/schedules/delete", deleteSchedule).to(schedulers),
		form("/filesystems/{fs}/settings", changeFilesystem).to(filesystemChangers, backupChangers),
		form("/filesystems/{fs}/limit", limitDirectory).to(limitChangers),

		screen("/accounts", listAccounts),
		form("/new/account", createAccount).to(asksWith((*client.Client).CreateAccount, "any")),
		screen("/accounts/{account}", showAccount).to(asksOn("account", (*client.Client).GetQuota)),
		form("/accounts/{account}/quota", changeQuota).to(asksOnWith("account", (*client.Client).UpdateQuota, client.QuotaUpdate{})),
		form("/accounts/{account}/keys/new", createRootKey).to(asksOn("account", (*client.Client).CreateAccessKey)),
		form("/accounts/{account}/keys/delete", deleteRootKey).to(rootKeyDeleters),
		form("/accounts/{account}/delete", deleteAccount).to(accountDeleters),

		screen("/operations", showPlan),
		form("/operations/apply", applyPlan).to(asksWith((*client.Client).Apply, client.TopologyChange{})),
		form("/operations/join", createJoinToken).to(asksWith((*client.Client).CreateJoinToken, time.Hour)),
		screen("/operations/repair", showRepair),
		form("/operations/scrub", setScrubSpeed).to(asksWith((*client.Client).SetScrubSpeed, client.ScrubSpeedRequest{})),
		screen("/operations/jobs", showJobs).to(asksAdmin((*client.Client).BackgroundJobs)),
		screen("/operations/metadata", showMetadata),
		form("/operations/metadata/split", splitRange).to(rangeChangers),
		form("/operations/metadata/move", moveRange).to(rangeChangers),
		screen("/operations/upgrade", showUpgrade),
		form("/operations/upgrade/finalize", finalizeUpgrade).to(asksAdmin((*client.Client).FinalizeUpgrade)),
		screen("/operations/backups", showBackups),
		screen("/operations/points", listPoints).to(pointReaders),
		screen("/operations/points/{point}", showPoint).to(pointReaders),
		form("/operations/points/{point}/restore", restoreFromPoint).to(pointRestorers),
		screen("/operations/restores", listRestores).to(pointRestorers),
		screen("/trace", showTrace).to(asksWith((*client.Client).Trace, client.TraceQuery{})),
	}
	for i := range cluster {
		cluster[i].Operator = true
	}
	return append(cluster,
		screen("/{$}", showOverview).to(operators),

		screen("/buckets", listBuckets),
		form("/new/bucket", createBucket).to(holders("s3:CreateBucket")),
		screen("/buckets/{bucket}", listObjects).to(listers),
		form("/buckets/{bucket}/delete", deleteBucket).to(onBucket("DeleteBucket")),
		form("/buckets/{bucket}/folder/new", createFolder).to(onObjects("PutObject")),
		form("/buckets/{bucket}/folder/delete", deleteFolder).to(onObjects("DeleteObject")),
		screen("/buckets/{bucket}/object", showObject).to(onObjects("GetObject")),
		form("/buckets/{bucket}/object/share", shareObject).to(onObjects("GetObject")),
		form("/buckets/{bucket}/object/delete", deleteObject).to(onObjects("DeleteObject")),
		form("/buckets/{bucket}/object/restore", restoreVersion).to(onObjects("GetObject", "PutObject")),
		form("/buckets/{bucket}/object/tags", tagObject).to(onObjects("GetObjectTagging", "PutObjectTagging")),
		form("/buckets/{bucket}/object/retention", retainObject).to(onObjects("PutObjectRetention")),
		form("/buckets/{bucket}/object/hold", holdObject).to(onObjects("PutObjectLegalHold")),
		Route{Methods: []string{http.MethodGet}, Path: "/buckets/{bucket}/download", serve: download}.to(onObjects("GetObject")),
		Route{Methods: []string{http.MethodPut, http.MethodPost, http.MethodDelete}, Path: "/buckets/{bucket}/upload", serve: upload}.to(onObjects("PutObject")),
		zipRoute("/buckets/{bucket}/zip", gatherObjects).to(onObjects("GetObject")),
		form("/buckets/{bucket}/object/unarchive", unarchiveObject).to(onObjects("RestoreObject")),
		form("/buckets/{bucket}/selection/unarchive", onSelection(unarchiveObjects)).to(onObjects("RestoreObject")),
		form("/buckets/{bucket}/selection/delete", onSelection(deleteObjects)).to(onObjects("DeleteObject")),
		form("/buckets/{bucket}/selection/copy", onSelection(copyObjects)).to(copiers),
		form("/buckets/{bucket}/selection/move", onSelection(moveObjects)).to(onObjects("GetObject", "DeleteObject")),
		form("/buckets/{bucket}/selection/rename", onSelection(renameObjects)).to(onObjects("GetObject", "PutObject", "DeleteObject")).unlessExposed(),
		screen("/buckets/{bucket}/usage", showBucketUsage).to(asksOn("bucket", (*client.Client).BucketSize)).unlessExposed(),
		form("/buckets/{bucket}/replication/retry", retryReplication).to(asksOnWith("bucket", (*client.Client).RetryReplication, "")),
		screen("/buckets/{bucket}/settings", showBucketSettings).to(settingsReaders, onBucket("DeleteBucket")),
		form("/buckets/{bucket}/versioning", setVersioning).to(onBucket("PutBucketVersioning")),
		form("/buckets/{bucket}/public-access", blockPublicAccess).to(onBucket("PutBucketPublicAccessBlock")),
		form("/buckets/{bucket}/policy", editBucketPolicy).to(onBucket("PutBucketPolicy")),
		form("/buckets/{bucket}/lifecycle/new", addLifecycleRule).to(onBucket("PutLifecycleConfiguration")),
		form("/buckets/{bucket}/lifecycle/delete", deleteLifecycleRule).to(onBucket("PutLifecycleConfiguration")),
		form("/buckets/{bucket}/replication/new", addReplicationRule).to(onBucket("PutReplicationConfiguration")),
		form("/buckets/{bucket}/replication/delete", deleteReplicationRule).to(onBucket("PutReplicationConfiguration")),
		form("/buckets/{bucket}/events/new", addEventRule).to(onBucket("PutBucketNotification")),
		form("/buckets/{bucket}/events/delete", deleteEventRule).to(onBucket("PutBucketNotification")),

		screen("/volumes", listVolumes).to(volumeListers),
		form("/new/volume", createVolume).to(volumeCreators, byInput("ec2:CreateVolume")),
		screen("/volumes/{volume}", showVolume).to(volumeListers),
		form("/volumes/{volume}/resize", resizeVolume).to(volumeResizers),
		form("/volumes/{volume}/snapshot", snapshotVolume).to(volumeSnapshotters, byInput("ec2:CreateSnapshot")),
		form("/volumes/{volume}/clone", cloneVolume).to(volumeCopiers, byInput("ec2:CopyVolumes")),
		form("/volumes/{volume}/delete", deleteVolume).to(volumeDeleters),
		form("/volumes/{volume}/undelete", undeleteVolume).to(volumeRestorers),
		form("/snapshots/{snapshot}/restore", restoreSnapshot).to(volumeCopiers, byInput("ec2:CreateVolume")),
		form("/snapshots/{snapshot}/delete", deleteSnapshot).to(snapshotDeleters),

		screen("/filesystems", listFilesystems).to(filesystemListers),
		form("/new/filesystem", createFilesystem).to(filesystemCreators, byInput(efs+"CreateFileSystem")),
		screen("/filesystems/{fs}", showFilesystem).to(asksOn("fs", (*client.Client).GetFilesystem), onFiles("DescribeFileSystems")),
		form("/filesystems/{fs}/delete", deleteFilesystem).to(filesystemDeleters),
		screen("/filesystems/{fs}/usage", showDirectories).to(asksOnWith("fs", (*client.Client).ListDirectoryUsage, "/")),
		screen("/filesystems/{fs}/snapshots", showFilesystemSnapshots).to(asksOn("fs", (*client.Client).ListFilesystemSnapshots)),
		form("/filesystems/{fs}/snapshots/new", snapshotFilesystem).to(asksOnWith("fs", (*client.Client).CreateFilesystemSnapshot, client.CreateFilesystemSnapshotRequest{})),
		form("/filesystems/{fs}/snapshots/delete", deleteFilesystemSnapshot).to(fileSnapshotDeleters),
		screen("/filesystems/{fs}/trash", showTrash).to(asksOn("fs", (*client.Client).ListTrash)),
		form("/filesystems/{fs}/trash/restore", restoreFile).to(asksOnWith("fs", (*client.Client).RestoreFile, client.RestoreFileRequest{})),
		form("/filesystems/{fs}/trash/empty", emptyTrash).to(trashEmptiers),
		screen("/filesystems/{fs}/nfs", showNFS).to(asksOn("fs", (*client.Client).GetNFSExport)),
		form("/filesystems/{fs}/nfs/allow", allowNFS).to(exporters),
		form("/filesystems/{fs}/nfs/revoke", revokeNFS).to(exportChangers),
		screen("/filesystems/{fs}/files", listFiles).to(onFiles("ClientMount")),
		screen("/filesystems/{fs}/files/file", showFile).to(onFiles("ClientMount")),
		Route{Methods: []string{http.MethodGet}, Path: "/filesystems/{fs}/files/download", serve: downloadFile}.to(onFiles("ClientMount")),
		Route{Methods: []string{http.MethodPut, http.MethodPost, http.MethodDelete}, Path: "/filesystems/{fs}/files/upload", serve: uploadFile}.to(onFiles("ClientWrite")),
		zipRoute("/filesystems/{fs}/files/zip", gatherFiles).to(onFiles("ClientMount")),
		form("/filesystems/{fs}/files/folder/new", createDirectory).to(onFiles("ClientWrite")),
		form("/filesystems/{fs}/files/selection/delete", onSelection(deleteFiles)).to(onFiles("ClientWrite")),
		form("/filesystems/{fs}/files/selection/copy", onSelection(copyFiles)).to(onFiles("ClientWrite", "ClientRootAccess")),
		form("/filesystems/{fs}/files/selection/move", onSelection(moveFiles)).to(onFiles("ClientWrite")),
		form("/filesystems/{fs}/files/selection/rename", onSelection(renameFile)).to(onFiles("ClientWrite")),
		form("/filesystems/{fs}/files/selection/restore", onSelection(restoreFromSnapshot)).to(onFiles("Restore", "ClientWrite", "ClientRootAccess")),

		screen("/usage", showOwnUsage).to(usageReaders),

		screen("/access/{kind}", listPrincipals).to(holders("iam:List%s")),
		form("/new/user", createUser).to(holders("iam:CreateUser")),
		form("/new/group", createGroup).to(holders("iam:CreateGroup")),
		form("/new/role", createRole).to(holders("iam:CreateRole")),
		screen("/access/{kind}/{name}", showPrincipal).to(holders("iam:Get%")),
		form("/access/{kind}/{name}/delete", onPrincipal(deletePrincipal)).to(holders("iam:Delete%")),
		form("/access/{kind}/{name}/attach", onPrincipal(attachPolicy)).to(holders("iam:Attach%Policy", "iam:ListPolicies")),
		form("/access/{kind}/{name}/detach", onPrincipal(detachPolicy)).to(holders("iam:Detach%Policy")),
		form("/access/{kind}/{name}/inline", onPrincipal(editInlinePolicy)).to(holders("iam:Put%Policy"), inlineReaders),
		form("/access/{kind}/{name}/inline/delete", onPrincipal(deleteInlinePolicy)).to(holders("iam:Delete%Policy")),
		form("/access/roles/{name}/trust", onPrincipal(editTrustPolicy)).to(holders("iam:UpdateAssumeRolePolicy")),
		form("/access/users/{name}/groups/join", onPrincipal(joinGroup)).to(holders("iam:AddUserToGroup", "iam:ListGroups")),
		form("/access/users/{name}/groups/leave", onPrincipal(leaveGroup)).to(holders("iam:RemoveUserFromGroup")),
		form("/access/users/{name}/keys/new", onPrincipal(createAccessKey)).to(holders("iam:CreateAccessKey")),
		form("/access/users/{name}/keys/state", onPrincipal(switchAccessKey)).to(holders("iam:UpdateAccessKey")),
		form("/access/users/{name}/keys/delete", onPrincipal(deleteAccessKey)).to(holders("iam:DeleteAccessKey")),
		screen("/policies", listPolicies).to(holders("iam:ListPolicies")),
		form("/new/policy", createPolicy).to(holders("iam:CreatePolicy")),
		screen("/policies/policy", showPolicy).to(holders("iam:GetPolicy", "iam:GetPolicyVersion")),
		form("/policies/policy/edit", editPolicy).to(holders("iam:CreatePolicyVersion")),
		form("/policies/policy/delete", deletePolicy).to(holders("iam:DeletePolicy")),
		screen("/explain", explainAccess),
		screen("/public", showPublic).to(analysts, tenants(holders("s3:ListAllMyBuckets", "s3:GetBucketPolicyStatus"))),
		screen("/kms", listKMSKeys).to(holders("kms:ListKeys", "kms:ListAliases")),
		form("/new/kms-key", createKMSKey).to(keyCreators),
		form("/kms/{key}/{change}", changeKMSKey).to(keyManagers),

		screen("/alarms", listAlarms).to(holders("cloudwatch:DescribeAlarms")),
		screen("/audit", searchAudit).to(asksWith((*client.Client).SearchAudit, client.AuditQuery{}), tenants(holders("cloudtrail:LookupEvents"))),
	)
}
