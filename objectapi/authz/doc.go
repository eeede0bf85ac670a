// Package authz decides who may do what to a bucket and its objects. It reads nothing by
// itself: what a decision needs beyond the bucket and the request it asks of [Facts], and
// only if the answer can depend on it.
//
// Every user is the root of an account of its own. [Question.Decide] goes through these
// steps, and the first that applies decides:
//
//  1. The bucket's owner may always read, replace and delete its policy.
//  2. If the requester pays, another user must say that he knows; the anonymous cannot.
//     Nor can they ever change a bucket's settings, but for its ACL.
//  3. A Deny of the bucket's policy denies, be it the owner who asks. The replicas
//     that another user sends are also denied by a Deny of the ordinary write.
//  4. Owners are allowed: the bucket's, except to read an object or touch its ACL if ACLs
//     are enabled and another owns the object; then that one is.
//  5. An Allow of the policy allows, with the same exception, and unless the policy is
//     public while RestrictPublicBuckets is on and the caller is no service.
//  6. If ACLs are enabled, a grant allows; a public one only without IgnorePublicAcls.
//  7. Who began a multipart upload may list its parts and abort it.
//  8. All else is denied.
//
// A bucket without any of the documents of this package is as S3 makes a new one: ACLs are
// disabled and all public access is blocked. So are all buckets from before there were any.
//
// Sources:
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/how-s3-evaluates-access-control.html
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html
package authz
