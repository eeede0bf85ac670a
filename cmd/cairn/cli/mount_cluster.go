package cli

import (
	"cmp"
	"context"
	"encoding/hex"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/fileapi/mountd"
)

// mountTarget finds the cluster and the access key.
func (g *global) mountTarget(ctx context.Context, f *mountFlags, name string) (t *mountd.Target, err error) {
	t = &mountd.Target{Name: name, Nodes: f.Servers}
	fingerprint := f.fingerprint
	if len(f.Servers) == 0 {
		api, err := g.client()
		if err != nil {
			return nil, err
		}
		x, err := g.getFilesystem(ctx, name)
		if err != nil {
			return nil, err
		}
		t.Nodes, t.Name, f.Region, fingerprint, t.ClusterDir = x.Addresses, x.Name, x.Region, x.Fingerprint, api.dir
	}
	if t.CA, err = hex.DecodeString(fingerprint); err != nil || len(t.CA) == 0 {
		return nil, usagef("%q is not a fingerprint: `cairn fs show %s` prints it", fingerprint, name)
	}
	t.Key, t.Region, err = keysource.Search{Profile: f.Profile, Region: f.Region, Dir: t.ClusterDir}.Find(ctx)
	if exitCode(err) == exitUsage && len(f.Servers) == 0 && f.Profile == "" {
		if saved, _ := g.savedLogin(); saved != nil {
			t.Key, t.Region, err = saved.key(ctx, f.Region)
		}
	}
	return t, err
}

// findS3 returns the cluster's S3 endpoint and its directory.
func (g *global) findS3() (endpoint, dir string, err error) {
	api, err := g.client()
	if g.wantsID() && (err != nil || api.s3 == "") {
		return "", "", cmp.Or(err, usagef("the S3 endpoint is unknown: put the cluster's ID before the directory of a node that serves S3, or leave it out"))
	}
	if err != nil {
		return "", "", usagef("the S3 endpoint is unknown: use --server or set AWS_ENDPOINT_URL; or %w", err)
	}
	if api.s3 == "" {
		return "", "", usagef("the S3 endpoint is unknown: use --server or set AWS_ENDPOINT_URL")
	}
	return api.s3, api.dir, nil
}
