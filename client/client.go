package client

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// DefaultTimeout bounds a call if [Config.Timeout] is zero.
const DefaultTimeout = time.Minute

// Config configures a [Client]. Only Address is required.
type Config struct {
	// Address is a node's admin address: "https://host:port" or, on the node's own
	// host, "http://host:port" or "host:port".
	Address string
	// Token is the content of the file admin-token in that node's data directory.
	// A development cluster on a loopback address needs none.
	Token string
	// Credentials sign the requests if Token is empty. They work on every node.
	Credentials Credentials

	// HTTPClient sends the requests; nil means http.DefaultClient. Redirects are
	// never followed. Its Timeout would also cut off backups, so prefer Timeout.
	HTTPClient *http.Client
	// Timeout bounds each call, including reading the response. Zero means
	// DefaultTimeout, and a negative value means no limit.
	Timeout time.Duration
}

// Client calls the admin API of one node. It is safe for concurrent use and does
// not need to be closed.
type Client struct {
	base        string
	token       string
	credentials Credentials
	http        http.Client
	timeout     time.Duration
}

// New returns a client. It checks the address but does not contact the server.
func New(cfg Config) (*Client, error) {
	address := cfg.Address
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" ||
		u.User != nil || u.RawQuery != "" || u.Path != "" && u.Path != "/" {
		return nil, newError(KindInvalid, fmt.Sprintf("invalid admin address %q", cfg.Address), nil,
			"use host:port, http://host:port or https://host:port")
	}
	c := &Client{
		base:        u.Scheme + "://" + u.Host,
		token:       strings.TrimSpace(cfg.Token),
		credentials: cfg.Credentials,
		http:        *cmp.Or(cfg.HTTPClient, http.DefaultClient),
		timeout:     cmp.Or(cfg.Timeout, DefaultTimeout),
	}
	// A redirect would repeat the request, with its token, on another resource.
	c.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return c, nil
}

// URL returns the server's base URL, such as "http://127.0.0.1:9001".
func (c *Client) URL() string { return c.base }

// ServerInfoFile is the file in a node's data directory that holds a [ServerInfo]
// while the node runs.
const ServerInfoFile = "admin.json"

// ServerInfo describes how to reach a running node.
type ServerInfo struct {
	URL   string `json:"url"`           // of the admin API
	Token string `json:"token"`         // for Config.Token
	S3    string `json:"s3,omitempty"`  // the S3 endpoint; empty until S3 is served
	NBD   string `json:"nbd,omitempty"` // the NBD address; empty until volumes are served
	PID   int    `json:"pid"`
}

// ReadServerInfo reads [ServerInfoFile] in a node's data directory. The error
// matches [os.ErrNotExist] if the node is stopped. A node that crashed leaves the
// file behind, so success does not prove that the node runs.
func ReadServerInfo(dir string) (*ServerInfo, error) {
	path := filepath.Join(dir, ServerInfoFile)
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var info ServerInfo
	if err := json.Unmarshal(b, &info); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return &info, nil
}
