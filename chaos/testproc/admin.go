package testproc

import (
	"net/http"

	"github.com/cairn-storage/cairn/client"
)

// AdminClient returns a client of the node's admin API, for what the command line does
// not show. Only the context of a call bounds it.
func (n *Node) AdminClient() (*client.Client, error) {
	info, err := client.ReadServerInfo(n.Dir)
	if err != nil {
		return nil, err
	}
	return client.New(client.Config{Address: info.URL, Token: info.Token, HTTPClient: n.LocalClient(), Timeout: -1})
}

// LocalClient connects from the node's own network namespace, where the admin API needs no TLS. It uses
// no proxy, and no connection that outlives a restart of the node.
func (n *Node) LocalClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: n.dial}}
}
