package mountd

import (
	"context"
	"errors"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/fileapi/bucketfs"
	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// BucketScheme begins the source of a mount that is a bucket.
const BucketScheme = "s3://"

// bucketCheckpoint is what the supervisor of a bucket's mount keeps, beside the state table.
type bucketCheckpoint struct {
	Dir      string
	Endpoint string
	Login    mountLogin
	UID, GID uint32
	Mode     uint16
	Last     machine.Ino // see bucketfs.FS.Recover
	Init     []byte      // see fusefs.State
}

// mountBucket mounts a bucket, or a directory in it, and answers until it is unmounted or ctx
// ends. What has no owner in the bucket belongs to whom the directory belongs.
func (f *Daemon) mountBucket(ctx context.Context, source, dir string, sup *supervision) error {
	m := &bucketMount{sup: sup, group: f.Group, options: fusefs.Options{
		Source: source, ReadOnly: f.ReadOnly, Flags: f.Kernel, NotEmpty: f.Nonempty, Logger: sup.log, StateTable: sup.stateTable,
	}}
	var err error
	if sup.Inherited != nil {
		err = m.recover(ctx, f)
	} else {
		err = m.start(ctx, f, dir)
	}
	if m.fs != nil {
		defer m.fs.Close()
	}
	if err != nil {
		return err
	}
	_ = os.Chdir("/") // so that whatever we were started on can be unmounted
	if sup.Inherited == nil {
		err = f.Mounted(&Result{Event: "mounted", Filesystem: source, Dir: m.Dir, PID: os.Getpid()})
	}
	if err != nil {
		err = errors.Join(err, m.server.Unmount())
	} else {
		err = untilUnmounted(ctx, m.server, sup.log)
	}
	sup.Release() // not deferred: a panic must leave the checkpoint in place
	return err
}

// bucketMount is a bucket on a directory of this machine.
type bucketMount struct {
	bucketCheckpoint
	sup     *supervision
	options fusefs.Options
	group   *uint32 // see bucketfs.Config
	fs      *bucketfs.FS
	server  *fusefs.Server
}

// open asks for the bucket.
func (m *bucketMount) open(ctx context.Context, client *s3.Client) (err error) {
	cfg := bucketfs.Config{Client: client, Logger: m.sup.log, StateTable: m.sup.stateTable, UID: m.UID, GID: m.GID, Mode: m.Mode, Group: m.group}
	cfg.Bucket, cfg.Prefix, _ = strings.Cut(strings.TrimPrefix(m.options.Source, BucketScheme), "/")
	ctx, cancel := context.WithTimeout(ctx, keysource.SignInTime)
	defer cancel()
	m.fs, err = bucketfs.Open(ctx, cfg)
	return err
}

// start mounts the bucket where nothing is mounted.
func (m *bucketMount) start(ctx context.Context, f *Daemon, dir string) error {
	client, err := f.bucketClient(ctx, &m.bucketCheckpoint)
	if err != nil {
		return err
	}
	if err := fusefs.Vacate(dir); err != nil {
		return err
	}
	m.UID, m.GID, m.Mode, m.Last = uint32(os.Geteuid()), uint32(os.Getegid()), 0o755, machine.Root
	if i, err := os.Stat(dir); err == nil { // else the mount says what is wrong with it
		s := i.Sys().(*syscall.Stat_t)
		m.UID, m.GID, m.Mode = s.Uid, s.Gid, uint16(s.Mode&machine.ModePerm)
	}
	if err := m.open(ctx, client); err != nil {
		return err
	}
	if m.server, err = fusefs.Mount(dir, m.fs, m.options); err != nil {
		return err
	}
	m.Dir, m.Init = m.server.Dir(), m.server.Init()
	m.sup.keep(&m.bucketCheckpoint, m.server)
	return nil
}

// recover takes the place of a worker that crashed. Open files do not survive that.
func (m *bucketMount) recover(ctx context.Context, f *Daemon) error {
	records, err := m.sup.inherit(&m.bucketCheckpoint)
	if err != nil {
		return err
	}
	cfg, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(f.Profile))
	if err != nil {
		m.sup.log.Warn("the AWS configuration can no longer be loaded", "err", err)
	}
	client := newBucketClient(cfg, m.Endpoint, m.Login.Region, m.Login.source(ctx, f))
	err = m.sup.whileMounted(ctx, func(ctx context.Context) error {
		for backoff := retry.Exponential(100*time.Millisecond, 5*time.Second); ; {
			err := m.open(ctx, client)
			if err == nil || store.Is(err, store.KindDenied) || store.Is(err, store.KindNotFound) || backoff.Wait(ctx) != nil {
				return err
			}
		}
	})
	if err != nil {
		return err
	}
	m.Last += machine.Ino(m.sup.skipped())
	m.fs.Recover(records, m.Last)
	kernel, ids := fusefs.Recover(m.Init, records)
	if m.server, err = fusefs.Adopt(m.Dir, m.fs, m.options, kernel, make([]mount.File, len(ids)), m.sup.Inherited.File); err != nil {
		return err
	}
	m.sup.keep(&m.bucketCheckpoint, m.server)
	m.server.Resume()
	m.sup.log.Info("the mount has recovered", "lost_open_files", len(ids))
	return nil
}

// bucketClient finds S3 and the access key: --server and the settings of AWS's tools go before
// the cluster's own address. It notes both in k.
func (f *Daemon) bucketClient(ctx context.Context, k *bucketCheckpoint) (*s3.Client, error) {
	cfg, err := config.LoadDefaultConfig(ctx, config.WithSharedConfigProfile(f.Profile))
	if err != nil {
		return nil, cmderr.Usagef("load the AWS configuration: %w", err)
	}
	endpoint, dir := aws.ToString(s3.NewFromConfig(cfg).Options().BaseEndpoint), ""
	if len(f.Servers) > 0 {
		endpoint = f.Servers[0]
	}
	if endpoint == "" || f.OnlyAdmin {
		if endpoint, dir, err = f.FindS3(); err != nil {
			return nil, err
		}
	}
	if !strings.Contains(endpoint, "://") {
		endpoint = "http://" + endpoint
	}
	key, region, err := keysource.Search{Profile: f.Profile, Region: f.Region, Dir: dir}.Find(ctx)
	if err != nil {
		return nil, err
	}
	k.Endpoint = endpoint
	k.Login, err = loginOf(ctx, key, region, dir)
	return newBucketClient(cfg, endpoint, region, key), err
}

func newBucketClient(cfg aws.Config, endpoint, region string, key keysource.Source) *s3.Client {
	return s3.NewFromConfig(cfg, func(o *s3.Options) {
		o.BaseEndpoint, o.Region = &endpoint, region
		o.Credentials = aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
			k, err := key.Retrieve(ctx)
			return aws.Credentials{AccessKeyID: k.ID, SecretAccessKey: k.Secret, SessionToken: k.Token}, err
		})
	}, outbound.Configure)
}
