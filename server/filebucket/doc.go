// Package filebucket lets a directory of a shared filesystem be an S3 bucket: one tree of
// files that mounts and S3 clients read and write at the same time. It is what the gateway
// (package s3api) takes for the objects of such a bucket, and does nothing but name for
// each request the command of the filesystem that does it.
//
// # Contract
//
//   - There is one copy of everything: a request sees what a mount has committed, and the next
//     call of a mount sees what a request has answered.
//   - A request is one command, done by the user that the bucket was given, through all checks
//     of the filesystem. Readers see the old or the new file, whole. An answer of success means
//     that it is durable.
//   - A caller who is explicitly denied ClientMount on the filesystem can do nothing, and one who is
//     denied ClientWrite can only read. If the bucket's user is 0, so does ClientRootAccess count.
//   - No file is kept in memory, and there is no session: a gateway that dies leaves a command
//     that has happened or has not, and blobs that nothing names, which the engine collects.
//
// # Keys
//
// The "/" in a key separates directories. They are made as they are needed, and go again with
// the last that is in them, if that is deleted here; one that a mount has made, or a key with
// "/" at the end, stays until that key is deleted. So to S3 clients a directory that is there
// for itself is an object of that key, and all else is as in any bucket. A key that no path can
// be is refused when something is written, and is not there for all else. Links are not
// followed.
//
// # What is known of a file
//
// Its tag (see [machine.Put]) has the MD5 and the checksum of its bytes, and is gone with the
// first change of them by a mount. Then the ETag is the number of the file and of that change.
// Headers are extended attributes.
//
// # Multipart uploads
//
// An upload is a stage of the filesystem: a directory that has no name, with a file for each
// part. Completing it lays their bytes into another file there, by reference, and gives that
// its name. An upload of which nobody knows any more goes after a week. Who completes it dies at
// some point:
//
//	among the parts            they are where they were; the file begun goes with the upload
//	after the file has a name  the upload has ended in the same command. Who repeats the request
//	                           finds a file with the ETag that it would make, and is told so
package filebucket
