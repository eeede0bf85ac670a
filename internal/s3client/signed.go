package s3client

import (
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/cairn-storage/cairn/internal/outbound"
)

// ErrStalled says that a store has neither taken nor sent a byte for too long.
var ErrStalled = outbound.ErrStalled

// Signed is a transport to another store. It signs with Signature Version 4, leaving the body to
// its checksum and to TLS, and gives up a request that makes no progress, however long it is.
type Signed struct {
	Next                      http.RoundTripper
	AccessKey, Secret, Region string
	Token                     string // of temporary credentials
	Stall                     time.Duration
}

// RoundTrip implements http.RoundTripper.
func (s *Signed) RoundTrip(r *http.Request) (*http.Response, error) {
	const payload = "UNSIGNED-PAYLOAD"
	r = r.Clone(r.Context())
	r.Header.Set("X-Amz-Content-Sha256", payload)
	key := aws.Credentials{AccessKeyID: s.AccessKey, SecretAccessKey: s.Secret, SessionToken: s.Token}
	err := outbound.Signer{}.SignHTTP(r.Context(), key, r, payload, "s3", s.Region, time.Now())
	if err != nil {
		return nil, err
	}
	return outbound.Watch(s.Next.RoundTrip, s.Stall)(r)
}
