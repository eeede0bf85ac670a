package mapd

import (
	"context"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// AllowToken lets the admin token in a node's directory get the certificate, so that root on a node
// needs no access key. Credentials that the environment names are never replaced by the token.
// A default profile is tried first, but may be for another cloud.
func (c *Certificate) AllowToken(ctx context.Context) {
	dir := c.Cluster.NodeDir()
	env, err := config.NewEnvConfig()
	if dir == "" || err != nil || env.Credentials.HasKeys() || env.SharedConfigProfile != "" || env.WebIdentityTokenFilePath != "" {
		return
	}
	c.tokenDir = dir
	_, noRootKey := os.Stat(filepath.Join(dir, keysource.FileName))
	c.keyFirst = noRootKey != nil && keysource.CheckProfile(ctx, &env, "default") == nil
}

// Issue gets a certificate with the node's token or with an access key. Once a key has worked the
// token is no longer used, so revoking that key revokes the mapping.
func (c *Certificate) Issue(ctx context.Context) (cert, key, authorities []byte, err error) {
	public, private, err := ClientKey("")
	if err != nil {
		return nil, nil, nil, err
	}
	var x IssuedCertificate
	var tokenErr, keyErr error
	tokenWorks := func() bool {
		if c.tokenDir == "" {
			return false
		}
		tokenErr = c.issueWithToken(ctx, &x, public)
		return tokenErr == nil
	}
	keyWorks := func() bool {
		keyErr = c.issueWithKey(ctx, &x, public)
		return keyErr == nil
	}
	switch {
	case !c.keyFirst && tokenWorks():
	case keyWorks():
		c.tokenDir = ""
	case c.keyFirst && tokenWorks():
		c.keyFirst = false
	case kindOf(tokenErr) == store.KindUnavailable:
		return nil, nil, nil, tokenErr
	default:
		return nil, nil, nil, keyErr
	}
	return []byte(x.Certificate), []byte(private), []byte(x.Authorities), nil
}

// issueWithToken reads the directory anew, because a restart can change the address and the token.
func (c *Certificate) issueWithToken(ctx context.Context, x *IssuedCertificate, public []byte) error {
	api, err := c.Cluster.ConnectIn(c.tokenDir)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, mapCallTime)
	defer cancel()
	issued, err := api.CreateVolumeCertificate(ctx, client.VolumeCertificateRequest{PublicKey: public})
	if err != nil {
		return err
	}
	x.Certificate = issued.Certificate
	x.Authorities = issued.Authorities
	return nil
}
