package testproc

import (
	"path/filepath"

	"github.com/cairn-storage/cairn/account/iam/keysource"
)

// Keys are an access key of the root user.
type Keys struct{ AccessKey, Secret string }

// CredentialsFile is where the founder keeps the root user's keys, in the format
// of AWS's shared credentials.
func (c *Cluster) CredentialsFile() string { return filepath.Join(c.nodes[0].Dir, "credentials") }

// Keys returns the root user's keys. They are remembered, because their node may be lost.
func (c *Cluster) Keys() (k Keys, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.keys == (Keys{}) {
		c.keys, err = c.readKeys()
	}
	return c.keys, err
}

func (c *Cluster) readKeys() (k Keys, err error) {
	key, err := keysource.ReadFile(c.CredentialsFile())
	return Keys{AccessKey: key.ID, Secret: key.Secret}, err
}
