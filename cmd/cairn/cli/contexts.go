package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/catrust"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/durable"
)

// savedContext is how to reach a cluster, as `cairn login` saved it.
type savedContext struct {
	Name string `json:"name"`
	URL  string `json:"url"`
	// With neither of these, the system's CAs are trusted.
	Fingerprint string `json:"fingerprint,omitempty"`
	CA          string `json:"ca,omitempty"` // PEM
	// Profile names AWS credentials that are looked up at each use. Without it, the key is here.
	Profile      string `json:"profile,omitempty"`
	AccessKey    string `json:"access_key_id,omitempty"`
	Secret       string `json:"secret_access_key,omitempty"`
	SessionToken string `json:"session_token,omitempty"`
}

// contexts is the file of saved contexts.
type contexts struct {
	Current string         `json:"current"`
	All     []savedContext `json:"contexts"`
}

func contextsPath() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "cairn", "contexts.json"), err
}

// loadContexts returns none for a user without a readable home directory, such as that of a service.
func loadContexts() (*contexts, error) {
	cs := &contexts{}
	path, err := contextsPath()
	if _, missing := os.Stat(path); err != nil || missing != nil {
		return cs, nil
	}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, cs)
	}
	if err != nil {
		return nil, usagef("read the saved contexts: %s: %w; repair the file, or delete it and run `cairn login`", path, err)
	}
	return cs, nil
}

func (cs *contexts) save() error {
	path, err := contextsPath()
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o700)
	}
	if err != nil {
		return err
	}
	text, err := json.MarshalIndent(cs, "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(path, append(text, '\n'), 0o600)
}

// find returns the context with a name, or else one with that URL, or nil.
func (cs *contexts) find(nameOrURL string) *savedContext {
	i := slices.IndexFunc(cs.All, func(c savedContext) bool { return c.Name == nameOrURL })
	if i < 0 {
		i = slices.IndexFunc(cs.All, func(c savedContext) bool { return c.URL == nameOrURL })
	}
	if i < 0 {
		return nil
	}
	return &cs.All[i]
}

func (cs *contexts) remove(name string) {
	cs.All = slices.DeleteFunc(cs.All, func(c savedContext) bool { return c.Name == name })
	if cs.Current == name {
		cs.Current = ""
	}
}

// trustFrom sets whom to trust from a fingerprint and a file, both of which may be empty.
func (c *savedContext) trustFrom(fingerprint, caFile string) error {
	c.Fingerprint = strings.TrimPrefix(strings.ToLower(strings.TrimSpace(fingerprint)), "sha256:")
	c.Fingerprint = strings.ReplaceAll(c.Fingerprint, ":", "")
	if caFile == "" {
		return nil
	}
	text, err := os.ReadFile(caFile)
	if err != nil {
		return usagef("read the CA's certificate: %w", err)
	}
	c.CA = string(text)
	return nil
}

// keyFromEnv takes the access key of the AWS tools' variables.
func (c *savedContext) keyFromEnv() {
	c.AccessKey, c.Secret, c.SessionToken = os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SESSION_TOKEN")
}

// tls returns nil for the system's CAs.
func (c *savedContext) tls() (*tls.Config, error) {
	switch {
	case c.Fingerprint != "":
		fingerprint, err := hex.DecodeString(c.Fingerprint)
		if err != nil || len(fingerprint) != 32 {
			return nil, usagef("%q is not a fingerprint; `cairn ca show` prints it", c.Fingerprint)
		}
		config := catrust.TrustCA(fingerprint)
		config.NextProtos = nil
		return config, nil
	case c.CA != "":
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM([]byte(c.CA)) {
			return nil, cmderr.Usage(errors.New("the CA's file holds no PEM certificate"))
		}
		return &tls.Config{RootCAs: pool}, nil
	}
	return nil, nil
}

// open returns a client. A token takes the place of the context's credentials.
func (c *savedContext) open(token string) (*cluster, error) {
	config, err := c.tls()
	if err != nil {
		return nil, err
	}
	cfg := client.Config{Address: c.URL, Token: token, Credentials: client.Credentials{AccessKeyID: c.AccessKey, SecretAccessKey: c.Secret, SessionToken: c.SessionToken}}
	if c.Profile != "" && token == "" {
		cfg.Credentials, err = profileCredentials(c.Profile)
		if err != nil {
			return nil, fmt.Errorf("get the credentials of profile %s: %w", c.Profile, err)
		}
	}
	api, err := newClient(cfg, config)
	return &cluster{Client: api}, err
}

// key returns the context's credentials, and the region to sign for.
func (c *savedContext) key(ctx context.Context, region string) (keysource.Source, string, error) {
	if c.Profile != "" {
		return keysource.Search{Profile: c.Profile, Region: region}.Find(ctx)
	}
	return sigv4.AccessKey{ID: c.AccessKey, Secret: c.Secret, Token: c.SessionToken}, cmp.Or(region, devRegion), nil
}

// savedLogin returns the context of `cairn login` that commands use, or nil.
func (g *global) savedLogin() (*savedContext, error) {
	cs, err := loadContexts()
	if err != nil {
		return nil, err
	}
	at, _ := g.locate(cs)
	return cs.find(at), nil
}
