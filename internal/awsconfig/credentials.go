package awsconfig

import (
	"context"
	"errors"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
)

// IssuerError is an error response of the service that issues credentials. It does not unwrap, so that
// nobody takes its status, such as 404, for the response to the call that needed the credentials.
type IssuerError struct {
	Status int
	Err    error
}

func (e *IssuerError) Error() string { return e.Err.Error() }

// RetryableError tells the SDK whether to repeat the call.
func (e *IssuerError) RetryableError() bool {
	return e.Status == http.StatusTooManyRequests || e.Status >= http.StatusInternalServerError
}

// unexpired is a cache that does not keep expired credentials. After a failed refresh, the SDK's own returns
// them for a minute or more without another attempt, so an outage of their issuer looks like a denial.
type unexpired struct{ *aws.CredentialsCache }

// Retrieve implements [aws.CredentialsProvider].
func (c unexpired) Retrieve(ctx context.Context) (aws.Credentials, error) {
	creds, err := c.CredentialsCache.Retrieve(ctx)
	// AWS may accept an instance's expired credentials while its metadata service cannot renew them.
	if err == nil && creds.Expired() && creds.Source != ec2rolecreds.ProviderName {
		c.Invalidate()
		creds, err = c.CredentialsCache.Retrieve(ctx)
	}
	var response interface{ HTTPStatusCode() int }
	if errors.As(err, &response) && response.HTTPStatusCode() >= http.StatusMultipleChoices {
		err = &IssuerError{Status: response.HTTPStatusCode(), Err: err}
	}
	return creds, err
}
