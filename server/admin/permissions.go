package admin

import "github.com/cairn-storage/cairn/account/iam"

// permission is what a route requires of a caller who signs with an access key. Tokens are not
// subject to policies.
type permission struct {
	// opener is the action of Cairn's that opens the route; empty: none is needed. The narrow
	// actions open it too, for the caller's own account.
	opener string
	narrow []string

	// action is the AWS action that the route performs, and its name in the audit. It is empty if
	// AWS has no such operation.
	action string
	// needs checks the AWS actions on the request's resources; nil: it has none.
	needs needs

	body bodyKind

	power        power
	everyAccount bool // it shows or changes all accounts at once
	console      bool // the console may call it for any user; the handler limits the response
	report       bool // its response is about the cluster, and may name any account's resources
	noQuorum     bool // it amounts to root, but exists for clusters without a quorum
	reveals      bool // it returns or copies users' data or names, although its opener is that of changes
}

// power is how much control of the cluster a route gives.
type power int

const (
	powerResource power = iota // none beyond what its needs check
	powerCluster               // closed to those who are explicitly denied iam:CreateAccessKey
	powerRoot                  // open only to those who may create access keys
)

const actionCertificate = "ec2:CreateClientCertificate"

var (
	public  = permission{}
	status  = permission{opener: iam.ActionRead, report: true} // the state of the cluster
	operate = permission{opener: iam.ActionAdminister, report: true, power: powerCluster}
	asRoot  = change("", nil).with(powerRoot)

	scheduling = change("", onEveryVolume("ec2:CreateSnapshot", "ec2:DeleteSnapshot")).with(powerCluster).ofEveryAccount()
	retaining  = change("", onEveryVolume("ec2:DeleteVolume", "ec2:DeleteSnapshot")).with(powerCluster).ofEveryAccount()
)

func read(action string, n needs) permission {
	return permission{opener: iam.ActionRead, action: action, needs: n}
}

func change(action string, n needs) permission {
	return permission{opener: iam.ActionAdminister, action: action, needs: n}
}

func (p permission) with(power power) permission {
	p.power = power
	return p
}

func (p permission) taking(body bodyKind) permission {
	p.body = body
	return p
}

func (p permission) or(narrow ...string) permission {
	p.narrow = narrow
	return p
}

func (p permission) ofEveryAccount() permission {
	p.everyAccount = true
	return p
}

func (p permission) revealing() permission {
	p.reveals = true
	return p
}

func (p permission) reporting() permission {
	p.report = true
	return p
}

func (p permission) withoutQuorum() permission {
	p.noQuorum = true
	return p
}

// needsCurrentDecision reports whether this node's last copy of the credentials is not enough. What
// a route that amounts to root hands out would outlast a revocation that the copy lacks.
func (p permission) needsCurrentDecision() bool { return p.power == powerRoot && !p.noQuorum }

// permissionOf returns the entry of a route. One that has none gets the strictest.
func permissionOf(pattern string) permission {
	p, ok := permissions[pattern]
	if !ok {
		return asRoot.ofEveryAccount().revealing()
	}
	return p
}

const (
	provision = iam.ActionProvision
	attach    = iam.ActionAttach
	efs       = "elasticfilesystem:"
)

