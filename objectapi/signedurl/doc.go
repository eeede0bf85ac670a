// Package signedurl verifies URLs that are signed as CloudFront's are, and keeps the public keys
// that a bucket trusts to sign them.
//
// Such a URL differs from one that S3 presigns in three ways: who signs holds no key of the
// cluster, it may be good for longer than a week, and one signature may cover many objects and be
// bound to a network. It allows no more than to read, and only below the prefix that its [Signer]
// was given.
//
// [Parse] reads a URL without believing it; [URL.Verify] checks the signature before it looks at
// the policy, so no stranger's JSON is parsed. Everything is bounded by the length of a request's
// line. Signers are a setting of their bucket: a change is durable when [Add] or [Remove] returns,
// and all gateways follow it within milliseconds.
//
// Source: https://docs.aws.amazon.com/AmazonCloudFront/latest/DeveloperGuide/private-content-signed-urls.html
package signedurl
