package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/awsconfig"
	"github.com/cairn-storage/cairn/objectapi/migrate"
	"github.com/cairn-storage/cairn/objectapi/migrate/minio"
)

type migrateOptions struct {
	from, archive, profile, region, account string
	rename, adopt, accept                   []string
	parallel, maxDelete                     int
	dryRun, noDelete, sourceIsCurrent       bool
}

func newMigrateCommand(g *global) *cobra.Command {
	var o migrateOptions
	c := &cobra.Command{
		Use: "migrate --from URL [BUCKET...]", Short: "Copy buckets and users from MinIO or another S3 store",
		Long: `Copy the named buckets, or all, from another S3 store, with their settings, versions,
ETags, times, metadata, tags and locks. With --iam, also copy MinIO's users with their
keys. The source is only read. Its key is in CAIRN_SOURCE_ACCESS_KEY and
CAIRN_SOURCE_SECRET_KEY, or in the AWS profile that --profile names.

Run the command again to resume, or to copy what has changed since. It then also removes
the copies of objects that were deleted in the source. It changes and removes only what
an earlier run from the same source made, and never a locked version.

The command exits with 0 and says "complete" only if every object, setting and user of
the source works in the cluster. Otherwise it lists the omissions and exits with 1.
--accept takes those that you can do without.`,
		Example: `  export CAIRN_SOURCE_ACCESS_KEY=minioadmin CAIRN_SOURCE_SECRET_KEY=minioadmin
  cairn migrate --from http://minio:9000 --iam minio-iam-info.zip --dry-run
  cairn migrate --from https://s3.eu-west-1.amazonaws.com --profile old photos
  cairn migrate --from http://minio2:9000 --rename backups=backups-2 --accept notification:photos`,
		RunE: func(c *cobra.Command, args []string) error { return runMigrate(c.Context(), g, o, args) },
	}
	f := c.Flags()
	f.StringVar(&o.from, "from", "", "address of the source's S3 API (required)")
	f.StringVar(&o.archive, "iam", "", "archive from \"mc admin cluster iam export\" (default none)")
	f.StringVar(&o.profile, "profile", "", "AWS profile that has the source's key (default none)")
	f.StringVar(&o.region, "region", "", "region of the source (default from its address or the profile, then us-east-1)")
	f.StringVar(&o.account, "account", "", "account that gets the buckets and users (default root)")
	f.IntVar(&o.parallel, "parallel", 32, fmt.Sprintf("number of transfers at once, up to %d", migrate.MaxParallel))
	f.BoolVar(&o.dryRun, "dry-run", false, "show what would be copied, and change nothing")
	f.StringArrayVar(&o.rename, "rename", nil, "copy a bucket under another name, as OLD=NEW; can be repeated (default none)")
	f.StringArrayVar(&o.adopt, "adopt", nil, "treat the cluster's bucket and all its settings as a copy of this bucket of the source; can be repeated (default none)")
	f.StringArrayVar(&o.accept, "accept", nil, "omission that does not make the run incomplete, as KIND or KIND:NAME; can be repeated (default none)")
	f.BoolVar(&o.noDelete, "no-delete", false, "keep the versions, settings and access keys that the source no longer has")
	f.BoolVar(&o.sourceIsCurrent, "source-is-current", false, "follow a source that has restarted, lost a drive or looks restored from a backup")
	f.IntVar(&o.maxDelete, "max-delete", migrate.DefaultMaxDelete, "percentage of a bucket's copies, or of the imported users, above which a run removes none")
	return c
}

// check validates the options that need no store, and returns the new names of buckets.
func (o migrateOptions) check() (map[string]string, error) {
	if o.parallel < 1 || o.parallel > migrate.MaxParallel {
		return nil, usagef("--parallel must be from 1 to %d", migrate.MaxParallel)
	}
	if o.maxDelete < 1 || o.maxDelete > 100 {
		return nil, usagef("--max-delete must be from 1 to 100; to remove nothing, give --no-delete")
	}
	if err := migrate.Accept(o.accept).Validate(); err != nil {
		return nil, usagef("--accept: %v", err)
	}
	renamed := map[string]string{}
	for _, pair := range o.rename {
		old, name, _ := strings.Cut(pair, "=")
		old = bucketArg(old)
		if old == "" || name == "" || renamed[old] != "" {
			return nil, usagef("--rename %s: give each bucket once, as OLD=NEW", pair)
		}
		renamed[old] = bucketArg(name)
	}
	return renamed, nil
}

