package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/client"
)

// typedAtTerminal returns a terminal on which the text has been typed.
func typedAtTerminal(t *testing.T, text string) *os.File {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { master.Close() })
	require.NoError(t, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { terminal.Close() })
	_, err = master.WriteString(text)
	require.NoError(t, err)
	return terminal
}

func TestNodeRemoveAsksOnATerminal(t *testing.T) {
	var removed atomic.Bool
	disks := []client.Disk{{State: "in"}}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var reply any = client.PlanProgress{Drains: []client.Drain{{Name: "node drained", Safe: true}, {Name: "node draining"}}}
		switch {
		case r.Method != http.MethodGet:
			removed.Store(true)
			reply = client.NodeAction{Action: "remove"}
		case r.URL.Path == "/v1/nodes":
			reply = []client.Zone{{Nodes: []client.Node{{Name: "lost", Disks: disks}, {Name: "drained", Disks: disks}, {Name: "draining", Disks: disks}}}}
		}
		_ = json.NewEncoder(w).Encode(reply)
	}))
	defer api.Close()

	for _, c := range []struct {
		args, typed   string // nothing typed: no terminal
		asks, removes bool
	}{
		{"lost", "\n", true, false},
		{"lost", "yesterday\n", true, false},
		{"lost", "y\n", true, true},
		{"draining", "n\n", true, false},
		{"drained", "n\n", false, true},
		{"lost --yes", "n\n", false, true},
		{"lost", "", false, true},
	} {
		removed.Store(false)
		var in io.Reader = strings.NewReader("")
		if c.typed != "" {
			in = typedAtTerminal(t, c.typed)
		}
		var stderr bytes.Buffer
		code := Main(append([]string{"--admin", api.URL, "node", "remove"}, strings.Fields(c.args)...), in, io.Discard, &stderr)
		require.Equal(t, c.asks, strings.Contains(stderr.String(), "[y/N]"), "%+v: %s", c, &stderr)
		require.Equal(t, c.removes, removed.Load(), "%+v: %s", c, &stderr)
		require.Equal(t, c.removes, code == 0, "%+v: %s", c, &stderr)
	}
}
