package cli

import (
	"context"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server"
)

// nodeDir returns the node's directory through which commands reach the cluster. It returns "" if
// they use an address or a context.
func (g *global) nodeDir() string {
	cs, err := loadContexts()
	if err != nil {
		return ""
	}
	at, _ := g.locate(cs)
	st, err := os.Stat(at)
	if cs.find(at) != nil || err != nil || !st.IsDir() {
		return ""
	}
	return at
}

// allowToken lets the admin token in a node's directory get the certificate, so that root on a node
// needs no access key. Credentials that the environment names are never replaced by the token.
// A default profile is tried first, but may be for another cloud.
func (c *mapCertificate) allowToken(ctx context.Context, dir string) {
	env, err := config.NewEnvConfig()
	if dir == "" || err != nil || env.Credentials.HasKeys() || env.SharedConfigProfile != "" || env.WebIdentityTokenFilePath != "" {
		return
	}
	c.tokenDir = dir
	_, noRootKey := os.Stat(filepath.Join(dir, server.CredentialsFile))
	c.keyFirst = noRootKey != nil && checkProfile(ctx, &env, "default") == nil
}

// issue gets a certificate with the node's token or with an access key. Once a key has worked the
// token is no longer used, so revoking that key revokes the mapping.
func (c *mapCertificate) issue(ctx context.Context) (cert, key, authorities []byte, err error) {
	public, private, err := clientKey("")
	if err != nil {
		return nil, nil, nil, err
	}
	var x issuedCertificate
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
	case exitCode(tokenErr) == exitUnavailable:
		return nil, nil, nil, tokenErr
	default: // a node of release 0.2.0 rejects the token
		return nil, nil, nil, keyErr
	}
	return []byte(x.Certificate), []byte(private), []byte(x.Authorities), nil
}

// issueWithToken reads the directory anew, because a restart can change the address and the token.
func (c *mapCertificate) issueWithToken(ctx context.Context, x *issuedCertificate, public []byte) error {
	api, err := clusterIn(c.tokenDir)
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
