// Package testsdk sets up the AWS SDK for tests.
package testsdk

import (
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// Once makes a client try each request a single time, so that a test sees every
// failure of the server, and none that the SDK causes itself. It must be the last
// option that sets the HTTP client.
func Once(o *s3.Options) {
	o.RetryMaxAttempts = 1
	o.HTTPClient = plainBodies{o.HTTPClient}
}

// plainBodies hides WriteTo of a request's body. The SDK closes the body when the
// answer begins. Before smithy-go 1.31.2 WriteTo then fails, and if net/http has not
// yet looked for the body's end it closes the connection under the answer.
type plainBodies struct{ s3.HTTPClient }

func (c plainBodies) Do(r *http.Request) (*http.Response, error) {
	if r.ContentLength > 0 {
		r.Body = struct{ io.ReadCloser }{r.Body}
	}
	return c.HTTPClient.Do(r)
}
