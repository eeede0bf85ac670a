// Package minio translates MinIO's users and policies into Cairn's, so that each key keeps its access.
//
// The policy language is the same, but MinIO evaluates it differently from AWS and Cairn:
//
//   - A resource "bucket/*" also matches requests for the bucket itself.
//   - An action on an object also covers its versions, and s3:ListBucket covers listing them.
//   - A bucket policy applies only to anonymous requests.
//   - A member of a disabled group has no access at all.
//   - A service account has its user's name and permissions, limited by a policy of its own.
//
// What cannot be translated is left out of an Allow and widens a Deny, and is reported.
package minio
