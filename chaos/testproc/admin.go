package testproc

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
)

// Get reads JSON from the node's admin API, for what the command line does not show.
func (n *Node) Get(ctx context.Context, path string, into any) error {
	b, err := os.ReadFile(filepath.Join(n.Dir, "admin.json"))
	if err != nil {
		return err
	}
	var api struct{ URL, Token string }
	if err := json.Unmarshal(b, &api); err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, api.URL+path, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+api.Token)
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		why, _ := io.ReadAll(resp.Body) // the status will do
		return fmt.Errorf("GET %s: %s: %s", path, resp.Status, why)
	}
	return json.NewDecoder(resp.Body).Decode(into)
}
