package cli

import (
	"fmt"
	"os"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/server/gateway"
)

// rootKeysOf returns the root keys that the settings and the environment name, the one that
// wraps first.
func rootKeysOf(e config.Encryption) (ring rootkey.Ring, err error) {
	if e.VaultKey != "" {
		k, err := rootkey.Vault(e.VaultKey, e.VaultTokenFile)
		if err != nil {
			return nil, usagef("encryption.vault_key: %v", err)
		}
		ring = append(ring, k)
	}
	if e.KeyFile != "" {
		text, err := os.ReadFile(e.KeyFile)
		if err != nil {
			return nil, fmt.Errorf("encryption.key_file: %w", err)
		}
		keys, err := rootkey.Parse(string(text))
		if err != nil {
			return nil, usagef("encryption.key_file %s: %v", e.KeyFile, err)
		}
		ring = append(ring, keys...)
	}
	if text, ok := os.LookupEnv(config.RootKeyEnv); ok {
		keys, err := rootkey.Parse(text)
		if err != nil {
			return nil, usagef("$%s: %v", config.RootKeyEnv, err)
		}
		ring = append(ring, keys...)
	}
	return ring, nil
}

// rootAccessKey returns the access key that the environment gives the root account, if any.
func rootAccessKey() (c gateway.Credentials, err error) {
	if c.AccessKey, c.Secret, err = config.RootAccessKey(os.Getenv); err != nil {
		return c, cmderr.Usage(err)
	}
	return c, nil
}
