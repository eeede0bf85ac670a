package mount

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store/memstore"
)

var raceSeeds = flag.Uint64("seeds", 20, "how many TestRacingPrograms tries")

// Programs on two mounts change one tree at once, over a line on which calls overtake each other. No
// promise and no session is lost, and afterwards each mount knows what the machine does.
func TestRacingPrograms(t *testing.T) {
	for seed := range *raceSeeds {
		if testing.Short() && seed >= 4 {
			break
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			bubble(t, func(t *testing.T, e *env) {
				pause := randomPauses(seed)
				slow := func(f *memstore.Faulty) { f.BeforeDo, f.BeforeAsk = pause, pause }
				a, b := e.mount(slow), e.mount(slow)
				sessions := []machine.SessionID{a.Session(), b.Session()}
				homes := []machine.Ino{e.mkdirIn(a, machine.Root, "a"), e.mkdirIn(b, machine.Root, "b")}
				var programs sync.WaitGroup
				for i := range 4 {
					p := &racer{e.mounts[i%2], rand.New(rand.NewPCG(seed, uint64(i))), homes[i%2]}
					programs.Go(func() {
						for range 150 {
							p.step()
						}
					})
				}
				programs.Wait()
				time.Sleep(time.Second)
				known := []map[string]machine.Attr{e.survey(a, homes[0]), e.survey(b, homes[1])}
				for i, fs := range []*FS{a, b} {
					require.NoError(t, fs.Sync(ctx))
					require.Equal(t, sessions[i], fs.Session())
					require.Equal(t, e.survey(e.mount(), homes[i]), known[i])
					require.Equal(t, known[1-i], e.survey(fs, homes[1-i]))
				}
			})
		})
	}
}

// racer is a program that mostly stays below the directory of its mount.
type racer struct {
	fs   *FS
	rng  *rand.Rand
	home machine.Ino
}

const racerNames = 8

// place walks to a name, and returns what has it, if anything.
func (p *racer) place() (at place, a *machine.Attr) {
	at.dir = p.home
	if p.rng.IntN(100) == 0 {
		if other, err := p.fs.Lookup(ctx, &machine.Caller{}, machine.Root, []string{"a", "b"}[p.rng.IntN(2)]); err == nil {
			at.dir = other.Ino
		}
	}
	for {
		at.name = fmt.Sprint(p.rng.IntN(racerNames))
		_, _ = p.fs.Attr(ctx, at.dir) // as a kernel does
		if a, _ = p.fs.Lookup(ctx, &machine.Caller{}, at.dir, at.name); a == nil || a.Type != machine.TypeDir || p.rng.IntN(4) == 0 {
			return at, a
		}
		at.dir = a.Ino
	}
}

// step does something. Others are in its way, so it may be refused.
func (p *racer) step() {
	time.Sleep(time.Duration(p.rng.IntN(1<<p.rng.IntN(7))) * time.Millisecond)
	at, a := p.place()
	switch what := p.rng.IntN(10); {
	case a == nil && what == 0:
		_, _ = p.fs.Make(ctx, &machine.Make{Dir: at.dir, Name: at.name, Type: machine.TypeDir, Mode: 0o777, Exclusive: true})
	case a == nil || what == 0:
		if _, f, err := p.fs.Create(ctx, &machine.Make{Dir: at.dir, Name: at.name, Type: machine.TypeFile}, unix.O_RDWR); err == nil {
			_, _ = f.Write(ctx, make([]byte, p.rng.IntN(100)), 0)
			_ = f.Close()
		}
	case what <= 3:
		_, _ = p.fs.Remove(ctx, &machine.Remove{Dir: at.dir, Name: at.name, Directory: a.Type == machine.TypeDir})
	case what <= 6:
		to, _ := p.place()
		_, _ = p.fs.Rename(ctx, &machine.Rename{Dir: at.dir, Name: at.name, ToDir: to.dir, ToName: to.name})
	case what == 7:
		to, _ := p.place()
		_, _ = p.fs.Link(ctx, &machine.Link{Ino: a.Ino, Dir: to.dir, Name: to.name})
	case what == 8:
		_, _ = p.fs.SetAttr(ctx, &machine.SetAttr{Ino: a.Ino, Set: machine.SetMode, Mode: uint16(p.rng.IntN(0o1000))})
	default:
		_, _ = p.fs.Entries(ctx, at.dir, 0, 100, true)
	}
}

// survey returns what a mount says of a directory and all that racers may have made below it.
func (e *env) survey(fs *FS, dir machine.Ino) map[string]machine.Attr {
	all := map[string]machine.Attr{}
	var visit func(string, machine.Ino)
	visit = func(path string, n machine.Ino) {
		a, err := fs.Attr(ctx, n)
		require.NoError(e.t, err, path)
		a.Version, a.Data, a.Lent = 0, 0, false
		all[path] = *a
		for i := 0; i < racerNames && a.Type == machine.TypeDir; i++ {
			if x, err := fs.Lookup(ctx, &machine.Caller{}, n, fmt.Sprint(i)); err == nil {
				visit(fmt.Sprint(path, "/", i), x.Ino)
			}
		}
	}
	visit("", dir)
	return all
}
