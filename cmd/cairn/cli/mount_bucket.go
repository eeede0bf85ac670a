package cli

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/fileapi/bucketfs"
	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/outbound"
)

// bucketScheme begins the source of a mount that is a bucket.
const bucketScheme = "s3://"

// mountBucket mounts a bucket, or a directory in it, and answers until it is unmounted or ctx
// ends. What has no owner in the bucket belongs to whom the directory belongs.
func (g *global) mountBucket(ctx context.Context, f *mountFlags, source, dir string, log *slog.Logger) error {
	if f.fingerprint != "" || f.accessPoint != "" || f.reconnect || f.strict || f.writeBehind || f.cacheDir != "" || f.cacheSize != "" || len(f.servers) > 1 {
		return usagef("--fingerprint, --accesspoint, --reconnect, --strict, --write-behind, a cache and multiple --server flags apply only to filesystems, but %s is a bucket", source)
	}
	client, err := g.bucketClient(ctx, f)
	if err != nil {
		return err
	}
	if err := fusefs.Vacate(dir); err != nil {
		return err
	}
	cfg := bucketfs.Config{Client: client, Logger: log, UID: uint32(os.Geteuid()), GID: uint32(os.Getegid()), Mode: 0o755}
	cfg.Bucket, cfg.Prefix, _ = strings.Cut(strings.TrimPrefix(source, bucketScheme), "/")
	if i, err := os.Stat(dir); err == nil { // else the mount says what is wrong with it
		s := i.Sys().(*syscall.Stat_t)
		cfg.UID, cfg.GID, cfg.Mode = s.Uid, s.Gid, uint16(s.Mode&machine.ModePerm)
	}
	signIn, cancel := context.WithTimeout(ctx, signInTime)
	defer cancel()
	fs, err := bucketfs.Open(signIn, cfg)
	if err != nil {
		return err
	}
	defer fs.Close()
	s, err := fusefs.Mount(dir, fs, fusefs.Options{Source: source, ReadOnly: f.readOnly, Flags: f.kernel, NotEmpty: f.nonempty, Logger: log})
	if err != nil {
		return err
	}
	_ = os.Chdir("/") // so that whatever we were started on can be unmounted
	if err := g.sayMounted(&mountResult{Event: "mounted", Filesystem: source, Dir: s.Dir(), PID: os.Getpid()}); err != nil {
		return errors.Join(err, s.Unmount())
	}
	return untilUnmounted(ctx, s, log)
}

// bucketClient finds S3 and the access key: --server and the settings of AWS's tools go before
// the cluster's own address.
func (g *global) bucketClient(ctx context.Context, f *mountFlags) (*s3.Client, error) {
	cfg, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(f.profile))
	if err != nil {
		return nil, usagef("load the AWS configuration: %w", err)
	}
	endpoint, dir := aws.ToString(s3.NewFromConfig(cfg).Options().BaseEndpoint), ""
	if len(f.servers) > 0 {
		endpoint = f.servers[0]
	}
	if endpoint == "" {
		api, err := g.client()
		if err != nil {
			return nil, usagef("the S3 endpoint is unknown: use --server or set AWS_ENDPOINT_URL; or %w", err)
		}
		if api.s3 == "" {
			return nil, usagef("the S3 endpoint is unknown: use --server or set AWS_ENDPOINT_URL")
		}
		endpoint, dir = api.s3, api.dir
	}
	if !strings.Contains(endpoint, "://") {
		endpoint = "http://" + endpoint
	}
	key, region, err := f.accessKey(ctx, dir)
	if err != nil {
		return nil, err
	}
	return s3.NewFromConfig(cfg, func(o *s3.Options) {
		o.BaseEndpoint, o.Region = &endpoint, region
		o.Credentials = aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
			k, err := key.Retrieve(ctx)
			return aws.Credentials{AccessKeyID: k.ID, SecretAccessKey: k.Secret, SessionToken: k.Token}, err
		})
	}, outbound.Configure), nil
}
