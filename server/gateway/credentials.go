package gateway

import (
	"context"
	"crypto/rand"
	"encoding/base32"
	"encoding/base64"
	"errors"
	"fmt"
	"os"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/store"
)

// Credentials are an access key of the root user, kept in a file in the format
// of AWS's shared credentials, so that AWS_SHARED_CREDENTIALS_FILE can name it.
type Credentials struct {
	AccessKey, Secret string
}

// RootKeys returns the keys of a file. If there is none, it makes an access key for the
// root user and writes it there durably; fresh tells which.
//
// The file comes last. So a key that the file has and the cluster has not was removed, and
// stays so: a restart does not bring back what somebody revoked.
func RootKeys(ctx context.Context, users *iam.Service, path string) (c Credentials, fresh bool, err error) {
	c, err = ReadCredentials(path)
	if fresh = errors.Is(err, os.ErrNotExist); fresh {
		c = newCredentials()
		if err = users.EnsureRoot(ctx, c.AccessKey, c.Secret); err == nil {
			err = c.write(path)
		}
		return c, fresh, err
	}
	if err == nil {
		if _, err = users.Find(ctx, iam.RootAccount); store.Is(err, store.KindNotFound) { // another cluster's file
			err = users.EnsureRoot(ctx, c.AccessKey, c.Secret)
		}
	}
	return c, fresh, err
}

// Install gives the root user the key and writes it to a file, unless the file has it already. So
// a key that somebody removed stays removed. former is the ID of another key that the file had.
func (c *Credentials) Install(ctx context.Context, users *iam.Service, path string) (former string, err error) {
	had, err := ReadCredentials(path)
	if err == nil && had == *c {
		_, _, err = RootKeys(ctx, users, path)
		return "", err
	}
	if err := users.EnsureRoot(ctx, c.AccessKey, c.Secret); err != nil {
		return "", err
	}
	if had.AccessKey != c.AccessKey {
		former = had.AccessKey
	}
	return former, c.write(path)
}

// Revoked reports whether this node's copy of the registry refuses the key of a file.
func Revoked(ctx context.Context, users *iam.Service, path string) bool {
	c, err := ReadCredentials(path)
	if err != nil {
		return false
	}
	_, err = users.Authenticate(ctx, c.AccessKey)
	return store.Is(err, store.KindNotFound)
}

func (c *Credentials) write(path string) error {
	text := fmt.Sprintf("[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n", c.AccessKey, c.Secret)
	return durable.WriteFile(path, []byte(text), 0o600)
}

// ReadCredentials reads the file.
func ReadCredentials(path string) (Credentials, error) {
	key, err := keysource.ReadFile(path)
	return Credentials{AccessKey: key.ID, Secret: key.Secret}, err
}

func newCredentials() Credentials {
	return Credentials{
		AccessKey: "AKIA" + base32.StdEncoding.EncodeToString(random(10)),
		Secret:    base64.StdEncoding.EncodeToString(random(30)),
	}
}

func random(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // never fails
	return b
}
