package s3api

import (
	"net/netip"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/signedurl"
)

// authenticateSigner verifies a URL that is signed as CloudFront's are. It reads in the name of
// the bucket's owner, so what the bucket's policy denies him it may not read either.
func (q *request) authenticateSigner() error {
	if q.op.name != "GetObject" && q.op.name != "HeadObject" || q.query.Has("versionId") {
		return s3err.Msg(s3err.AccessDenied, "A URL with a Key-Pair-Id can only read the current version of an object.")
	}
	if q.r.Header["Authorization"] != nil || q.query.Has("X-Amz-Signature") {
		return s3err.Msg(s3err.InvalidArgument, "Only one auth mechanism allowed")
	}
	u, err := signedurl.Parse(q.scheme(), q.r.Host, q.r.RequestURI)
	if err != nil {
		return err
	}
	if !validBucketName(q.bucket) {
		return s3err.New(s3err.InvalidBucketName)
	}
	b, err := q.g.buckets.Lookup(q.ctx(), q.bucket)
	if err != nil {
		return err
	}
	from, _ := netip.ParseAddrPort(q.r.RemoteAddr) // no address is in no network
	if err := u.Verify(b, q.key, from.Addr(), q.g.now()); err != nil {
		return err
	}
	q.who = &sigv4.Caller{Identity: &iam.Identity{CanonicalID: b.Owner, DisplayName: signerName, AccessKey: u.KeyID}, Payload: sigv4.Unsigned}
	return nil
}

// signerName stands for the bearer of a signed URL. No account can have it.
const signerName = "(signer)"
