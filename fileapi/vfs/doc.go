// Package vfs is the interface between a filesystem and the protocol that serves it: the operations,
// and the POSIX errors of their failures. It depends on no protocol. Packages mount and bucketfs
// implement [Filesystem], and package fusefs serves one.
package vfs
