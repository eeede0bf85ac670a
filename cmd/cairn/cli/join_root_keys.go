package cli

import (
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/node/config"
)

// joinRootKeys returns the names of the root keys that a joining node will run with, or nil if they
// are not known yet. Its start checks them in either case.
//
// With runsLater, another process runs the node. That one may have further keys in its environment,
// which come last, and a key file that is not in place yet.
func joinRootKeys(cfg *config.Config, runsLater bool) []string {
	ring, err := rootKeysOf(cfg.Encryption)
	if err != nil || runsLater && len(ring) == 0 {
		return nil
	}
	return append(ring.Names(), rootkey.Derived)
}
