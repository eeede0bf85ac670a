package cli

import (
	"context"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/loadgen"
	"github.com/cairn-storage/cairn/server/gateway"
)

// usage asks what the servers have used.
func (c *cluster) usage(ctx context.Context) (client.ResourceUsage, error) {
	u, err := c.ResourceUsage(ctx)
	if err != nil {
		return client.ResourceUsage{}, err
	}
	return *u, nil
}

// benchClient finds S3 and keys: the environment first, as any S3 client does,
// then what the cluster's directory says.
func (g *global) benchClient(api *cluster, endpoint string) (*loadgen.S3, error) {
	if endpoint == "" {
		endpoint = os.Getenv("AWS_ENDPOINT_URL")
	}
	if endpoint == "" {
		endpoint = api.s3
	}
	if endpoint == "" {
		return nil, usagef("the S3 endpoint is unknown: use --endpoint or set AWS_ENDPOINT_URL")
	}
	key, secret, token := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SESSION_TOKEN")
	if key == "" && api.dir != "" {
		c, err := gateway.ReadCredentials(filepath.Join(api.dir, "credentials"))
		if err != nil {
			return nil, err
		}
		key, secret, token = c.AccessKey, c.Secret, ""
	}
	if key == "" {
		return nil, usagef("no access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or pass the cluster's directory to --admin")
	}
	region := os.Getenv("AWS_REGION")
	if region == "" {
		region = devRegion
	}
	return loadgen.NewS3(endpoint, region, aws.Credentials{AccessKeyID: key, SecretAccessKey: secret, SessionToken: token}), nil
}

// parallel is [loadgen.Run] for work whose single steps are not timed.
func parallel(ctx context.Context, clients, n int, do func(ctx context.Context, i int) error) error {
	_, err := loadgen.Run(ctx, clients, n, do)
	return err
}
