package mount

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store/memstore"
)

// distant delays the commands of a mount on their way to the cluster, and their replies.
func distant(there, back time.Duration) func(*memstore.Faulty) {
	delay := func(d time.Duration) func(context.Context, []byte, []byte) error {
		return func(context.Context, []byte, []byte) error {
			time.Sleep(d)
			return nil
		}
	}
	return func(f *memstore.Faulty) { f.BeforeDo, f.AfterDo = delay(there), delay(back) }
}

// A file that is written after another host has closed its file is not the older one, whatever the
// latencies of the two hosts are.
func TestModificationTimesFollowTheOrderOfEvents(t *testing.T) {
	const ms = time.Millisecond
	for _, way := range [][2]time.Duration{{0, 0}, {0, 30 * ms}, {30 * ms, 0}, {7*ms + 300, 9*ms + 400}} {
		t.Run(fmt.Sprint(way), func(t *testing.T) {
			bubble(t, func(t *testing.T, e *env) {
				hosts := []*FS{e.mount(), e.mount(distant(way[0], way[1]))}
				files := []*handle{e.create(hosts[0], "near", 0), e.create(hosts[1], "far", 0)}
				last := int64(0)
				for i := range 40 {
					f := files[i%2]
					e.write(f, 0, []byte("text"))
					require.NoError(t, f.Flush(ctx, 1))
					a, err := f.fs.Attr(ctx, f.n.no)
					require.NoError(t, err)
					require.GreaterOrEqual(t, a.Mtime, last, "write %d", i)
					last = a.Mtime

					touched, err := hosts[0].SetAttr(ctx, &machine.SetAttr{Ino: machine.Root, Set: machine.SetMtimeNow})
					require.NoError(t, err)
					require.GreaterOrEqual(t, touched.Mtime, last, "touch %d", i)
					last = touched.Mtime
				}
				e.done(files[0])
				e.done(files[1])
			})
		})
	}
}

func TestClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c clock
		reply := func(offset, there, back time.Duration) {
			began := time.Now()
			time.Sleep(there)
			group := time.Now().Add(offset).UnixNano()
			time.Sleep(back)
			c.observe(began, group)
		}
		lead := func(offset time.Duration) time.Duration {
			return time.Duration(c.now() - time.Now().Add(offset).UnixNano())
		}
		reply(time.Hour, 5*time.Second, 0)
		require.Equal(t, maxLead, lead(time.Hour), "after a slow request")
		c.await(c.now())
		reply(time.Hour, 0, 0)
		reply(time.Hour, time.Second, time.Second)
		require.LessOrEqual(t, lead(time.Hour).Abs(), groupTick, "a slow reply does not spoil a fast one")

		stamp := c.now()
		reply(0, 0, 0)
		require.Zero(t, lead(0), "after group time was rewound")
		began := time.Now()
		c.await(stamp)
		require.Zero(t, time.Since(began))
	})
}

// The replies to queued commits carry no group time, and regular renewals alone leave the bounds so
// far apart that most operations would wait after their commit.
func TestQueuedOperationsTakeNoLongerThanTheirCommits(t *testing.T) {
	const files, there, back = 1500, 213 * time.Microsecond, 904 * time.Microsecond
	bubble(t, func(t *testing.T, e *env) {
		fs := e.mount(distant(there, back))
		dir := e.busyDir(fs)
		began := time.Now()
		for i := range files {
			_, f := e.createIn(fs, dir, fmt.Sprint("file", i))
			e.done(f)
		}
		require.Less(t, time.Since(began)/files, (there+back)*12/10)
	})
}

func TestSamplesThatDoNotHelpAreFew(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var commands atomic.Int64
		fs := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(context.Context, []byte, []byte) error {
				commands.Add(1)
				return nil
			}
		})
		const seconds = 5
		for began := time.Now(); time.Since(began) < seconds*time.Second; {
			fs.session.awaitQueued(fs.session.clock.now() + int64(groupTick))
		}
		require.InDelta(t, sampleBurst+seconds*samplesPerSecond, commands.Load(), 8)
	})
}
