// Package fileapi is the folder of the file service: shared POSIX filesystems, mounted
// through FUSE or NFS and managed through the EFS API. It has no code of its own.
//
// It is on floor 4 (see docs/architecture.md): its packages import account, remote, internal
// and store, and reach the engine only through the store interfaces. A mount runs on a client
// host, where package remote implements those interfaces over HTTPS.
//
// A write passes through fusefs, mount and machine, in that order. Start with machine/doc.go,
// then mount/doc.go. docs/internals/files.md gives the reasons for the design.
//
// # In the mount process
//
//	mountd      the processes of `cairn mount`: start, crash recovery and upgrade
//	fusefs      translates between the kernel's FUSE protocol and a filesystem
//	vfs         the interface of such a filesystem, for any protocol
//	mount       the client of a shared filesystem: caches, leases, locks and write buffers
//	crypt       encryption of file contents
//	diskcache   a read cache of blobs on a local disk
//	bucketfs    an S3 bucket as a filesystem, the other user of fusefs
//
// # On the nodes
//
//	machine     commands on inodes, sessions and snapshots, and their client; machine/fsm applies them
//	intent      runs its commands across the ranges of a filesystem that was split
//	catalog     ids, names and settings of filesystems in the name registry
//	efs         the EFS API
//	fileops     the operations of EFS and the admin API, which authorize their callers
//	guard       authorizes mounts and confines them to their access points
//	qos         throughput limits
//	quota       account quotas across filesystems
//	traffic     byte counts for metrics
//
// # NFS, on the nodes
//
//	nfs            the NFS 4.1 server: compounds and their operations
//	nfs/oncrpc     connections, RPC headers, the PROXY protocol and memory limits
//	nfs/xdr        the encoding, around the generated types of go-xdr
//	nfs/nfserr     status codes
//	nfs/export     who may mount what, and filehandles
//	nfs/clients    client records, sessions and leases
//	nfs/fattr      file attributes
//	nfs/content    file data, and the compaction of small writes
//	nfs/nfsclient  a client for tests, fault injection and benchmarks
//
// # Background work and backup
//
//	share       directories with a quota and an access point, for the CSI driver
//	compaction  rewrites blobs that have lost many of their bytes
//	lifecycle   moves idle files between storage tiers
//	replica     copies a filesystem to its replica
//	backup      export of a snapshot to any S3 store, and import from it
package fileapi
