// Package admin serves the admin API of a process over HTTP: how the cluster is,
// who may use it, and what an operator may do.
//
//	GET    /v1/status                how the cluster is (health.Status)
//	GET    /v1/nodes                 its zones, nodes and disks ([]health.Zone)
//	GET    /v1/doctor                every check and what it found ([]health.CheckResult)
//	GET    /v1/census                this node's part of a count of orphans (worker.Census); for test clusters
//	GET    /v1/scrub                 each disk's pass and findings ([]health.Scrub)
//	GET    /v1/scrub/metadata        each Raft group's comparison of replicas ([]health.MetadataScrub)
//	POST   /v1/scrub                 begin passes at full speed, or pace them (ScrubSpeed → []ScrubAnswer)
//	GET    /v1/plan                  how far the applied plan is (topology.Progress)
//	POST   /v1/plan                  what a change would take (topology.Change → topology.Plan)
//	POST   /v1/apply                 the same, and have it carried out
//	POST   /v1/plan/reencode         what the change to wider codes would take (topology.Plan)
//	POST   /v1/apply/reencode        the same, and have it carried out
//	GET    /v1/durability            modelled durability of each policy (Durability)
//	GET    /v1/usage                 CPU, memory, fsyncs and calls so far (Usage)
//	POST   /v1/disks/replace         format an empty directory in place of a disk (ReplaceDisk → ReplacedDisk)
//	POST   /v1/nodes/{name}/kill     stop a node like kill -9 (dev only)
//	POST   /v1/nodes/{name}/start    start it again (dev only)
//	POST   /v1/zones/{zone}/kill     the same for all nodes of a zone (dev only)
//	POST   /v1/zones/{zone}/start
//	POST   /v1/backup                all metadata, sealed (lines of BackupLine)
//	POST   /v1/restore/check         what refers to blobs that are gone (lines of CheckLine)
//	POST   /v1/restore/accept        let collection go on after a restore
//	POST   /v1/token                 an invitation for new nodes (Token)
//	GET    /v1/iam/accounts          and POST, DELETE /v1/iam/accounts/{name}
//	GET    /v1/iam/accounts/{name}/quota  and PATCH (iam.Quota); GET …/usage in the same shape
//	GET    /v1/iam/keys?account=     and POST, DELETE /v1/iam/keys/{id}
//	POST   /v1/iam/mfa               and DELETE /v1/iam/mfa/{account}
//	GET    /v1/keys                  and POST ([]MasterKey, MasterKeyRequest): of encryption at rest
//	POST   /v1/keys/{key}/{action}   enable, disable, rotate; DELETE /v1/keys/{key}?days=
//	GET    /v1/targets?account=      and POST ([]Target, TargetRequest), DELETE /v1/targets/{name}
//	POST   /v1/targets/{name}/test   try it from this node
//	GET    /v1/buckets/{bucket}/lifecycle           its passes (lifecycle.Status)
//	POST   /v1/buckets/{bucket}/lifecycle/run       ask for one (LifecycleAsked)
//	POST   /v1/buckets/{bucket}/lifecycle/preview   a page of a dry run (LifecyclePreview → lifecycle.Page)
//	GET    /v1/volumes               and POST ([]Volume, VolumeRequest)
//	GET    /v1/volumes/{volume}      by name or id; PATCH, and DELETE ?keep_days=&force=
//	POST   /v1/volumes/{volume}/disconnect  cut the connections of its clients
//	POST   /v1/volumes/{volume}/snapshots   take one (SnapshotRequest)
//	GET    /v1/volumes/{volume}/reservations   and POST (Reservations, ReservationStep)
//	GET    /v1/files                 and POST ([]Filesystem, FilesystemRequest)
//	GET    /v1/files/{fs}?mounts=    by name or id, with all that a mount needs beside a key; DELETE ?force=
//	GET    /v1/files/{fs}/space?path=    what is there and below (Space)
//	GET    /v1/files/{fs}/users      what each owner's files take ([]UserSpace)
//	PATCH  /v1/files/{fs}/limits     of a directory or a user (LimitChange)
//	GET    /v1/files/{fs}/buckets    directories that are S3 buckets; and POST, DELETE ([]FilesystemBucket)
//	GET    /v1/snapshots?volume=     and DELETE /v1/snapshots/{id}?keep_days=
//	GET    /v1/snapshots/{id}/blocks?since=&from=   which have data, or differ (Blocks); with ?put, were put
//	GET    /v1/snapshots/{id}/chunks/{chunk}        4 MiB, with ChecksumHeader; and PUT
//	POST   /v1/snapshots             one to put chunks into (SnapshotUpload)
//	POST   /v1/snapshots/{id}/complete?blocks=      closes it, if so many were put
//	POST   /v1/volumes/{volume}/restore, /v1/snapshots/{id}/restore   from the recycle bin
//	GET    /v1/schedules             and POST (Schedule), DELETE /v1/schedules/{name}
//	GET    /v1/retentions            and POST (Retention), DELETE /v1/retentions/{name}
//	GET    /metrics                  Prometheus
//	GET    /healthz                  200 while the process serves
//	GET    /readyz                   200 while a majority of the root and of every metadata group answers
//	GET    /debug/pprof/             profiles
//
// Answers are JSON, but for chunks; an error is an [ErrorBody] with the kind of the store.Error.
//
// # Who may call
//
// On a loopback address of a dev cell: anyone on the machine. Elsewhere a bearer
// token is needed, that of DIR/admin-token (mode 0600), for everything but
// /healthz and /readyz. Requests that a web page of another origin made, or that
// name a host which is not this one, are refused: a browser must not become a way
// in.
//
// # Contract
//
// The package decides nothing: handlers return what node/health computes and pass
// commands on. It owns one listener; [Server.Close] ends it and waits for running
// requests. DIR/admin.json tells commands where the server is, while it runs.
package admin
