// Package compat tests two promises: whatever any release stored still opens, and a program that
// follows the manual of the previous release keeps working. It has no code of its own.
//
// Building a release takes a CPU minute and needs the repository's history, so the default tests
// use a recording of it in testdata/COMMIT:
//
//	data.tar.zst     the directory of a killed `cairn dev`, a metadata backup, and an inventory of both
//	offsite.tar.zst  an off-site backup, its recovery kit and its inventory
//	session.txt      commands that exercise the CLI and the admin API, with their exit codes
//	surface.txt      the release's commands, flags, settings, routes, JSON fields, metrics and chart
//	                 values, and the exported API of package client
//
// Only the previous release has the last two. With TEST_CAIRN_ALL=1 the tests also build each
// release, and upgrade a cluster of its server processes. A cluster of the previous release is also
// upgraded one node at a time under load, rolled back, and finalized, and its CLI and its mounts run
// against today's servers. TEST_CAIRN_RELEASES names a directory with ready binaries, each called
// cairn-COMMIT.
//
// To add a release, append its commit to the list in main_test.go, move session.txt to its folder,
// delete the older surface.txt, empty the list of breaks in surface_test.go, and run
//
//	go test ./test/compat -run TestRecord -record COMMIT
//
// That fails until the session covers the new commands and routes. Never record a release again to
// make a test pass.
//
// A recording must keep opening for years. It comes from `cairn dev` because that stores no
// addresses and uses no node certificates, which expire after a year. Its object locks last 90
// years, and it has no lifecycle rules. The cluster's CA expires 20 years after the recording,
// and mounts fail from then on. The keys in a recording protect nothing else.
package compat
