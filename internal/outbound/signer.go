package outbound

import (
	"context"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// Signer signs requests to S3 with Signature Version 4, and keeps nothing between them. The SDK's signer
// caches the derived key by the access key's ID alone, so it would sign with another caller's secret,
// or with one that has been replaced.
type Signer struct{}

// SignHTTP implements the SDK's s3.HTTPSignerV4.
func (Signer) SignHTTP(ctx context.Context, key aws.Credentials, r *http.Request, payloadHash, service, region string, at time.Time, options ...func(*v4.SignerOptions)) error {
	signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
	return signer.SignHTTP(ctx, key, r, payloadHash, service, region, at, options...)
}
