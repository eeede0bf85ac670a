// Package audit is how a service says that it was called. It fills in a [Call] and gives it to
// a [Recorder], which makes a CloudTrail [Record] of it for each account that it concerns.
//
// This package keeps nothing and does no I/O. Package history stores records and searches them,
// package trail delivers them to buckets with signed digests, and package cloudtrail joins the
// two as the cluster's Recorder and as AWS's API.
//
// # Secrets
//
// Parameters and results reach a record only through [Describe], which leaves out fields that are
// tagged `audit:"-"`, all bytes, and whatever has the name of one of AWS's secrets. A call
// whose signature was not verified is recorded without its parameters.
package audit
