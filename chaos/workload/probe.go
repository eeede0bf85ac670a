package workload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// SampleSize is the length of what a [Probe] writes: too much to be kept in the metadata.
const SampleSize = 256 << 10

// Sample returns the bytes that a [Probe] writes.
func Sample() []byte { return content(Object{Size: SampleSize}, 1) }

// CheckSample returns an error unless b is [Sample].
func CheckSample(b []byte) error {
	if !bytes.Equal(b, Sample()) {
		return fmt.Errorf("%d bytes were read that are not those written", len(b))
	}
	return nil
}

// Probe makes single requests, outside of the history. Each S3 request goes to the next gateway.
// Its methods may be called concurrently.
type Probe struct {
	gateways []*s3.Client
	turn     atomic.Int64
	thread   thread
}

// NewProbe returns a probe that ends with ctx. It can use files only if fuse is set. No command
// may be started during the call.
func NewProbe(ctx context.Context, c *testproc.Cluster, fuse bool) (p *Probe, err error) {
	p = &Probe{}
	p.gateways, err = s3Clients(c)
	if err == nil && fuse {
		p.thread, err = startThread(ctx)
	}
	return p, err
}

func (p *Probe) gateway() *s3.Client { return p.gateways[int(p.turn.Add(1))%len(p.gateways)] }

// CreateBucket makes a bucket unless it exists. With locked, it has Object Lock.
func (p *Probe) CreateBucket(ctx context.Context, bucket string, locked bool) error {
	_, err := p.gateway().CreateBucket(ctx, &s3.CreateBucketInput{Bucket: &bucket, ObjectLockEnabledForBucket: &locked})
	if hasCode(err, "BucketAlreadyOwnedByYou") {
		return nil
	}
	return err
}

// PutObject writes the sample.
func (p *Probe) PutObject(ctx context.Context, bucket, key string) error {
	_, err := p.gateway().PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(Sample())})
	return err
}

// PutRetained writes a small object that must not be deleted for d, and returns its version.
func (p *Probe) PutRetained(ctx context.Context, bucket, key string, d time.Duration) (version string, err error) {
	out, err := p.gateway().PutObject(ctx, &s3.PutObjectInput{
		Bucket: &bucket, Key: &key, Body: strings.NewReader(key),
		ObjectLockMode: types.ObjectLockModeCompliance, ObjectLockRetainUntilDate: aws.Time(time.Now().Add(d)),
	})
	if err != nil {
		return "", err
	}
	return aws.ToString(out.VersionId), nil
}

// GetObject reads an object, which must be the sample.
func (p *Probe) GetObject(ctx context.Context, bucket, key string) error {
	out, err := p.gateway().GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: &key})
	if err != nil {
		return err
	}
	defer out.Body.Close()
	b, err := io.ReadAll(out.Body)
	if err != nil {
		return err
	}
	return CheckSample(b)
}

// DeleteObject deletes an object, or one version of it if version is not empty.
func (p *Probe) DeleteObject(ctx context.Context, bucket, key, version string) error {
	in := &s3.DeleteObjectInput{Bucket: &bucket, Key: &key}
	if version != "" {
		in.VersionId = &version
	}
	_, err := p.gateway().DeleteObject(ctx, in)
	return err
}

// WriteFile writes the sample to a file and closes it, without fsync.
func (p *Probe) WriteFile(ctx context.Context, path string) error {
	return p.call(ctx, func() error { return os.WriteFile(path, Sample(), 0o600) })
}

// ReadFile reads a file, which must be the sample.
func (p *Probe) ReadFile(ctx context.Context, path string) error {
	return p.call(ctx, func() error {
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return CheckSample(b)
	})
}

// RemoveFile truncates and unlinks a file if it exists.
func (p *Probe) RemoveFile(ctx context.Context, path string) error {
	return p.call(ctx, func() error {
		if err := os.Truncate(path, 0); err != nil {
			return unlessAbsent(err)
		}
		return os.Remove(path)
	})
}

// List reads a directory below a mount point.
func (p *Probe) List(ctx context.Context, mount, dir string) error {
	return p.call(ctx, func() error {
		_, err := os.ReadDir(filepath.Join(mount, dir))
		return err
	})
}

// Available returns the bytes that df shows as available on a mount.
func (p *Probe) Available(ctx context.Context, mount string) (uint64, error) {
	var st syscall.Statfs_t
	if err := p.call(ctx, func() error { return syscall.Statfs(mount, &st) }); err != nil {
		return 0, err
	}
	return st.Bavail * uint64(st.Frsize), nil
}

func (p *Probe) call(ctx context.Context, f func() error) error {
	return abandonable(ctx, func() error { return p.thread.do(f) })
}

// IsNoSpace reports whether err is how S3, NBD or a mount says that the cluster is full.
func IsNoSpace(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return errors.Is(err, syscall.ENOSPC) || ok && strings.Contains(api.ErrorMessage(), "out of space")
}

// IsOverQuota reports whether err is how S3 or a mount says that a quota is used up.
func IsOverQuota(err error) bool {
	return errors.Is(err, syscall.EDQUOT) || hasCode(err, "QuotaExceeded")
}

// IsDenied reports whether S3 has denied a request.
func IsDenied(err error) bool { return hasCode(err, "AccessDenied") }
