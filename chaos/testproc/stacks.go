package testproc

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/parallel"
)

// stacksTime is how long a node may take to give the stacks of its goroutines.
const stacksTime = 5 * time.Second

// SaveStacks writes the goroutine stacks of each running node to NAME.stacks. A node that does not
// give them is ended, and leaves them in its log. Only the first call acts, because it is the
// closest to the cause.
func (c *Cluster) SaveStacks() {
	c.stacksSaved.Do(func() {
		parallel.Do(len(c.nodes), c.nodes, func(n *Node) {
			if n.Running() && n.saveStacks() != nil {
				n.quit()
			}
		})
	})
}

func (n *Node) saveStacks() error {
	info, err := client.ReadServerInfo(n.Dir)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), stacksTime)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, info.URL+"/debug/pprof/goroutine?debug=2", nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+info.Token)
	resp, err := n.LocalClient().Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("get the stacks of %s: %s", n.Name, resp.Status)
	}
	stacks, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	return os.WriteFile(n.Dir+".stacks", stacks, 0o600)
}

// quit ends the process so that it leaves its stacks in its log. It does not wait for one that
// cannot be killed, as on a frozen filesystem.
func (n *Node) quit() {
	for _, signal := range []syscall.Signal{syscall.SIGQUIT, syscall.SIGKILL} {
		if n.proc.signal(signal) != nil {
			return
		}
		select {
		case <-n.proc.exited:
		case <-time.After(stacksTime):
		}
	}
}
