// Package cmd is the folder of Cairn's one executable. It has no code of its own.
//
// It is on floor 6 (see docs/architecture.md): only test and bench are above it.
//
//	cairn      the main package
//	cairn/cli  the commands: flags, help texts and output
//
// Start with cairn/cli/doc.go. The commands that run a node leave the wiring to package
// server, and the administrative commands call the admin API through package client.
// Mounts are served by fileapi/mountd, mapped volumes by blockapi/mapd, and loadgen/suite has the
// benchmarks.
package cmd
