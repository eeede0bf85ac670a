package gateway

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/durable"
)

// RestoreCredentials prepares for [RootKeys] or [Credentials.Install] if their file was lost with the
// node's directory, which has been restored so many times. It changes no key in the cluster.
//
// Without a configured key, the file gets the root user's oldest active one. A configured key is left
// to Install, unless it is inactive. Nothing tells one that was removed from one that is new, so both get a warning.
//
// A second file, written last, records the restore that was handled. After that, a missing file was
// deleted by an operator who wants a new key.
func RestoreCredentials(ctx context.Context, users *iam.Service, path string, restores uint64, configured Credentials, log *slog.Logger) error {
	if restores == 0 {
		return nil
	}
	marker := path + ".restored"
	count := strconv.FormatUint(restores, 10) + "\n"
	handled, err := os.ReadFile(marker)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if string(handled) == count {
		return nil
	}
	_, err = os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		err = rewriteCredentials(ctx, users, path, configured, log)
	}
	if err != nil {
		return err
	}
	return durable.WriteFile(marker, []byte(count), 0o600)
}

func rewriteCredentials(ctx context.Context, users *iam.Service, path string, configured Credentials, log *slog.Logger) error {
	keys, err := users.Keys(ctx, iam.RootAccount)
	if err != nil {
		return err
	}
	if configured != (Credentials{}) {
		inactive := slices.ContainsFunc(keys, func(k iam.Key) bool { return k.ID == configured.AccessKey && k.Inactive })
		if inactive {
			return configured.write(path)
		}
		if !slices.ContainsFunc(keys, func(k iam.Key) bool { return k.ID == configured.AccessKey }) {
			log.Warn("installing the key in CAIRN_ROOT_ACCESS_KEY, which the restored cluster does not have; it may have been removed on purpose",
				"key", configured.AccessKey, "next", "if so, run `cairn iam key remove "+configured.AccessKey+"` and take it out of the configuration")
		}
		return nil
	}
	var oldest *iam.Key
	for i, k := range keys {
		usable := k.User == "" && !k.Inactive && !strings.HasPrefix(k.ID, iamapi.TokenKeyPrefix)
		if usable && (oldest == nil || k.Created < oldest.Created) {
			oldest = &keys[i]
		}
	}
	if oldest == nil { // the lost file had a revoked key, and gets one that the cluster does not know either
		revoked := newCredentials()
		return revoked.write(path)
	}
	who, err := users.Authenticate(ctx, oldest.ID)
	if err != nil {
		return err
	}
	c := Credentials{AccessKey: oldest.ID, Secret: who.Secret}
	return c.write(path)
}
