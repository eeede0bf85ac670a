package csi

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

// Kubernetes stores IDs, and Cairn stores names and keys.
func TestStoredFormsStay(t *testing.T) {
	for id, want := range map[string]handle{
		"block/pvc-1": {"block/", "pvc-1", ""}, "files/home": {"files/", "home", ""}, "files/home/pvc-1": {"files/", "home", "pvc-1"},
		"s3://photos/a b/c": {"s3://", "photos/a b/c", ""},
	} {
		got, err := parseHandle(id)
		require.NoError(t, err)
		require.Equal(t, want, got)
		require.Equal(t, id, got.String())
	}
	for _, id := range []string{"db", "block/", "block/--force", "block/a/b", "block/db@snapshot", "files/a/b/c", "files/a/..", "s3://"} {
		_, err := parseHandle(id)
		require.Equal(t, codes.NotFound, status.Code(err), id)
	}
	const claim = "pvc-0b5a4f0e-93f5-4c1c-8f47-6a3b0f6d2c11"
	require.Equal(t, claim, cairnName(claim))
	require.Equal(t, "csi-2e7336dc8eba87ef472df568c35482ab", cairnName("a.b"))
	require.NotEqual(t, "vol-1", cairnName("vol-1"))
	require.Equal(t, []string{"0xaf63dc4c8601ec8e", "0xaf63dc4c8601ec8f"}, []string{keyOf("a", keyIdle), keyOf("a", keyInUseByName)})
	require.Equal(t, []string{"0xaf63dc4c8601ec8c", "0xaf63dc4c8601ec8d"}, []string{keyOf("a", keyFormatting), keyOf("a", keyInUse)})
}

func TestSizeWithin(t *testing.T) {
	for _, x := range []struct{ want, limit, least, size int64 }{
		{0, 0, 0, gib}, {1, 0, 0, gib}, {gib + 1, 0, 0, 2 * gib}, {0, 0, 3 * gib, 3 * gib},
		{gib + 1, gib + 2, 0, 0}, {0, 100, 0, 0}, {gib, 0, 2 * gib, 0}, {1<<63 - 1, 0, 0, 0},
	} {
		size, err := sizeWithin(&spec.CapacityRange{RequiredBytes: x.want, LimitBytes: x.limit}, gib, x.least)
		require.Equal(t, x.size, size, "%+v", x)
		require.Equal(t, x.size == 0, status.Code(err) == codes.OutOfRange, "%+v", x)
	}
}

func TestACallOutlivesItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &calls{life: t.Context(), log: slog.New(slog.DiscardHandler), running: map[string]chan struct{}{}}
		finished := map[string]bool{}
		call := func(name string) codes.Code {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			_, err := c.intercept(ctx, &spec.CreateVolumeRequest{Name: name}, &grpc.UnaryServerInfo{}, func(ctx context.Context, _ any) (_ any, err error) {
				if name == "slow" && !finished[name] {
					err = retry.Sleep(ctx, 25*time.Second)
					finished[name] = err == nil
				}
				return nil, err
			})
			return status.Code(err)
		}
		require.Equal(t, []codes.Code{codes.DeadlineExceeded, codes.OK, codes.Aborted, codes.OK}, []codes.Code{call("slow"), call("other"), call("slow"), call("slow")})
	})
}

// admin answers every request with a value.
type admin struct{ answer any }

func (a admin) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	err := json.NewEncoder(w).Encode(a.answer)
	return w.Result(), err
}

func nodeWith(t *testing.T, cfg NodeConfig, answer any) *node {
	api, err := client.New(client.Config{Address: "https://cairn.test:9001", HTTPClient: &http.Client{Transport: admin{answer}}})
	require.NoError(t, err)
	return &node{NodeConfig: cfg, api: api}
}

func TestWhenAHolderIsLost(t *testing.T) {
	const old = "old" + incarnationMark + "1"
	type probes = map[string]client.Seconds
	for name, x := range map[string]struct {
		volume       client.Volume
		outOfService bool
		code         codes.Code
		after        time.Duration
	}{
		"it probes":                    {client.Volume{Probes: probes{old: 0.5}}, false, codes.FailedPrecondition, firstLook},
		"it fails over":                {client.Volume{Probes: probes{old: 3}}, false, codes.FailedPrecondition, lostAfter},
		"it is silent":                 {client.Volume{Probes: probes{old: 20, "other": 0}}, false, codes.OK, lostAfter},
		"it was never heard":           {client.Volume{}, false, codes.OK, lostAfter},
		"a Cairn node does not answer": {client.Volume{Unanswered: []string{"b1"}}, false, codes.Unavailable, lostAfter + unansweredPatience},
		"it is out of service":         {client.Volume{Probes: probes{old: 0.5}}, true, codes.OK, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := nodeWith(t, NodeConfig{Lost: func(_ context.Context, node string) bool { return x.outOfService && node == "old" }}, x.volume)
			began := time.Now()
			err := n.awaitLost(t.Context(), "db", []string{old}, began)
			require.Equal(t, x.code, status.Code(err), name)
			require.Equal(t, x.after, time.Since(began), name)
		})
	}
}

func TestRoutePrefersTheNodesZone(t *testing.T) {
	zones := map[string][]string{"a": {"10.0.1.1:9002", "10.0.1.2:9002"}, "b": {"[fd00::1]:9002"}}
	for zone, want := range map[string]string{"a": "10.0.1.1:9002 10.0.1.2:9002", "b": "[fd00::1]:9002", "": "10.0.1.1:9002 10.0.1.2:9002 [fd00::1]:9002"} {
		nodes, fallback, err := nodeWith(t, NodeConfig{Zone: zone}, nil).route(t.Context(), zones, "10.0.1.1:9002")
		require.NoError(t, err)
		require.ElementsMatch(t, strings.Fields(want), nodes)
		require.Equal(t, []string{"cairn.test:9002"}, fallback)
	}
}

func TestCreateOnAFilesystemThatIsBeingDeleted(t *testing.T) {
	p, err := parseParameters(map[string]string{"kind": "filesystem"})
	require.NoError(t, err)
	api := nodeWith(t, NodeConfig{}, client.Filesystem{Name: "data", State: "deleting"}).api
	_, err = filesBackend{api}.create(t.Context(), &order{parameters: p, name: "data"})
	require.Equal(t, codes.Aborted, status.Code(err), "%v", err)
}

// A filesystem refuses sessions from the first step of its deletion, and is listed until the second.
func TestDeleteCompletesAnInterruptedDeletion(t *testing.T) {
	deletions := make(chan string, 1)
	mux := http.NewServeMux()
	mux.HandleFunc("DELETE /v1/files/data/shares/data", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusNotFound)
		_ = json.NewEncoder(w).Encode(client.Error{Kind: client.KindNotFound, Message: "it was deleted"})
	})
	mux.HandleFunc("DELETE /v1/files/data", func(w http.ResponseWriter, r *http.Request) {
		deletions <- r.URL.RawQuery
		_, _ = w.Write([]byte(`{"ok": true}`))
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	api, err := client.New(client.Config{Address: server.URL})
	require.NoError(t, err)

	_, err = newController(api).DeleteVolume(t.Context(), &spec.DeleteVolumeRequest{VolumeId: "files/data/data"})
	require.NoError(t, err)
	require.Len(t, deletions, 1)
	require.Contains(t, <-deletions, "if_empty=true")
}
