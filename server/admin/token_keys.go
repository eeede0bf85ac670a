package admin

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/store"
)

// tokenKeys ties the NBD certificates of a node's admin token to an access key of the root user, whose
// secret nobody learns. Removing that key revokes them on all nodes, and a node removes the keys of its
// former tokens.
//
// The key itself says whose it is, so this outlives the node's directory: the id has the node's name, and
// the sealed secret ends in a hash of the token. Both also have a random part, so an id never returns.
type tokenKeys struct {
	prefix string // of the ids of this node's keys
	token  string // a hash of the current one
	users  *iam.Service

	mu      sync.Mutex // held while keys are created or removed
	current string     // the id of the current token's key, if it is known

	stop     context.CancelFunc
	revoking sync.WaitGroup
}

// tokenOwner returns the name of the node in dir. The directory of dev mode is no node's.
func tokenOwner(dir string) (string, error) {
	id, err := node.LoadIdentity(dir)
	if store.Is(err, store.KindNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return id.Name, nil
}

// startTokenKeys removes the keys of former tokens in the background, which needs a quorum. Close the result.
func startTokenKeys(nodeName, token string, users *iam.Service, retries store.Retries) *tokenKeys {
	sum := sha256.Sum256([]byte(token))
	ctx, stop := context.WithCancel(context.Background())
	k := &tokenKeys{prefix: iamapi.TokenKeyPrefix + "_" + nodeName + "_", token: hex.EncodeToString(sum[:]), users: users, stop: stop}
	if users == nil {
		return k
	}
	k.revoking.Go(func() {
		task := retry.Track(retries, "admin-token-revocation", "")
		defer task.Done()
		for {
			err := k.revokeFormer(ctx)
			if err == nil || ctx.Err() != nil {
				return
			}
			task.Note(err)
			retry.Sleep(ctx, 2*time.Second)
		}
	})
	return k
}

func (k *tokenKeys) close() {
	k.stop()
	k.revoking.Wait()
}

// subject returns the root user with the current token's key, which it creates if there is no active one.
func (k *tokenKeys) subject(ctx context.Context) (*iam.Identity, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.current == "" {
		if err := k.reviewLocked(ctx); err != nil {
			return nil, err
		}
	}
	if k.current != "" {
		who, err := k.users.Authenticate(ctx, k.current)
		if !store.Is(err, store.KindNotFound) {
			return who, err
		}
	}
	k.current = ""
	id := k.prefix + rand.Text()[:tokenKeyRandom]
	if _, err := k.users.AddKey(ctx, iam.RootAccount, id, rand.Text()+k.token); err != nil {
		return nil, err
	}
	k.current = id
	return k.users.Authenticate(ctx, id)
}

// tokenKeyRandom is the length of the random end of an id.
const tokenKeyRandom = 12

func (k *tokenKeys) revokeFormer(ctx context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return k.reviewLocked(ctx)
}

// reviewLocked finds the current token's key, and removes this node's keys that are inactive or of another token.
func (k *tokenKeys) reviewLocked(ctx context.Context) error {
	keys, err := k.users.Keys(ctx, iam.RootAccount)
	if err != nil {
		return err
	}
	for _, key := range keys {
		// The length tells this node from one whose name begins with its name.
		if !strings.HasPrefix(key.ID, k.prefix) || len(key.ID) != len(k.prefix)+tokenKeyRandom {
			continue
		}
		if !key.Inactive {
			who, err := k.users.Authenticate(ctx, key.ID)
			if err != nil {
				return err
			}
			if strings.HasSuffix(who.Secret, k.token) {
				k.current = key.ID
				continue
			}
		}
		err := k.users.RemoveKey(ctx, key.ID)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return err
		}
	}
	return nil
}