// omissionArg lets the NAME of KIND:NAME be an s3:// URL.
func omissionArg(arg string) string {
	kind, name, _ := strings.Cut(arg, ":")
	if path, ok := bucketPath(name); ok {
		return kind + ":" + path
	}
	return arg
}

func runMigrate(ctx context.Context, g *global, o migrateOptions, buckets []string) error {
	from, err := sourceAddress(o.from)
	if err != nil {
		return err
	}
	renamed, err := o.check()
	if err != nil {
		return err
	}
	source, key, err := sourceCredentials(ctx, o.profile)
	if err != nil {
		return err
	}
	var archive *minio.Archive
	if o.archive != "" {
		archive, err = minio.ReadArchive(o.archive)
		if err != nil {
			return usagef("--iam %s: %v; create the archive with `mc admin cluster iam export ALIAS`", o.archive, err)
		}
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	report, err := newMigrateReport(o.dryRun, namesOf(o.accept, omissionArg))
	if err != nil {
		return err
	}
	defer report.close()
	for i := range buckets {
		buckets[i] = bucketArg(buckets[i])
	}
	m, err := migrate.Prepare(ctx, migrate.Config{
		From: migrate.Source(from.String(), cmp.Or(o.region, regionOf(from), source.Region, "us-east-1"), source.Credentials),
		To:   migrate.Destination(api.Client, o.account), Buckets: buckets, Parallel: o.parallel, DryRun: o.dryRun, Report: report.add,
		Host: from.Host, Rename: renamed, Adopt: namesOf(o.adopt, bucketArg), NoDelete: o.noDelete, MaxDelete: o.maxDelete,
		Key: key, SourceIsCurrent: o.sourceIsCurrent,
	})
	if err != nil {
		return err
	}
	if archive != nil {
		err = importUsers(ctx, g, api, m, archive, o.account, key, report)
	} else if len(buckets) == 0 {
		m.ReportUsers(ctx)
	}
	if err != nil {
		return err
	}
	reportNeighbors(ctx, api, m, o.account, report)
	m.NoteServerSettings()
	began := time.Now()
	var ended atomic.Bool
	stop := showProgress(g.err, func() string { return migrateProgress(&m.Progress, time.Since(began), ended.Load()) })
	err = m.Run(ctx)
	ended.Store(true)
	stop()
	if errors.Is(err, context.Canceled) {
		err = fmt.Errorf("the migration was interrupted; run the command again to continue: %w", err)
	}
	return report.write(g, m, time.Since(began), err)
}

// sourceAddress does not quote the address in its errors, because it may contain a password.
func sourceAddress(address string) (*url.URL, error) {
	address = strings.TrimSpace(address)
	if address == "" {
		return nil, usagef("--from is required: the address of the source's S3 API, such as http://minio:9000")
	}
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		return nil, usagef("--from must be the address of the source's S3 API, such as http://minio:9000")
	case u.User != nil:
		return nil, usagef("--from must not contain a key; set CAIRN_SOURCE_ACCESS_KEY and CAIRN_SOURCE_SECRET_KEY")
	case strings.Trim(u.Path, "/") != "" || u.RawQuery != "":
		return nil, usagef("--from must have no path; name the buckets as arguments")
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host}, nil
}

var awsHost = regexp.MustCompile(`^s3[.-](?:dualstack\.)?([a-z0-9-]+)\.amazonaws\.com`)

// regionOf returns the region in one of AWS's addresses.
func regionOf(u *url.URL) string {
	if m := awsHost.FindStringSubmatch(u.Host); m != nil {
		return m[1]
	}
	return ""
}

// sourceCredentials returns the source's credentials and their access key.
func sourceCredentials(ctx context.Context, profile string) (cfg aws.Config, key string, err error) {
	if profile == "" {
		env := func(name string) string { return strings.TrimSpace(os.Getenv("CAIRN_SOURCE_" + name)) }
		key = env("ACCESS_KEY")
		if key == "" || env("SECRET_KEY") == "" {
			return cfg, "", usagef("set CAIRN_SOURCE_ACCESS_KEY and CAIRN_SOURCE_SECRET_KEY to the source's key, or name an AWS profile with --profile")
		}
		cfg.Credentials = credentials.NewStaticCredentialsProvider(key, env("SECRET_KEY"), env("SESSION_TOKEN"))
		return cfg, key, nil
	}
	var c aws.Credentials
	cfg, err = awsconfig.Load(ctx, config.WithSharedConfigProfile(profile))
	if err == nil {
		c, err = cfg.Credentials.Retrieve(ctx)
	}
	if err != nil {
		return cfg, "", usagef("--profile %s: %v", profile, err)
	}
	return cfg, c.AccessKeyID, nil
}
