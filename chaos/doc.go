// Package chaos is `cairn chaos`: it makes a cluster of six processes, lets faults happen
// to it (package nemesis) while clients work (package workload), and judges what they were
// told (package history). It touches no cluster but its own, and sees of that what an
// operator sees.
//
// Nemeses come one at a time; one of them overlaps two faults. After each, all nodes and
// mounts must run, health must become clean by itself, every workload must have a write
// acknowledged, and the small files must be as their writers were told. At the end every key
// is read back. These reads are part of the history, so a lost write is an illegal history.
// Then the cluster's clocks go on by days, it must collect all orphans, and all is read again.
//
// The seed fixes the order of the faults, their victims and their lengths. It does not fix
// how processes interleave; the history is kept for that.
//
// All processes die with this one. Mounts, loop devices and networks are made only in a
// sandbox (package sandbox), and end with it; outside of one, what needs them is left out
// and named in the [Report].
//
// # Map of the folder
//
// The folder is on floor 5 (see docs/architecture.md) and never imports node. Start with run.go;
// docs/internals/chaos.md describes the command.
//
//	nemesis     the faults
//	promise     turns what status promises into a loss of nodes; the simulation uses it too
//	experience  compares status and readiness with what clients experience
//	workload    the S3, NBD and FUSE clients
//	contention  checks mounts with processes that compete for locks, logs and names
//	history     records operations and checks that they are linearizable
//	sandbox     runs the program in its own mount and network namespaces
//	testproc    starts and controls a cluster of real processes; test/e2e uses it too
package chaos
