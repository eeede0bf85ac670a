package s3client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// ErrStalled says that a store has neither taken nor sent a byte for too long.
var ErrStalled = errors.New("the store has stopped responding")

// Signed is a transport to another store. It signs with Signature Version 4, leaving the body to
// its checksum and to TLS, and gives up a request that makes no progress, however long it is.
type Signed struct {
	Next                      http.RoundTripper
	AccessKey, Secret, Region string
	Token                     string // of temporary credentials
	Stall                     time.Duration
}

var signer = v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })

// RoundTrip implements http.RoundTripper.
func (s *Signed) RoundTrip(r *http.Request) (*http.Response, error) {
	const payload = "UNSIGNED-PAYLOAD"
	ctx, cancel := context.WithCancelCause(r.Context())
	watchdog := time.AfterFunc(s.Stall, func() { cancel(ErrStalled) })
	progress := func() { watchdog.Reset(s.Stall) }
	end := func() {
		watchdog.Stop()
		cancel(nil)
	}
	r = r.Clone(ctx)
	if r.ContentLength > 0 {
		r.Body = &watched{r.Body, progress, func() {}}
	}
	r.Header.Set("X-Amz-Content-Sha256", payload)
	key := aws.Credentials{AccessKeyID: s.AccessKey, SecretAccessKey: s.Secret, SessionToken: s.Token}
	if err := signer.SignHTTP(ctx, key, r, payload, "s3", s.Region, time.Now()); err != nil {
		end()
		return nil, err
	}
	resp, err := s.Next.RoundTrip(r)
	if err != nil {
		end()
		return nil, err
	}
	resp.Body = &watched{resp.Body, progress, end}
	return resp, nil
}

// watched is a body that tells when it moves and when it is closed.
type watched struct {
	io.ReadCloser
	moved, closed func()
}

func (w *watched) Read(p []byte) (int, error) {
	defer w.moved()
	return w.ReadCloser.Read(p)
}

func (w *watched) Close() error {
	defer w.closed()
	return w.ReadCloser.Close()
}
