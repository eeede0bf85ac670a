// Package internal is the folder of utilities that several parts of Cairn share. It has no
// code of its own.
//
// It is on floor 2 (see docs/architecture.md): its packages import store at most, and know
// neither the engine nor a service. Each can be read alone. Read arena before working on a
// data path, and wire before adding a stored format.
//
// # Memory, disks and the host
//
//	arena        pooled buffers for bulk data
//	intake       bounds the memory of request bodies
//	lru          a bounded map that forgets the least recently used keys
//	stack        saves the repeated growth of a goroutine's stack
//	idlegc       postpones the periodic garbage collection of an idle process
//	diskfs       the file operations of storage engines; memfs simulates crashes in memory
//	durable      atomic, synced writes of small files
//	bootid       the kernel's boot id, which tells a reboot from a process restart
//	handover     supervises a worker process, and passes its file descriptor and state to a successor
//
// # Formats and cryptography
//
//	wire         the encoding of rows, commands and queries; wiretest checks golden files
//	pages        the layout of encrypted pages in a blob
//	xgcm         XAES-256-GCM on the standard library's AES-GCM
//	md5lanes     MD5 of several streams at once
//	offsite      the bucket access, compression and encryption of exports
//	units        sizes and durations as people type them
//	version      the release, and the cluster versions that gate formats
//	tally        statistic sets that can be merged
//	cell         keeps a spreadsheet from running the text of a CSV file as a formula
//	sqlitefile   the names of SQLite's recovery files
//
// # Network
//
//	httpguard    rejects ambiguous HTTP framing and bounds idle connections
//	egress       outbound connections to user-supplied addresses, with an allow list
//	outbound     retries and timeouts of requests to any S3 store
//	forwarded    finds the client of an HTTP request behind trusted proxies
//	listen       explains why a server cannot listen on its address
//	localuser    finds the local user at the other end of a TCP connection; localusertest connects as one
//	loopback     serves an HTTP request within the process
//	nearby       finds the servers with the shortest round trip
//	kube         a minimal client of the Kubernetes API
//	sockio       socket reads and writes that bypass the scheduler's system call handoff
//	s3client     a minimal S3 client for background workers
//	uri          splits S3 request targets without normalizing them
//	catrust      verifies a server against the fingerprint of a cluster's CA
//	awsconfig    reads the configuration files of the AWS tools
//
// # Diagnostics
//
//	obs          OpenTelemetry tracing
//	logring      keeps the latest log lines in memory
//	cmderr       errors that select a command's exit code
//	redact       removes secrets from text and settings
//
// # Time, space and coordination
//
//	clustertime  the time that the cluster agrees on
//	capacity     the optional free-space interfaces of a store
//	namescan     reads the name registry page by page
//	parallel     calls a function for all elements of a slice concurrently
//	retry        cancellable sleep and exponential backoff
//	served       the requests of clients that fail or hang
//	sequence     numbers a client's commands, so that each takes effect once
//	rounds       lets concurrent callers share one call
//	recent       shares a result among callers who prefer an old one to a long wait
//	rollcall     keeps a lost node from delaying questions to all nodes
//	schedule     runs the background jobs of the services, on changes and at due times
//
// # Testing
//
//	killpoint    named protocol steps at which tests crash or delay a node
//	testsdk      sets up the AWS SDK
package internal
