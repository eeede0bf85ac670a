// Package kube calls the Kubernetes API server from a pod. Cairn reads and patches a few objects
// and watches none, which does not justify the size of client-go.
package kube

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// accountDir holds the token, the CA and the namespace of a pod's service account.
const accountDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// ErrOutside is the error of [InCluster] in a process that is not in a pod.
var ErrOutside = errors.New("this process does not run in a Kubernetes pod: KUBERNETES_SERVICE_HOST is not set")

// Client calls the API server as the pod's service account.
type Client struct {
	// Namespace is that of the pod.
	Namespace string

	base string
	http *http.Client
}

// InCluster returns the client of the pod that this process runs in.
func InCluster() (*Client, error) {
	host := os.Getenv("KUBERNETES_SERVICE_HOST")
	if host == "" {
		return nil, ErrOutside
	}
	ca, caErr := os.ReadFile(filepath.Join(accountDir, "ca.crt"))
	namespace, err := os.ReadFile(filepath.Join(accountDir, "namespace"))
	err = cmp.Or(caErr, err)
	if err != nil {
		return nil, fmt.Errorf("read the pod's service account: %w (set automountServiceAccountToken)", err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &Client{
		Namespace: strings.TrimSpace(string(namespace)),
		base:      "https://" + net.JoinHostPort(host, cmp.Or(os.Getenv("KUBERNETES_SERVICE_PORT"), "443")),
		http: &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
			TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, IdleConnTimeout: time.Minute,
		}},
	}, nil
}

// Error is a failure that the API server reported.
type Error struct {
	Code    int    `json:"code"` // the HTTP status
	Message string `json:"message"`
}

func (e *Error) Error() string { return "Kubernetes API: " + e.Message }

// HasCode reports whether err is an [*Error] with an HTTP status.
func HasCode(err error, code int) bool {
	var e *Error
	return errors.As(err, &e) && e.Code == code
}

// Do sends in as JSON unless it is nil, and decodes the response into out unless that is nil.
// A PATCH is a JSON merge patch.
func (c *Client) Do(ctx context.Context, method, path string, in, out any) error {
	var body []byte
	token, err := os.ReadFile(filepath.Join(accountDir, "token")) // the kubelet replaces it
	if err == nil && in != nil {
		body, err = json.Marshal(in)
	}
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	req.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode >= http.StatusMultipleChoices {
		e := &Error{Code: resp.StatusCode, Message: resp.Status}
		_ = json.Unmarshal(body, e) // a proxy's response is not JSON
		return e
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(body, out)
}
