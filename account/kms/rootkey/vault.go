package rootkey

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/store"
)

const (
	vaultTimeout = 10 * time.Second
	maxAnswer    = 64 << 10
	maxName      = 255
)

// vault is a key of a transit engine.
// Source: https://developer.hashicorp.com/vault/api-docs/secret/transit
type vault struct {
	server     string
	mount, key string
	tokenFile  string
	client     *http.Client
}

// Vault returns a key in the transit engine of HashiCorp Vault or OpenBao, named by its URL:
// https://HOST/v1/MOUNT/keys/NAME. The token is read from its file for every call, so that an
// agent may renew it.
func Vault(keyURL, tokenFile string) (Key, error) {
	u, err := url.Parse(keyURL)
	if err != nil || u.User != nil { // which may have a password, and so is not repeated
		return nil, errors.New("the Vault key is not a URL like https://vault:8200/v1/transit/keys/cairn")
	}
	rest, versioned := strings.CutPrefix(u.Path, "/v1/")
	mount, key, ok := strings.Cut(rest, "/keys/")
	v := &vault{server: u.Scheme + "://" + u.Host, mount: mount, key: key, tokenFile: tokenFile}
	if !versioned || !ok || mount == "" || key == "" || u.Host == "" || len(v.Name()) > maxName {
		return nil, fmt.Errorf("%s is not like https://vault:8200/v1/transit/keys/cairn", u)
	}
	if addr, _ := netip.ParseAddr(u.Hostname()); u.Scheme != "https" && (u.Scheme != "http" || !addr.IsLoopback()) {
		return nil, fmt.Errorf("%s would send keys unencrypted: use https, or an agent at 127.0.0.1", u)
	}
	v.client = &http.Client{
		Timeout:       vaultTimeout,
		Transport:     &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return v, nil
}

// InService reports whether a key is kept by a service. Its name then does not identify it, and
// it can stop working.
func InService(k Key) bool {
	_, ok := k.(*vault)
	return ok
}

// ErrRejected means that a service has answered, and that the key cannot process the input. For
// a secret that was wrapped a moment ago, it means that another key has wrapped it.
var ErrRejected = errors.New("status 400")

// Name leaves the host out, which may change.
func (v *vault) Name() string { return "vault:" + v.mount + "/" + v.key }

// transit is a request, or the data of an answer.
type transit struct {
	Plaintext  []byte `json:"plaintext,omitempty"`
	Ciphertext string `json:"ciphertext,omitempty"`
	Bound      []byte `json:"associated_data,omitempty"`
}

func (v *vault) Wrap(ctx context.Context, secret, bound []byte) ([]byte, error) {
	out, err := v.call(ctx, "encrypt", transit{Plaintext: secret, Bound: bound})
	return []byte(out.Ciphertext), err
}

func (v *vault) Unwrap(ctx context.Context, wrapped, bound []byte) ([]byte, error) {
	out, err := v.call(ctx, "decrypt", transit{Ciphertext: string(wrapped), Bound: bound})
	return out.Plaintext, err
}

func (v *vault) call(ctx context.Context, action string, in transit) (transit, error) {
	out, err := v.post(ctx, v.server+path.Join("/v1", v.mount, action, v.key), in)
	if err != nil {
		return transit{}, &store.Error{
			Op: action + " with root key", Kind: store.KindUnavailable, Resource: v.Name(), Err: err,
			Hint: "check that Vault is unsealed and that the token may use the key",
		}
	}
	return out, nil
}

func (v *vault) post(ctx context.Context, to string, in transit) (transit, error) {
	token, err := os.ReadFile(v.tokenFile)
	if err != nil {
		return transit{}, err
	}
	body, _ := json.Marshal(in) // of bytes and a string
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to, bytes.NewReader(body))
	if err != nil {
		return transit{}, err
	}
	req.Header.Set("X-Vault-Token", string(bytes.TrimSpace(token)))
	resp, err := v.client.Do(req)
	if err != nil {
		return transit{}, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusBadRequest {
		return transit{}, ErrRejected
	}
	if resp.StatusCode != http.StatusOK { // its text is left out: a proxy's may repeat the request
		return transit{}, fmt.Errorf("status %d", resp.StatusCode)
	}
	var answer struct{ Data transit }
	err = json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(&answer)
	if err != nil || answer.Data.Ciphertext == "" && len(answer.Data.Plaintext) == 0 {
		return transit{}, errors.New("the response is not from a Vault transit engine")
	}
	return answer.Data, nil
}
