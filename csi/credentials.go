package csi

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/client"
)

// writeKey writes an AWS credentials file. Running mounts reread it.
func writeKey(path string, key client.Credentials) error {
	id := strings.TrimSpace(key.AccessKeyID)
	secret := strings.TrimSpace(key.SecretAccessKey)
	token := strings.TrimSpace(key.SessionToken)
	if strings.ContainsAny(id+secret+token, "\r\n") {
		return invalid("the access key in the Secret has several lines")
	}
	text := fmt.Sprintf("[default]\naws_access_key_id = %s\naws_secret_access_key = %s\naws_session_token = %s\n", id, secret, token)
	return replaceFile(path, strings.NewReader(text), 0o600)
}

// certificateAge is the age at which a certificate is replaced. It is valid for 30 days.
const certificateAge = 24 * time.Hour

// certificate keeps the NBD client certificate in a directory, which mappings reread.
type certificate struct {
	api *client.Client
	dir string

	mu     sync.Mutex
	issued time.Time // zero: not by this process, and so perhaps for another access key
}

// ensure issues a certificate unless there is a fresh one.
func (c *certificate) ensure(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.issued) < certificateAge {
		return nil
	}
	public, err := c.publicKey()
	if err != nil {
		return err
	}
	issued, err := c.api.CreateVolumeCertificate(ctx, client.VolumeCertificateRequest{PublicKey: public})
	if err != nil {
		return err
	}
	err = cmp.Or(c.write("ca-cert.pem", issued.Authorities), c.write("client-cert.pem", issued.Certificate))
	if err == nil {
		c.issued = time.Now()
	}
	return err
}

const keyFile = "client-key.pem"

// publicKey returns that of the private key, which it creates once: a mapping must never read a
// key and a certificate that do not match.
func (c *certificate) publicKey() ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(c.dir, keyFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if block, _ := pem.Decode(text); block != nil { // a power loss can leave the file empty
		if key, err := x509.ParseECPrivateKey(block.Bytes); err == nil {
			return x509.MarshalPKIXPublicKey(key.Public())
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err == nil {
		err = c.write(keyFile, string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})))
	}
	if err != nil {
		return nil, err
	}
	return x509.MarshalPKIXPublicKey(key.Public())
}

func (c *certificate) write(name, text string) error {
	return replaceFile(filepath.Join(c.dir, name), strings.NewReader(text), 0o600)
}

// keepFresh renews the certificate until ctx ends, if any mapping has ever needed one.
func (c *certificate) keepFresh(ctx context.Context, log *slog.Logger) error {
	for tick := time.Tick(10 * time.Second); ; {
		if _, err := os.Stat(filepath.Join(c.dir, keyFile)); err == nil {
			if err := c.ensure(ctx); err != nil && ctx.Err() == nil {
				log.Warn("cannot renew the certificate of mapped volumes; retrying", "err", err)
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
		}
	}
}
