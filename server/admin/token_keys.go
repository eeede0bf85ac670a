package admin

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// tokenKeyPrefix begins the ids of the access keys of [tokenKeys].
const tokenKeyPrefix = "NBDTOKEN"

// tokenKeys ties the NBD certificates of a node's admin token to an access key of the root user, whose
// secret nobody learns. Removing that key revokes them on all nodes, and a node removes the keys of its
// former tokens.
//
// A key is noted in the file before it is created, and forgotten only after it was removed, so no crash
// leaves a certificate that a new token does not revoke. Ids are random and never return.
type tokenKeys struct {
	path  string
	token string // a hash of the current one
	users *iam.Service

	mu sync.Mutex // held while the file is read and rewritten

	stop     context.CancelFunc
	revoking sync.WaitGroup
}

// tokenKey is an entry of the file.
type tokenKey struct {
	Token string `json:"token_sha256"`
	Key   string `json:"access_key_id"`
}

// startTokenKeys removes the keys of former tokens in the background, which needs a quorum. Close the result.
func startTokenKeys(path, token string, users *iam.Service, log *slog.Logger) *tokenKeys {
	sum := sha256.Sum256([]byte(token))
	ctx, stop := context.WithCancel(context.Background())
	k := &tokenKeys{path: path, token: hex.EncodeToString(sum[:]), users: users, stop: stop}
	k.revoking.Go(func() {
		for {
			err := k.revokeFormer(ctx)
			if err == nil || ctx.Err() != nil {
				return
			}
			log.Warn("cannot revoke the NBD certificates of the former admin token yet; retrying", "err", err)
			retry.Sleep(ctx, 5*time.Second)
		}
	})
	return k
}

func (k *tokenKeys) close() {
	k.stop()
	k.revoking.Wait()
}

func (k *tokenKeys) readLocked() ([]tokenKey, error) {
	b, err := os.ReadFile(k.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var keys []tokenKey
	if err := json.Unmarshal(b, &keys); err != nil {
		return nil, fmt.Errorf("read %s: %w; remove this node's %s keys with `cairn iam key remove`, and delete the file", k.path, err, tokenKeyPrefix)
	}
	return keys, nil
}

func (k *tokenKeys) writeLocked(keys []tokenKey) error {
	b, err := json.Marshal(keys)
	if err != nil {
		return err
	}
	return durable.WriteFile(k.path, b, 0o600)
}

// subject returns the root user with the current token's key, which it creates if there is no active one.
func (k *tokenKeys) subject(ctx context.Context) (*iam.Identity, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys, err := k.readLocked()
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		if key.Token != k.token {
			continue
		}
		who, err := k.users.Authenticate(ctx, key.Key)
		if !store.Is(err, store.KindNotFound) {
			return who, err
		}
	}
	id := tokenKeyPrefix + rand.Text()[:12]
	if err := k.writeLocked(append(keys, tokenKey{Token: k.token, Key: id})); err != nil {
		return nil, err
	}
	if _, err := k.users.AddKey(ctx, iam.RootAccount, id, rand.Text()); err != nil {
		return nil, err
	}
	return k.users.Authenticate(ctx, id)
}

func (k *tokenKeys) revokeFormer(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	keys, err := k.readLocked()
	if err != nil {
		return err
	}
	former := func(key tokenKey) bool { return key.Token != k.token }
	if !slices.ContainsFunc(keys, former) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	for _, key := range keys {
		if !former(key) {
			continue
		}
		err := k.users.RemoveKey(ctx, key.Key)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return err
		}
	}
	return k.writeLocked(slices.DeleteFunc(keys, former))
}
