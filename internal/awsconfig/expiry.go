package awsconfig

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
)

// unexpired is a cache that does not keep expired credentials. After a failed refresh, the SDK's own returns
// them for a minute or more without another attempt, so an outage of their issuer looks like a denial.
type unexpired struct{ *aws.CredentialsCache }

// Retrieve implements [aws.CredentialsProvider].
func (c unexpired) Retrieve(ctx context.Context) (aws.Credentials, error) {
	creds, err := c.CredentialsCache.Retrieve(ctx)
	// AWS may accept an instance's expired credentials while its metadata service cannot renew them.
	if err != nil || !creds.Expired() || creds.Source == ec2rolecreds.ProviderName {
		return creds, err
	}
	c.Invalidate()
	return c.CredentialsCache.Retrieve(ctx)
}
