package cli

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/client"
)

// openTerminal returns both ends of a new pseudoterminal.
func openTerminal(t *testing.T) (master, terminal *os.File) {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { master.Close() })
	require.NoError(t, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { terminal.Close() })
	return master, terminal
}

// runAtTerminal runs a command on a terminal on which the text has been typed, and returns what the
// terminal shows. Without a text, standard input is no terminal.
func runAtTerminal(t *testing.T, typed string, args ...string) (code int, shown string) {
	master, terminal := openTerminal(t)
	_, err := master.WriteString(typed)
	require.NoError(t, err)
	var in io.Reader = terminal
	if typed == "" {
		in = strings.NewReader("")
	}
	code = Main(args, in, io.Discard, terminal)
	_, err = terminal.WriteString("\x00")
	require.NoError(t, err)
	for !strings.Contains(shown, "\x00") {
		part := make([]byte, 4096)
		n, err := master.Read(part)
		require.NoError(t, err)
		shown += string(part[:n])
	}
	return code, shown
}

// deletionAPI serves the things that TestDeleteAsksOnATerminal deletes, and sends each request to calls.
func deletionAPI(t *testing.T, calls chan<- string) string {
	replies := map[string]any{
		"/v1/volumes/db":            client.Volume{ID: "vol-1", SizeGiB: 10, DataBytes: 3 << 30},
		"/v1/volumes/blank":         client.Volume{ID: "vol-2"},
		"/v1/volumes/vol-2/content": client.VolumeContent{Blank: true},
		"/v1/volumes/fresh":         client.Volume{ID: "vol-3"},
		"/v1/volumes/vol-3/content": client.VolumeContent{},
		"/v1/volumes/reserved":      client.Volume{ID: "vol-4"},
		"/v1/snapshots": []client.Snapshot{
			{ID: "snap-1", Name: "monday", State: "completed", DataBytes: 5 << 20}, {ID: "snap-2", State: "completed"}, {ID: "snap-3", State: "pending"},
			{ID: "snap-4", Name: "twin"}, {ID: "snap-5", Name: "twin"},
		},
		"/v1/files/home":           client.Filesystem{ID: "fs-1", Bytes: 7 << 20, Inodes: 9},
		"/v1/files/fs-1/snapshots": []client.FilesystemSnapshot{},
		"/v1/files/home/snapshots": []client.FilesystemSnapshot{{Name: "full", Bytes: 2 << 20, Inodes: 4}, {Name: "first", Inodes: 1}},
		"/v1/files/new":            client.Filesystem{ID: "fs-2", Inodes: 1},
		"/v1/files/fs-2/snapshots": []client.FilesystemSnapshot{},
		"/v1/files/fs-2/trash":     []client.TrashEntry{},
		"/v1/files/past":           client.Filesystem{ID: "fs-3", Inodes: 1},
		"/v1/files/fs-3/snapshots": []client.FilesystemSnapshot{{}},
		"/v1/files/cleared":        client.Filesystem{ID: "fs-4", Inodes: 1},
		"/v1/files/fs-4/snapshots": []client.FilesystemSnapshot{},
		"/v1/files/fs-4/trash":     []client.TrashEntry{{}},
	}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		calls <- r.Method + " " + r.URL.RequestURI()
		reply, known := replies[r.URL.Path]
		if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/foreign") {
			w.WriteHeader(http.StatusNotFound)
			reply = client.Error{Kind: client.KindNotFound, Message: "not found"}
		} else if r.Method == http.MethodGet && !known {
			w.WriteHeader(http.StatusForbidden)
			reply = client.Error{Kind: client.KindDenied, Message: "denied"}
		}
		_ = json.NewEncoder(w).Encode(reply)
	}))
	t.Cleanup(api.Close)
	return api.URL
}

