package console

import "net/http"

// Route is a URL for users who have signed in.
type Route struct {
	Methods []string
	Path    string // a pattern of [http.ServeMux]
	// Operator routes are about the cluster. Their APIs would reject anybody else, who is therefore
	// not shown their forms either.
	Operator bool

	serve func(*visit) error
}

// Routes returns every route behind the sign-in.
func Routes() []Route {
	cluster := []Route{
		screen("/nodes/{node}", showNode),
		screen("/what-if", showWhatIf),
		form("/what-if/kill", killNodes),
		form("/what-if/start", startNodes),

		screen("/buckets/{bucket}/usage", showBucketUsage),
		screen("/buckets/{bucket}/lifecycle/preview", previewLifecycle),
		form("/buckets/{bucket}/lifecycle/run", runLifecycle),
		form("/buckets/{bucket}/replication/retry", retryReplication),

		form("/new/schedule", createSchedule),
		form("/schedules/delete", deleteSchedule),
		form("/filesystems/{fs}/settings", changeFilesystem),
		screen("/filesystems/{fs}/usage", showDirectories),
		form("/filesystems/{fs}/limit", limitDirectory),
		screen("/filesystems/{fs}/snapshots", showFilesystemSnapshots),
		form("/filesystems/{fs}/snapshots/new", snapshotFilesystem),
		form("/filesystems/{fs}/snapshots/delete", deleteFilesystemSnapshot),
		screen("/filesystems/{fs}/trash", showTrash),
		form("/filesystems/{fs}/trash/restore", restoreFile),
		form("/filesystems/{fs}/trash/empty", emptyTrash),

		screen("/accounts", listAccounts),
		form("/new/account", createAccount),
		screen("/accounts/{account}", showAccount),
		form("/accounts/{account}/quota", changeQuota),
		form("/accounts/{account}/keys/new", createRootKey),
		form("/accounts/{account}/keys/delete", deleteRootKey),
		form("/accounts/{account}/delete", deleteAccount),

		screen("/operations", showPlan),
		form("/operations/apply", applyPlan),
		form("/operations/join", createJoinToken),
		screen("/operations/repair", showRepair),
		form("/operations/scrub", setScrubSpeed),
		screen("/operations/jobs", showJobs),
		screen("/operations/metadata", showMetadata),
		form("/operations/metadata/split", splitRange),
		form("/operations/metadata/move", moveRange),
		screen("/operations/upgrade", showUpgrade),
		form("/operations/upgrade/finalize", finalizeUpgrade),
		screen("/operations/backups", showBackups),
		screen("/trace", showTrace),
	}
	for i := range cluster {
		cluster[i].Operator = true
	}
	return append(cluster,
		screen("/{$}", showOverview),

		screen("/buckets", listBuckets),
		form("/new/bucket", createBucket),
		screen("/buckets/{bucket}", listObjects),
		form("/buckets/{bucket}/delete", deleteBucket),
		form("/buckets/{bucket}/folder/new", createFolder),
		form("/buckets/{bucket}/folder/delete", deleteFolder),
		screen("/buckets/{bucket}/object", showObject),
		form("/buckets/{bucket}/object/share", shareObject),
		form("/buckets/{bucket}/object/delete", deleteObject),
		form("/buckets/{bucket}/object/restore", restoreVersion),
		form("/buckets/{bucket}/object/tags", tagObject),
		form("/buckets/{bucket}/object/retention", retainObject),
		form("/buckets/{bucket}/object/hold", holdObject),
		Route{Methods: []string{http.MethodGet}, Path: "/buckets/{bucket}/download", serve: download},
		Route{Methods: []string{http.MethodPut, http.MethodPost, http.MethodDelete}, Path: "/buckets/{bucket}/upload", serve: upload},
		screen("/buckets/{bucket}/settings", showBucketSettings),
		form("/buckets/{bucket}/versioning", setVersioning),
		form("/buckets/{bucket}/public-access", blockPublicAccess),
		form("/buckets/{bucket}/policy", editBucketPolicy),
		form("/buckets/{bucket}/lifecycle/new", addLifecycleRule),
		form("/buckets/{bucket}/lifecycle/delete", deleteLifecycleRule),
		form("/buckets/{bucket}/replication/new", addReplicationRule),
		form("/buckets/{bucket}/replication/delete", deleteReplicationRule),
		form("/buckets/{bucket}/events/new", addEventRule),
		form("/buckets/{bucket}/events/delete", deleteEventRule),

		screen("/volumes", listVolumes),
		form("/new/volume", createVolume),
		screen("/volumes/{volume}", showVolume),
		form("/volumes/{volume}/resize", resizeVolume),
		form("/volumes/{volume}/snapshot", snapshotVolume),
		form("/volumes/{volume}/clone", cloneVolume),
		form("/volumes/{volume}/delete", deleteVolume),
		form("/volumes/{volume}/undelete", undeleteVolume),
		form("/snapshots/{snapshot}/restore", restoreSnapshot),
		form("/snapshots/{snapshot}/delete", deleteSnapshot),

		screen("/filesystems", listFilesystems),
		form("/new/filesystem", createFilesystem),
		screen("/filesystems/{fs}", showFilesystem),
		form("/filesystems/{fs}/delete", deleteFilesystem),

		screen("/access/{kind}", listPrincipals),
		form("/new/user", createUser),
		form("/new/group", createGroup),
		form("/new/role", createRole),
		screen("/access/{kind}/{name}", showPrincipal),
		form("/access/{kind}/{name}/delete", onPrincipal(deletePrincipal)),
		form("/access/{kind}/{name}/attach", onPrincipal(attachPolicy)),
		form("/access/{kind}/{name}/detach", onPrincipal(detachPolicy)),
		form("/access/{kind}/{name}/inline", onPrincipal(editInlinePolicy)),
		form("/access/{kind}/{name}/inline/delete", onPrincipal(deleteInlinePolicy)),
		form("/access/roles/{name}/trust", onPrincipal(editTrustPolicy)),
		form("/access/users/{name}/groups/join", onPrincipal(joinGroup)),
		form("/access/users/{name}/groups/leave", onPrincipal(leaveGroup)),
		form("/access/users/{name}/keys/new", onPrincipal(createAccessKey)),
		form("/access/users/{name}/keys/state", onPrincipal(switchAccessKey)),
		form("/access/users/{name}/keys/delete", onPrincipal(deleteAccessKey)),
		screen("/policies", listPolicies),
		form("/new/policy", createPolicy),
		screen("/policies/policy", showPolicy),
		form("/policies/policy/edit", editPolicy),
		form("/policies/policy/delete", deletePolicy),
		screen("/explain", explainAccess),
		screen("/public", showPublic),
		screen("/kms", listKMSKeys),
		form("/new/kms-key", createKMSKey),
		form("/kms/{key}/{change}", changeKMSKey),

		screen("/alarms", listAlarms),
		screen("/audit", searchAudit),
	)
}
