package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// s3Load is a node that has served fast requests within 10 ms, and slow ones within 110 ms.
func s3Load(name string, started int64, uptime float64, fast, slow uint64) client.NodeLoad {
	return client.NodeLoad{
		Name: name, Started: time.Unix(started, 0), Uptime: client.Seconds(uptime), CPUSeconds: uptime / 2, RSS: 1 << 20,
		Services: map[string]client.ServiceLoad{"s3": {
			Requests: fast + slow, Errors: slow, ReceivedBytes: 1024 * fast,
			Latency: []client.LatencyBucket{{AtMost: 0.01, Requests: fast}, {AtMost: 0.11, Requests: fast + slow}},
		}},
	}
}

func TestTopRates(t *testing.T) {
	m := topMeter{}
	frame := func(nodes ...client.NodeLoad) *topFrame { return m.frame(&client.Load{Nodes: nodes}) }
	f := frame(s3Load("a1", 1, 100, 5000, 5000), s3Load("b1", 1, 50, 0, 0))
	require.Equal(t, "new", f.Nodes[0].State)
	require.Zero(t, f.Services["s3"].Requests, "the past is no rate")

	f = frame(s3Load("a1", 1, 102, 5160, 5000), s3Load("b1", 1, 54, 0, 80))
	s3 := f.Services["s3"]
	assert.Equal(t, []float64{100, 20, 80 << 10, 1}, []float64{s3.Requests, s3.Errors, s3.Received, f.CPU})
	assert.InDelta(t, 0.00625, float64(s3.P50), 1e-9, "of all requests, not an average of the nodes' medians")
	assert.InDelta(t, 0.105, float64(s3.P99), 1e-9)
	assert.InDelta(t, 0.06, float64(f.Nodes[1].Services["s3"].P50), 1e-9)

	// The restarted node has already counted more than before, so only its start time tells.
	f = frame(client.NodeLoad{Name: "a1", Error: "unavailable"}, s3Load("b1", 2, 2, 200, 100))
	assert.Equal(t, []string{"silent", "restarted"}, []string{f.Nodes[0].State, f.Nodes[1].State})
	assert.Equal(t, 150.0, f.Services["s3"].Requests)
	assert.EqualValues(t, 1<<20, f.RSS)

	f = frame(s3Load("a1", 1, 112, 5260, 5000))
	assert.Equal(t, 10.0, f.Services["s3"].Requests, "a node that was only cut off is averaged over its silence")

	late := s3Load("a1", 1, 113, 5260, 5000)
	late.Services["s3"] = client.ServiceLoad{Requests: 10261, Latency: late.Services["s3"].Latency}
	assert.EqualValues(t, 0.11, frame(late).Services["s3"].P99, "beyond the last bucket")
}

func TestTopText(t *testing.T) {
	m := topMeter{}
	m.frame(&client.Load{Nodes: []client.NodeLoad{s3Load("a1", 1, 1, 0, 0), s3Load("b1", 1, 1, 0, 0)}})
	f := m.frame(&client.Load{Nodes: []client.NodeLoad{s3Load("a1", 1, 3, 160, 4), s3Load("b1", 1, 3, 0, 0), {Name: "c1", Error: "down"}}})
	f.addStatus(&client.Status{Verdict: client.VerdictDegraded, Headline: "survives no further loss", Repairs: client.Repairs{
		GroupsDone: 3, GroupsTotal: 8, SlotsMoving: 5, Pace: client.Pace{BytesPerSecond: 50 << 20},
	}})
	f.At = time.Date(2000, 1, 1, 12, 0, 0, 0, time.Local)
	text := renderTop(f, false)
	assert.Equal(t, `12:00:00 degraded: survives no further loss
repair   3 of 8 placement groups are settled; 5 shards moving, 0 waiting for a disk
         50 MiB/s, time left unknown

NODE      CPU   MEMORY  SERVICE  REQ/S ERR/S     IN/S    OUT/S     P50     P99
cluster  100%    2 MiB  s3          82   2.0   80 KiB      0 B  5.1 ms   69 ms
                        volumes      0     0      0 B      0 B       -       -
                        files        0     0      0 B      0 B       -       -

a1        50%    1 MiB  s3          82   2.0   80 KiB      0 B  5.1 ms   69 ms
b1        50%    1 MiB  idle
c1          -        -  does not respond
`, text)
	assert.Equal(t, 5, strings.Count(redraw(text, 6), "\n"), "a frame must not scroll")
	assert.Equal(t, 12, strings.Count(redraw(text, 0), "\n"))
}

func TestTopTellsAStartingNodeFromSilence(t *testing.T) {
	f := topMeter{}.frame(&client.Load{Nodes: []client.NodeLoad{{Name: "a1", Error: "it is still starting", Unsupported: true}}})
	assert.Equal(t, "unsupported", f.Nodes[0].State)
	assert.NotContains(t, renderTop(f, false), "does not respond")
}