// permissions has an entry for each route of routes.go.
var permissions = map[string]permission{
	"GET /healthz": public,
	"GET /readyz":  public,
	"/":            status,
	"GET /metrics": {opener: iam.ActionReadMetrics, narrow: []string{iam.ActionReadAccount}},

	// The cluster.
	"GET /v1/status":                   status,
	"GET /v1/identity":                 status.or(provision),
	"GET /v1/status/recent":            status.or(provision),
	"GET /v1/nodes":                    status,
	"GET /v1/nodes/{name}/ok-to-stop":  status,
	"GET /v1/doctor":                   status,
	"GET /v1/census":                   status,
	"GET /v1/scrub":                    status,
	"GET /v1/scrub/metadata":           status,
	"GET /v1/plan":                     status,
	"POST /v1/plan":                    status,
	"POST /v1/plan/reencode":           status,
	"POST /v1/plan/outage":             status,
	"GET /v1/upgrade":                  status,
	"GET /v1/durability":               status,
	"GET /v1/usage":                    status,
	"GET /v1/load":                     status,
	"GET /v1/history":                  status,
	"GET /v1/ca":                       status,
	"GET /v1/ranges":                   status,
	"POST /v1/ranges/split":            operate.ofEveryAccount(),
	"POST /v1/ranges/merge":            operate.ofEveryAccount(),
	"POST /v1/ranges/move":             operate.ofEveryAccount(),
	"GET /v1/jobs":                     operate.ofEveryAccount().revealing(),
	"GET /v1/trace":                    operate.ofEveryAccount().revealing(),
	"GET /v1/nodes/{name}/diagnostics": operate.ofEveryAccount().revealing(),
	"GET /debug/pprof/":                operate,
	"GET /debug/pprof/profile":         operate,
	"GET /debug/pprof/trace":           operate,
	"GET /debug/pprof/symbol":          operate,
	"POST /v1/scrub":                   operate,
	"POST /v1/apply":                   operate,
	"POST /v1/apply/reencode":          operate,
	"POST /v1/plan/recover":            operate,
	"DELETE /v1/nodes/{name}":          operate,
	"POST /v1/nodes/{name}/{action}":   operate,
	"POST /v1/zones/{name}/{action}":   operate,
	"POST /v1/disks":                   operate,
	"POST /v1/disks/replace":           operate,
	"POST /v1/disks/reopen":            operate,
	"POST /v1/upgrade/finalize":        operate,
	"POST /v1/recover":                 asRoot.reporting().withoutQuorum(),
	"POST /v1/backup":                  asRoot,
	"POST /v1/backup/stored":           asRoot,
	"POST /v1/restore/check":           asRoot.ofEveryAccount().revealing(),
	"POST /v1/restore/accept":          asRoot,
	"GET /v1/offsite/points":           asRoot.ofEveryAccount().revealing(),
	"GET /v1/offsite/points/{point}":   asRoot.ofEveryAccount().revealing(),
	"POST /v1/offsite/forget":          asRoot,
	"POST /v1/offsite/forget-excluded": asRoot,
	"POST /v1/offsite/kit":             asRoot.ofEveryAccount().revealing(),
	"POST /v1/offsite/run":             asRoot.ofEveryAccount().revealing(),
	"POST /v1/offsite/verify":          asRoot.ofEveryAccount().revealing(),
	"POST /v1/offsite/restore":         asRoot.ofEveryAccount().revealing(),
	"POST /v1/token":                   asRoot,
	"POST /v1/token/revoke":            asRoot,
	"POST /v1/metrics-token":           asRoot,
	"POST /v1/ca/rotate":               asRoot,

	// Accounts and their credentials.
	"GET /v1/iam/accounts":                read("", nil),
	"POST /v1/iam/accounts":               asRoot,
	"DELETE /v1/iam/accounts/{name}":      change("", onRemovedAccount).with(powerRoot),
	"GET /v1/iam/accounts/{name}/quota":   read("", inPathAccount),
	"PATCH /v1/iam/accounts/{name}/quota": change("", inPathAccount).with(powerCluster),
	"GET /v1/iam/accounts/{name}/usage":   read("", inPathAccount),
	"GET /v1/iam/keys":                    read("iam:ListAccessKeys", onListedKeys),
	"POST /v1/iam/keys":                   change("iam:CreateAccessKey", withBody(onNewAccessKey)).with(powerRoot),
	"POST /v1/iam/keys/import":            change("iam:CreateAccessKey", withBody(onImportedAccessKey)).with(powerRoot),
	"DELETE /v1/iam/keys/{id}":            change("iam:DeleteAccessKey", onAccessKey).with(powerRoot),
	"POST /v1/iam/mfa":                    change("iam:EnableMFADevice", withBody(onNewDevice)).with(powerRoot),
	"DELETE /v1/iam/mfa/{account}":        change("iam:DeactivateMFADevice", onDevice).with(powerRoot),
	"POST /v1/iam/import":                 change("", onImportedUsers).with(powerRoot).taking(bodyLarge),
	"GET /v1/iam/findings":                read("", inAccount("iam:GetAccountAuthorizationDetails")),
	"POST /v1/iam/explain":                {opener: iam.ActionRead, action: "iam:SimulatePrincipalPolicy", console: true},
	"GET /v1/audit":                       read("cloudtrail:LookupEvents", inAccount()),
	"GET /v1/targets":                     read("", inAccount()),
	"POST /v1/targets":                    change("", inAccount()).with(powerRoot), // it can redirect replication
	"POST /v1/targets/{name}/test":        change("", inAccount()).with(powerCluster),
	"DELETE /v1/targets/{name}":           change("", inAccount()).with(powerCluster),

	// KMS.
	"GET /v1/keys":                 read("kms:ListKeys", inAccount("kms:ListAliases")),
	"POST /v1/keys":                change("kms:CreateKey", withBody(onNewKMSKey)),
	"POST /v1/keys/{key}/{action}": change("", onKMSKeyAction),
	"DELETE /v1/keys/{key}":        change("kms:ScheduleKeyDeletion", onKMSKeyDeletion),

	// Buckets.
	"GET /v1/buckets":                             read("", onBucketList),
	"POST /v1/buckets":                            change("s3:CreateBucket", withBody(onNewBucket)),
	"DELETE /v1/buckets/{bucket}":                 change("s3:DeleteBucket", onBucket()),
	"GET /v1/usage/buckets":                       read("", onBucketList),
	"GET /v1/usage/buckets/{bucket}":              read("", onBucket("s3:ListBucket")),
	"GET /v1/buckets/{bucket}/size":               read("", onBucket("s3:ListBucket")),
	"GET /v1/buckets/{bucket}/lifecycle":          read("", onBucket("s3:GetLifecycleConfiguration")),
	"POST /v1/buckets/{bucket}/lifecycle/preview": read("", onBucket("s3:GetLifecycleConfiguration", "s3:ListBucket", "s3:ListBucketVersions")),
	"POST /v1/buckets/{bucket}/lifecycle/run":     change("", onBucket("s3:PutLifecycleConfiguration")),
	"GET /v1/buckets/{bucket}/replication":        read("", onBucket("s3:GetReplicationConfiguration")),
	"POST /v1/buckets/{bucket}/replication/retry": change("", onBucket("s3:PutReplicationConfiguration")).revealing(), // its cursor is a key
	"GET /v1/bucket-keys":                         read("", onBucketList),
	"POST /v1/bucket-keys/rewrap":                 asRoot.ofEveryAccount(),
	"POST /v1/bucket-keys/{bucket}/{action}":      change("", onBucketKey),
	"GET /v1/bucket-signers/{bucket}":             read("", onBucket("s3:GetBucketPolicy")),
	"POST /v1/bucket-signers/{bucket}":            change("", withBody(onNewSigner)).with(powerRoot).revealing(), // its URLs act as the root user
	"DELETE /v1/bucket-signers/{bucket}/{id}":     change("", onBucket("s3:PutBucketPolicy")),
	"POST /v1/s3":                                 change("", onForwardedRequest).with(powerRoot).taking(bodyStream),

	// Volumes and snapshots.
	"GET /v1/volumes":                        read("ec2:DescribeVolumes", onEC2Account).or(provision),
	"POST /v1/volumes":                       change("ec2:CreateVolume", withBody(onNewVolume)).or(provision).revealing(), // its source may be any account's
	"GET /v1/volumes/{volume}":               read("ec2:DescribeVolumes", onEC2Account).or(provision, attach),
	"PATCH /v1/volumes/{volume}":             change("ec2:ModifyVolume", withBody(onModifiedVolume)).or(provision),
	"DELETE /v1/volumes/{volume}":            change("ec2:DeleteVolume", onDeletedVolume).or(provision),
	"POST /v1/volumes/{volume}/restore":      change("ec2:RestoreVolumeFromRecycleBin", onVolume()),
	"POST /v1/volumes/{volume}/revert":       change("", withBody(onRevertedVolume)),
	"POST /v1/volumes/{volume}/disconnect":   change("", onDisconnectedVolume),
	"POST /v1/volumes/{volume}/snapshots":    change("ec2:CreateSnapshot", withBody(onNewSnapshot)).or(provision),
	"GET /v1/volumes/{volume}/reservations":  read("ec2:DescribeVolumes", onEC2Account).or(provision, attach),
	"POST /v1/volumes/{volume}/reservations": change("", onVolume("ec2:ClientWrite")).or(attach).revealing(),
	"GET /v1/volumes/{volume}/content":       read("ec2:DescribeVolumes", onEC2Account).or(attach),
	"POST /v1/volume-certificates":           change(actionCertificate, onCertificate).or(actionCertificate),
	"GET /v1/snapshots":                      read("ec2:DescribeSnapshots", onEC2Account).or(provision),
	"POST /v1/snapshots":                     change("ebs:StartSnapshot", withBody(onStartedSnapshot)),
	"POST /v1/snapshots/{id}/complete":       change("ebs:CompleteSnapshot", onSnapshotData),
	"GET /v1/snapshots/{id}/blocks":          read("ebs:ListSnapshotBlocks", onListedBlocks),
	"GET /v1/snapshots/{id}/chunks/{chunk}":  change("ebs:GetSnapshotBlock", onSnapshotData).revealing(),
	"PUT /v1/snapshots/{id}/chunks/{chunk}":  change("ebs:PutSnapshotBlock", onSnapshotData).taking(bodyLarge),
	"DELETE /v1/snapshots/{id}":              change("ec2:DeleteSnapshot", onSnapshot).or(provision),
	"POST /v1/snapshots/{id}/restore":        change("ec2:RestoreSnapshotFromRecycleBin", onSnapshot),
	"GET /v1/schedules":                      status,
	"POST /v1/schedules":                     scheduling,
	"DELETE /v1/schedules/{name}":            scheduling,
	"GET /v1/retentions":                     status,
	"POST /v1/retentions":                    retaining,
	"DELETE /v1/retentions/{name}":           retaining,

	// Filesystems.
	"GET /v1/files":                              read(efs+"DescribeFileSystems", onFilesystemList).or(provision),
	"POST /v1/files":                             change(efs+"CreateFileSystem", withBody(onNewFilesystem)).or(provision),
	"GET /v1/files/{fs}":                         read(efs+"DescribeFileSystems", onFilesystem()).or(provision, attach),
	"PATCH /v1/files/{fs}":                       change(efs+"UpdateFileSystem", withBody(onChangedFilesystem)),
	"DELETE /v1/files/{fs}":                      change(efs+"DeleteFileSystem", onDeletedFilesystem).or(provision),
	"GET /v1/files/{fs}/sessions":                read(efs+"DescribeFileSystems", onFilesystem()),
	"GET /v1/nfs-exports":                        read(efs+"DescribeFileSystems", onFilesystemList),
	"GET /v1/files/{fs}/nfs":                     read(efs+"DescribeFileSystemPolicy", onFilesystem()),
	"PATCH /v1/files/{fs}/nfs":                   change(efs+"PutFileSystemPolicy", onFilesystem(efs+"DescribeFileSystemPolicy", efs+"UpdateFileSystem")),
	"GET /v1/files/{fs}/space":                   read(efs+"DescribeFileSystems", onFilesystem()).or(provision),
	"GET /v1/files/{fs}/users":                   read(efs+"DescribeFileSystems", onFilesystem()),
	"GET /v1/files/{fs}/directories":             read("", onFilesystem(efs+"ClientMount", efs+"ClientRootAccess")),
	"PATCH /v1/files/{fs}/limits":                change("", onFilesystem(efs+"UpdateFileSystem")).or(provision),
	"GET /v1/files/{fs}/trash":                   read("", onFilesystem(efs+"ClientMount", efs+"ClientRootAccess")),
	"DELETE /v1/files/{fs}/trash":                change("", onFilesystem(efs+"ClientWrite", efs+"ClientRootAccess")),
	"POST /v1/files/{fs}/restore":                change("", withBody(onRestoredFiles)).revealing(),
	"GET /v1/files/{fs}/buckets":                 read(efs+"DescribeFileSystems", onFilesystem()),
	"POST /v1/files/{fs}/buckets":                change("s3:CreateBucket", withBody(onExposedDirectory)),
	"DELETE /v1/files/{fs}/buckets/{bucket}":     change("s3:DeleteBucket", onBucket()),
	"POST /v1/files/{fs}/replication":            change(efs+"CreateReplicationConfiguration", withBody(onNewReplica)),
	"DELETE /v1/files/{fs}/replication":          change(efs+"DeleteReplicationConfiguration", onEndedReplication),
	"GET /v1/files/{fs}/snapshots":               read(efs+"DescribeFileSystems", onFilesystem()).or(provision),
	"POST /v1/files/{fs}/snapshots":              change("", onFilesystem(efs+"Backup")).or(provision),
	"DELETE /v1/files/{fs}/snapshots/{snapshot}": change("", onFilesystem(efs+"Backup", "backup:DeleteRecoveryPoint")).or(provision),
	"GET /v1/files/{fs}/shares":                  read(efs+"DescribeAccessPoints", onFilesystem()).or(provision, attach),
	"POST /v1/files/{fs}/shares":                 change(efs+"CreateAccessPoint", withBody(onNewShare)).or(provision),
	"DELETE /v1/files/{fs}/shares/{share}":       change(efs+"DeleteAccessPoint", onDeletedShare).or(provision),
}
