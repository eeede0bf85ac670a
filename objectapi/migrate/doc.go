// Package migrate copies buckets from another S3 store into a cluster, with their versions and
// settings. It sends the source only GET and HEAD requests.
//
// A bucket records its source and the digests of the settings that runs gave it (origin.go,
// carry.go). A run leaves another source's bucket alone, and a setting that a user has changed.
//
// A run claims each bucket in that record, and the cluster then rejects the requests of earlier runs
// (record.go). The record also keeps any reason to think that the source has lost something. While
// there is one, runs copy only newer versions (doubt.go).
//
// A run keeps no other state. It lists both sides in key order, compares the versions of one key at a
// time, and copies, updates or removes the differences. A run that was killed is resumed by the
// next one, and memory does not grow with the number of keys.
//
// Each version is one atomic write that carries its id in the source, its time and its ETag
// (package wire). The cluster stores that id, and lets a migration replace or remove only versions
// that have one. So a run never destroys what a client wrote to the cluster. A version is removed
// only after the source has confirmed that it is gone, since listings under load may skip keys,
// and never past a retention or legal hold, or as one of too many (remove.go).
//
// Every byte is verified before its version becomes visible. An ETag that is an MD5 is sent as
// Content-MD5, and a multipart object is uploaded in its original parts and completed only if their
// MD5s yield its ETag. Other objects are read twice: first for the MD5, then for the upload.
//
// Package minio translates users and policies.
package migrate