func TestDeleteAsksOnATerminal(t *testing.T) {
	calls := make(chan string, 100)
	url := deletionAPI(t, calls)
	drain := func() (all []string) {
		for len(calls) > 0 {
			all = append(all, <-calls)
		}
		return all
	}
	for _, c := range []struct {
		args, typed string
		shows       string // before the question; empty: there is none
		deletes     string
	}{
		{"volume delete db", "\n", "10 GiB, and holds 3 GiB", ""},
		{"volume delete db", "yesterday\n", "3 GiB", ""},
		{"volume delete db --force", "y\n", "3 GiB", "/v1/volumes/vol-1?force=true"},
		{"volume delete blank", "n\n", "", "/v1/volumes/vol-2"},
		{"volume delete fresh", "n\n", "recent writes", ""},
		{"volume delete reserved", "n\n", "unknown amount", ""},
		{"volume delete unreadable", "yes\n", "is unknown", "/v1/volumes/unreadable"},
		{"volume delete foreign", "y\n", "may not read", "/v1/volumes/foreign"},
		{"volume delete snap-9", "y\n", "may not read", "/v1/snapshots/snap-9"},
		{"fs delete foreign", "n\n", "may not read", ""},
		{"fs delete foreign", "y\n", "may not read", "/v1/files/foreign"},
		{"fs delete foreign@s", "y\n", "may not read", "/v1/files/foreign/snapshots/s"},
		{"volume delete db@monday", "y\n", "5 MiB", "/v1/snapshots/snap-1"},
		{"volume delete snap-1", "n\n", "5 MiB", ""},
		{"volume delete db@snap-2", "n\n", "", "/v1/snapshots/snap-2"},
		{"volume delete snap-3", "n\n", "unknown amount", ""},
		{"volume delete db@", "y\n", "", ""},
		{"volume delete db@twin", "y\n", "", ""},
		{"fs delete home", "n\n", "7 MiB", ""},
		{"fs delete home", "Y\n", "7 MiB", "/v1/files/fs-1"},
		{"fs delete new", "n\n", "", "/v1/files/fs-2?if_empty=true"},
		{"fs delete past", "n\n", "snapshots (1)", ""},
		{"fs delete cleared", "n\n", "trash (1)", ""},
		{"fs delete home@full", "n\n", "2 MiB", ""},
		{"fs delete home@first", "n\n", "", "/v1/files/home/snapshots/first"},
	} {
		code, shown := runAtTerminal(t, c.typed, strings.Fields("--admin "+url+" "+c.args)...)
		require.Equal(t, c.shows != "", strings.Contains(shown, "[y/N]"), "%+v: %s", c, shown)
		require.Contains(t, shown, c.shows, c.args)
		_, deleted, _ := strings.Cut(strings.Join(drain(), " "), "DELETE ")
		require.Equal(t, c.deletes, deleted, "%+v: %s", c, shown)
		require.Equal(t, c.deletes != "", code == 0, "%+v: %s", c, shown)
	}

	// A script makes one request, as it always has.
	for args, path := range map[string]string{
		"volume delete db": "/v1/volumes/db", "volume delete snap-1": "/v1/snapshots/snap-1",
		"fs delete home": "/v1/files/home", "fs delete home@full": "/v1/files/home/snapshots/full",
	} {
		args := strings.Fields("--admin " + url + " " + args)
		runAtTerminal(t, "", args...)
		runAtTerminal(t, "n\n", append(args, "--yes")...)
		_, terminal := openTerminal(t)
		require.Zero(t, Main(args, terminal, io.Discard, io.Discard), "nobody would see the question")
		require.Equal(t, []string{"DELETE " + path, "DELETE " + path, "DELETE " + path}, drain())
	}
}

func TestDeleteAsksWithStandardErrorRedirected(t *testing.T) {
	calls := make(chan string, 100)
	master, terminal := openTerminal(t)
	_, err := master.WriteString("n\n")
	require.NoError(t, err)
	require.NotZero(t, Main([]string{"--admin", deletionAPI(t, calls), "volume", "delete", "db"}, terminal, terminal, io.Discard))
	require.Equal(t, "GET /v1/volumes/db", <-calls)
	require.Empty(t, calls)
	_, err = terminal.WriteString("\x00")
	require.NoError(t, err)
	shown, err := bufio.NewReader(master).ReadString(0)
	require.NoError(t, err)
	require.Regexp(t, `(?s)holds 3 GiB.*\[y/N\]`, shown)
}
