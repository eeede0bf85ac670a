// Package awsconfig reads the settings of AWS's tools as the aws command line does.
//
// The Go SDK makes its client of STS before it has read AWS_ENDPOINT_URL or a profile's
// endpoint_url. Left alone, it takes a web identity's token, which is as good as a password, to Amazon
// although the settings name another address.
package awsconfig

import (
	"cmp"
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// Load is [config.LoadDefaultConfig] whose roles are assumed at the address for all services,
// unless the settings have one for STS. If credentials expire and cannot be renewed, calls fail with the reason.
func Load(ctx context.Context, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	cfg, err := loadWithEndpoint(ctx, options)
	if cache, ok := cfg.Credentials.(*aws.CredentialsCache); ok {
		cfg.Credentials = unexpired{cache}
	}
	return cfg, err
}

func loadWithEndpoint(ctx context.Context, options []func(*config.LoadOptions) error) (aws.Config, error) {
	cfg, err := config.LoadDefaultConfig(ctx, options...)
	if err != nil || cfg.BaseEndpoint == nil {
		return cfg, err
	}
	redirect := func(c *sts.Client) *sts.Client {
		o := c.Options()
		o.BaseEndpoint, o.Region = cmp.Or(o.BaseEndpoint, cfg.BaseEndpoint), cmp.Or(o.Region, "us-east-1")
		return sts.New(o)
	}
	// The SDK calls these twice, the first time without a client.
	return config.LoadDefaultConfig(ctx, append(slices.Clip(options),
		config.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			if c, ok := o.Client.(*sts.Client); ok {
				o.Client = redirect(c)
			}
		}),
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) {
			if c, ok := o.Client.(*sts.Client); ok {
				o.Client = redirect(c)
			}
		}))...)
}
