// Package session has the console's cookies and its limit on sign-in attempts.
//
// A cookie holds its whole state, encrypted and authenticated under a key that is derived from the
// cluster key. Nothing is stored, so a cookie works on every node and without a quorum. To end a
// session before it expires, the console stores the ID of its cookie in IAM.
package session

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/internal/forwarded"
)

// maxCookie is what browsers keep of a cookie's name and value.
const maxCookie = 4096

// ErrTooLarge says that a value does not fit into a cookie.
var ErrTooLarge = errors.New("the session does not fit into a cookie; give it fewer tags")

// Jar reads and writes the cookies of one cluster. It may be used concurrently.
type Jar struct {
	aead cipher.AEAD
	// Browsers share cookies between the ports of a host, where another cluster may run.
	suffix string
}

// NewJar returns the jar of the cluster that has the key.
func NewJar(clusterKey [32]byte) *Jar {
	// None of these fails with valid sizes.
	key, _ := hkdf.Key(sha256.New, clusterKey[:], nil, "cairn console cookies 1", 32+3)
	block, _ := aes.NewCipher(key[:32])
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return &Jar{aead, hex.EncodeToString(key[32:])}
}

// envelope is the plaintext of a cookie.
type envelope struct {
	Expires time.Time
	Value   any
}

func (j *Jar) cookie(r *http.Request, purpose string) *http.Cookie {
	c := &http.Cookie{Name: "cairn-" + purpose + "-" + j.suffix, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: forwarded.Secure(r)}
	if c.Secure {
		c.Name = "__Host-" + c.Name // no other host, and no plain page, can set it
	}
	return c
}

// Set stores a value, as JSON, until it expires or the browser closes.
func (j *Jar) Set(w http.ResponseWriter, r *http.Request, purpose string, value any, expires time.Time) error {
	plain, err := json.Marshal(envelope{expires, value})
	if err != nil {
		return err
	}
	c := j.cookie(r, purpose)
	c.Value = base64.RawURLEncoding.EncodeToString(j.aead.Seal(nil, nil, plain, []byte(purpose)))
	if len(c.Name)+len(c.Value) >= maxCookie {
		return ErrTooLarge
	}
	http.SetCookie(w, c)
	return nil
}

// Get reads a value that was set for the purpose and has not expired. It accepts none if the name
// occurs twice: a page on another port of the host may have added one with a narrower path.
func (j *Jar) Get(r *http.Request, purpose string, into any, now time.Time) bool {
	_, _, ok := j.Open(r, purpose, into, now)
	return ok
}

// Open is [Jar.Get] that also returns when the cookie expires, and an ID that it shares only with its copies.
func (j *Jar) Open(r *http.Request, purpose string, into any, now time.Time) (id string, expires time.Time, ok bool) {
	found := r.CookiesNamed(j.cookie(r, purpose).Name)
	if len(found) != 1 {
		return "", time.Time{}, false
	}
	sealed, err := base64.RawURLEncoding.DecodeString(found[0].Value)
	if err != nil {
		return "", time.Time{}, false
	}
	plain, err := j.aead.Open(nil, nil, sealed, []byte(purpose))
	e := envelope{Value: into}
	if err != nil || json.Unmarshal(plain, &e) != nil || !now.Before(e.Expires) {
		return "", time.Time{}, false
	}
	sum := sha256.Sum256(sealed) // not of the text, which has several spellings
	return hex.EncodeToString(sum[:12]), e.Expires, true
}

// Clear makes the browser delete a cookie.
func (j *Jar) Clear(w http.ResponseWriter, r *http.Request, purpose string) {
	c := j.cookie(r, purpose)
	c.MaxAge = -1
	http.SetCookie(w, c)
}
