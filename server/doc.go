// Package server assembles the services of one Cairn process on top of the storage
// engine. [Start] is the only place that wires them: `cairn server` calls it with one
// node, and `cairn dev` with a whole in-process cluster.
//
// The caller owns the engine. It opens the nodes with [StateMachines] before Start, and
// closes them after [Server.Close]. This package parses no flags, handles no signals and
// prints nothing; it reports progress through [Config.OnEvent].
//
// # Start and stop order
//
// The admin API starts first and needs no quorum, so that an operator can inspect a
// cluster that is still forming or is unavailable. Once the engine is ready, Start opens
// the audit log, volumes, filesystems, monitoring, and finally the S3 listener, which also
// carries the other AWS APIs. Close hands volumes over to other nodes before it drains
// S3, and stops the audit log last.
//
// # Folder map
//
//	admin       the admin API over HTTP: status, operations, Prometheus metrics
//	manage      the operations that only the admin API has, which authorize their callers
//	operator    evictions, upgrades and Secrets of a cluster in Kubernetes
//	console     the web console; backend calls the APIs, session has the cookies, ui the components
//	inspect     the load and diagnostics of every node, for `cairn top` and support bundles
//	keyguard    compares the root keys of the nodes, and rejects a node whose key differs
//	keycheck    finds stored data that cannot be decrypted
//	olddata     migrates what earlier releases stored
//	offsite     takes and restores off-site backups; single restores one resource
//	gateway     the S3, NBD and mount listeners, and routing to the AWS APIs
//	remote      the node's end of the mount protocol: the store interfaces over the network
//	filebucket  a filesystem directory served as an S3 bucket
//	sources     CloudWatch metrics from the counters of the cluster, S3, volumes and filesystems
package server
