// Package authz decides who may do what to a bucket and its objects. It reads nothing by
// itself: what a decision needs beyond the bucket and the request it asks of [Facts], and
// only if the answer can depend on it.
//
// How the caller's policies and the bucket's combine is [iam.Identity.Decide]'s to say. This
// package tells it whose the resource is and what that allows. [Question.Decide] goes through
// these steps, and the first that applies decides:
//
//  1. The root of the bucket's account may always read, replace and delete its policy.
//  2. If the requester pays, another account must say that it knows; the anonymous cannot.
//     Nor can they ever change a bucket's settings, but for its ACL.
//  3. A Deny in any policy denies, be it the owner who asks. Replicas that come from outside
//     are also denied by a Deny of the ordinary write.
//  4. IAM decides. The resource is the bucket's account's, and the bucket's policy counts, except:
//     to read an object that another account owns, or to touch its ACL, is that one's to allow;
//     and a public policy allows nothing to other accounts while RestrictPublicBuckets is on.
//  5. If nothing allows the caller's account, a grant does, if ACLs are enabled; a public one only
//     without IgnorePublicAcls. So does having begun a multipart upload, for listing its parts and
//     aborting it. A user or role then still needs a policy of its own.
//
// A bucket without any of the documents of this package is as S3 makes a new one: ACLs are
// disabled and all public access is blocked. So are all buckets from before there were any.
//
// Sources:
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/how-s3-evaluates-access-control.html
// https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html
package authz
