package offsite

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/store"
)

// writer changes one resource, step after step. Its state follows from the number of steps.
type writer struct {
	name  string
	step  func(i int) error // may be repeated
	model func(i int, s state)
	read  func(*cluster) state
	done  atomic.Int64
}

func (w *writer) run(ctx context.Context) {
	for i := 0; retry.Sleep(ctx, 15*time.Millisecond) == nil; {
		if w.step(i) == nil {
			i++
			w.done.Add(1)
		}
	}
}

// check requires the state after some number of steps between from and to.
func (w *writer) check(c *cluster, from, to int) {
	got, want := w.read(c), state{}
	for item, text := range got {
		got[item], _, _ = strings.Cut(text, ";")
	}
	for i := 0; i < to && (i < from || !maps.Equal(got, want)); i++ {
		w.model(i, want)
	}
	require.Equal(c.t, want, got, "%s is of no instant between steps %d and %d", w.name, from, to)
}

func objectWriter(c *cluster) *writer {
	c.createBucket("busy")
	change := func(i int) (key string, body []byte) {
		if i%6 != 5 {
			body = content(i, []int{100, 3000, 9 * kib, 40 * kib, 150 * kib}[i%6])
		}
		return fmt.Sprintf("%02d", i*17%41), body
	}
	return &writer{
		name: "the bucket", read: func(c *cluster) state { return c.objects("busy", "") },
		step: func(i int) error {
			key, body := change(i)
			return c.write("busy", key, body)
		},
		model: func(i int, s state) {
			key, body := change(i)
			s[key+" null"] = digest(body)
			if body == nil {
				delete(s, key+" null")
			}
		},
	}
}

// volumeWriter overwrites scattered pages, which leaves sparse blobs to compact.
func volumeWriter(c *cluster) *writer {
	must(c.admin.CreateVolume(c.t.Context(), client.CreateVolumeRequest{Name: "busy", SizeGiB: 1}))(c.t)
	conn := c.attach("busy")
	cell := func(i int) int { return i * i * 7 % volumeCells }
	return &writer{
		name: "the volume", read: func(c *cluster) state { return c.volume("busy") },
		step: func(i int) error {
			err := conn.Write(content(i, cellSize), int64(cell(i)*cellSize), true)
			if err != nil || i%50 == 49 {
				conn.Abort()
				next, _ := nbd.Connect(c.t.Context(), "tcp", c.at.NBD, "busy")
				conn = cmp.Or(next, conn)
			}
			return err
		},
		model: func(i int, s state) { s[strconv.Itoa(cell(i))] = digest(content(i, cellSize)) },
	}
}

// fileWriter overwrites files in two directories, and moves one back and forth between them.
func fileWriter(c *cluster) *writer {
	must(c.admin.CreateFilesystem(c.t.Context(), client.CreateFilesystemRequest{Name: "busy"}))(c.t)
	fs := c.mount("busy")
	dirs := []machine.Ino{fs.mkdir("0"), fs.mkdir("1")}
	require.NoError(c.t, fs.write(dirs[0], "ball", content("ball", 30*kib)))
	return &writer{
		name: "the filesystem",
		read: func(c *cluster) state {
			s := c.files("busy")
			maps.DeleteFunc(s, func(_, text string) bool { return strings.HasPrefix(text, "0 bytes") }) // created, and not written yet
			return s
		},
		step: func(i int) error {
			if i%3 != 0 {
				return fs.write(dirs[i%2], strconv.Itoa(i%7), content(i, 30*kib))
			}
			_, err := fs.Rename(c.t.Context(), &machine.Rename{Dir: dirs[i%2], Name: "ball", ToDir: dirs[1-i%2], ToName: "ball"})
			if store.Is(err, store.KindNotFound) {
				_, err = fs.Lookup(c.t.Context(), &machine.Caller{}, dirs[1-i%2], "ball")
			}
			return err
		},
		model: func(i int, s state) {
			if i%3 != 0 {
				s[fmt.Sprint(i%2, "/", i%7)] = digest(content(i, 30*kib))
				return
			}
			delete(s, fmt.Sprint(i%2, "/ball"))
			s[fmt.Sprint(1-i%2, "/ball")] = digest(content("ball", 30*kib))
		},
	}
}

func TestPointsUnderChaos(t *testing.T) {
	if testing.Short() {
		t.Skip("kills nodes")
	}
	rounds, restoreEvery := 2, 1
	if long {
		rounds, restoreEvery = 12, 3
	}
	c := newCluster(t, sixNodes, newVault(t).Location)
	c.behind.Store(int64(clockSteps * clockStep))
	c.start().createBucket("quiet")
	c.putMany("quiet", "packed/", 100, 20*kib) // concurrent writes share packs
	for i := range 40 {
		c.put("quiet", fmt.Sprint("loose/", i), content(i, 60*kib))
	}
	quiet := c.objects("quiet", "")

	writers := []*writer{objectWriter(c), volumeWriter(c), fileWriter(c)}
	c.moveAway("fs:busy", "/1", 2)
	steps := func() (all []int) {
		for _, w := range writers {
			all = append(all, int(w.done.Load()))
		}
		return all
	}
	writing, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	for _, w := range writers {
		running.Go(func() { w.run(writing) })
	}
	type taken struct {
		point    *client.OffsitePoint
		from, to []int
	}
	var points []taken
	d := newDisturber(c)
	for round := range rounds {
		for i, done := range steps() {
			require.Eventually(t, func() bool { return steps()[i] > done+15 }, patience, 20*time.Millisecond, writers[i].name)
		}
		var disturbing sync.WaitGroup
		disturbing.Go(func() { d.disturb(round) })
		points = append(points, taken{from: steps(), point: c.point(), to: steps()})
		disturbing.Wait()
	}
	stop()
	running.Wait()
	eventually(t, func() error { return c.cell.WaitReady(t.Context()) })
	d.check()
	last := points[len(points)-1]
	must(c.restoreOne(last.point, "filesystem", "busy", "", "copy"))(t)
	copied := c.files("copy")
	kit := c.destroy()

	for i := restoreEvery - 1; i < rounds; i += restoreEvery {
		p := points[i]
		back := toRestore(t, []local.Layout{oneNode, threeNodes}[i/restoreEvery%2], kit, at(p.point)).start()
		require.Zero(t, back.restored.Faults)
		require.Equal(t, quiet, back.objects("quiet", ""))
		for j, w := range writers {
			w.check(back, p.from[j], p.to[j]+1)
		}
		if p.point == last.point {
			require.Equal(t, copied, back.files("busy"))
		}
		back.stop()
	}
}
