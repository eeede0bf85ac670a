// Package efs speaks the API of Amazon EFS: JSON over REST, by which filesystems, and access
// points to them, are made, told of and deleted.
//
// # Contract
//
// A filesystem's creation token is its name in the cluster, so that it is made once for each
// token, and can be mounted and listed by it. An account sees its own filesystems only.
//
// Every operation is the IAM action of its name. It finds what it is about through authorize.go,
// which hands out nothing that the caller may not do that action on.
//
// What is kept is in the filesystem's entry (see catalog.Settings), in one change for each
// request: a request that fails has changed nothing. A parameter that an operation does not
// know is refused, and so is a value that promises what a filesystem does not do.
// docs/reference/compat-efs.md lists the operations and where they differ.
//
// Sources: https://docs.aws.amazon.com/efs/latest/ug/api-reference.html and the service
// model that AWS's clients are made of.
package efs
