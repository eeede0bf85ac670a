// Package manage is the operations that only the admin API offers: on buckets, volumes, filesystems,
// keys, users and off-site points. Each takes its caller and authorizes itself (see package caller),
// with the AWS actions that have the same effect. What an AWS API offers too is left to packages
// volumeops, fileops and keyops. Requests and results are the types of package client.
//
// A result has only what its caller may read. A change of something that it may not describe
// returns the id and the changed settings.
package manage
