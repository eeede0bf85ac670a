package sinks

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// maxAnswer is how much of an answer's body is read, in bytes.
const maxAnswer = 64 << 10

// webhook posts each message by itself; any status 2xx acknowledges it. Its headers are
// those of Standard Webhooks 1.0 (standardwebhooks.com).
type webhook struct {
	target *targets.Target
	*egress.Client
}

func (w *webhook) Send(ctx context.Context, batch []notify.Message) error {
	return each(ctx, batch, w.post)
}

func (w *webhook) post(ctx context.Context, m notify.Message) error {
	t := w.target
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, t.URL().String(), bytes.NewReader(m.Body))
	if err != nil {
		return err
	}
	now := strconv.FormatInt(time.Now().Unix(), 10)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", clientName)
	r.Header.Set("Webhook-Id", m.ID)
	r.Header.Set("Webhook-Timestamp", now)
	if key := t.Secret(targets.HMACKey); key != "" {
		r.Header.Set("Webhook-Signature", signature(key, m, now))
	}
	if token := t.Secret(targets.Token); token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	if user, password := t.Secret(targets.User), t.Secret(targets.Password); user+password != "" {
		r.SetBasicAuth(user, password)
	}
	resp, err := w.Do(r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, _ = io.CopyN(io.Discard, resp.Body, maxAnswer) // only so that the connection can be used again
	if resp.StatusCode/100 != 2 {
		return refused(r, resp)
	}
	return nil
}

// refused tells nothing that the server has worded, which would go into the log.
func refused(r *http.Request, resp *http.Response) error {
	return fmt.Errorf("%s answered %d %s", r.URL.Host, resp.StatusCode, http.StatusText(resp.StatusCode))
}

func signature(key string, m notify.Message, now string) string {
	secret := []byte(key)
	if encoded, ok := strings.CutPrefix(key, "whsec_"); ok {
		if b, err := base64.StdEncoding.DecodeString(encoded); err == nil {
			secret = b
		}
	}
	mac := hmac.New(sha256.New, secret)
	fmt.Fprintf(mac, "%s.%s.%s", m.ID, now, m.Body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
