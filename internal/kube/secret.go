package kube

import (
	"context"
	"net/http"
)

// Secret is a Secret of the pod's namespace.
type Secret struct {
	Metadata Metadata          `json:"metadata"`
	Data     map[string][]byte `json:"data"`
}

// Secret returns the Secret with a name.
func (c *Client) Secret(ctx context.Context, name string) (*Secret, error) {
	s := new(Secret)
	return s, c.Do(ctx, http.MethodGet, c.path("/api/v1", "secrets", name), nil, s)
}

// PatchSecret sets the keys of s.Data, and leaves other keys as they are. If s has a resource
// version that is no longer current, it fails with [http.StatusConflict].
func (c *Client) PatchSecret(ctx context.Context, s *Secret) error {
	patch := Secret{Metadata: Metadata{ResourceVersion: s.Metadata.ResourceVersion}, Data: s.Data}
	return c.Do(ctx, http.MethodPatch, c.path("/api/v1", "secrets", s.Metadata.Name), patch, nil)
}
