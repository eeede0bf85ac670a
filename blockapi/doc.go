// Package blockapi is the folder of the volume service: block devices over NBD, managed
// through the EC2 and EBS APIs. It has no code of its own.
//
// It is on floor 4 (see docs/architecture.md): its packages import account, client, internal
// and store, and reach the engine only through the store interfaces. Package server wires it.
//
// A write passes through nbd, host, volume and volume/wal, in that order. Start with
// volume/doc.go, then machine/doc.go. docs/internals/volumes.md gives the reasons for the design.
//
// # Data path
//
//	nbd             the NBD protocol; nbd/nbdtest is the conformance suite of an export
//	host            finds the owner of a volume, forwards requests to it, and takes over from it
//	volume          reads, writes and flushes a volume at its owner
//	volume/wal      the replicated write-ahead log of one volume, and its recovery
//	volume/overlay  the in-memory index of writes that are not flushed yet
//	volume/guestfs  recognizes the journal and metadata writes of ext4 and XFS, for a full cluster
//	crypt           encryption at rest
//	qos             the IOPS and throughput limits of volume types
//
// # Mapped volumes
//
//	mapd            the processes of `cairn volume map`, and their client certificates
//	failover        an NBD client that moves to another node when its own fails
//	blockdev        a Linux block device, by the kernel's NBD or a loop device over FUSE
//
// # Metadata and management
//
//	machine         the state machine of volumes, snapshots and clones, and its typed client
//	catalog         ids and names of volumes in the name registry
//	control         manages volumes and snapshots; controltest fakes the host
//	volumeops       the operations of all APIs, which authorize their callers
//	ec2             the volume and snapshot operations of the EC2 API
//	ebs             the EBS direct APIs
//	transfer        export of snapshots to any S3 store, and import from it
//
// # Access control
//
//	permit          the IAM resources and condition keys of volumes and snapshots
//	nbdauth         maps NBD client certificates to IAM principals
package blockapi
