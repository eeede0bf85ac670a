package cli

import (
	"cmp"
	"context"
	"encoding/hex"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/server/remote"
)

// mountConfig finds the cluster and the access key.
func (g *global) mountConfig(ctx context.Context, f *mountFlags, name string) (cfg remote.ClientConfig, login mountLogin, err error) {
	dir := "" // of the cluster
	cfg = remote.ClientConfig{Nodes: f.servers, Standbys: f.standbys, Filesystem: name, AccessPoint: f.accessPoint}
	fingerprint := f.fingerprint
	if len(f.servers) == 0 {
		api, err := g.client()
		if err != nil {
			return cfg, login, err
		}
		x, err := g.getFilesystem(ctx, name)
		if err != nil {
			return cfg, login, err
		}
		cfg.Nodes, cfg.Filesystem, f.region, fingerprint, dir = x.Addresses, x.Name, x.Region, x.Fingerprint, api.dir
	}
	if cfg.CA, err = hex.DecodeString(fingerprint); err != nil || len(cfg.CA) == 0 {
		return cfg, login, usagef("%q is not a fingerprint: `cairn fs show %s` prints it", fingerprint, name)
	}
	cfg.Key, cfg.Region, err = f.accessKey(ctx, dir)
	if exitCode(err) == exitUsage && len(f.servers) == 0 && f.profile == "" {
		cfg.Key, cfg.Region, err = g.loginKey(ctx, f.region, err)
	}
	if err == nil {
		login, err = loginOf(ctx, cfg.Key, cfg.Region, dir)
	}
	return cfg, login, err
}

// loginKey returns the credentials that `cairn login` saved, or else the error none.
func (g *global) loginKey(ctx context.Context, region string, none error) (remote.KeySource, string, error) {
	saved, err := g.savedLogin()
	switch {
	case err != nil || saved == nil:
		return nil, "", none
	case saved.Profile != "":
		return (&mountFlags{profile: saved.Profile, region: region}).accessKey(ctx, "")
	}
	return sigv4.AccessKey{ID: saved.AccessKey, Secret: saved.Secret, Token: saved.SessionToken}, cmp.Or(region, devRegion), nil
}
