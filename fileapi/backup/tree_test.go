package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// files is a mounted filesystem in a cluster of its own.
type files struct {
	*mount.FS
	t    *testing.T
	mem  *memstore.Store
	rows *machine.Client
	made []machine.Ino
}

func newFiles(t *testing.T, encrypted bool) *files {
	mem := memstore.New(fsm.New())
	c := catalog.New(mem, slog.Default())
	home, _, err := c.Create(ctx, "home", "alice", &catalog.Settings{})
	require.NoError(t, err)
	cfg := mount.Config{Store: mem, FS: home.NS, Lease: 10 * time.Minute}
	if encrypted {
		cfg.Key = xgcm.New([xgcm.KeySize]byte{1})
	}
	f := &files{must(mount.Open(ctx, cfg)), t, mem, c.Rows(home), []machine.Ino{machine.Root}}
	t.Cleanup(func() { require.NoError(t, f.Close(ctx)) })
	return f
}

func (f *files) make(dir machine.Ino, name string, t machine.Type) machine.Ino {
	n := must(f.Make(ctx, &machine.Make{Dir: dir, Name: name, Type: t, Device: 0x801, Target: "../\xfe/nowhere"})).Ino
	f.made = append(f.made, n)
	return n
}

func (f *files) write(n machine.Ino, off int64, size int) {
	p := make([]byte, size)
	must(rand.NewChaCha8([32]byte{byte(off), byte(size)}).Read(p))
	h := must(f.Open(ctx, &machine.Caller{}, n, unix.O_WRONLY))
	must(h.Write(ctx, p, off))
	require.NoError(f.t, h.Close())
}

func (f *files) snapshot() *files {
	require.NoError(f.t, f.Sync(ctx))
	must(f.rows.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"}))
	return f
}

// acl gives user 7 everything, as Linux codes that.
var acl = must(hex.DecodeString("02000000" + "01000700ffffffff" + "0200070007000000" + "04000500ffffffff" + "10000700ffffffff" + "20000000ffffffff"))

// odd makes a little of everything that a filesystem can have. The golden file has the same.
func (f *files) odd() *files {
	dir := f.make(machine.Root, "dir", machine.TypeDir)
	for t := machine.TypeFile; t <= machine.TypeBlock; t++ {
		if n := f.make(dir, t.String(), t); t != machine.TypeDir {
			must(f.Link(ctx, &machine.Link{Ino: n, Dir: machine.Root, Name: "same " + t.String()}))
		}
	}
	for i, name := range []string{"\xff\n\x1b[2J", "...", `a\b`, " ", ".snapshots", strings.Repeat("n", machine.MaxName)} {
		f.write(f.make(dir, name, machine.TypeFile), 0, i)
	}
	sparse, hole := f.make(dir, "sparse", machine.TypeFile), f.make(dir, "hole", machine.TypeFile)
	f.write(sparse, 3, 5)
	f.write(sparse, 5<<30-10, 20)
	f.write(f.make(dir, "tail", machine.TypeFile), 100, 1)
	must(f.SetAttr(ctx, &machine.SetAttr{Ino: sparse, Set: machine.SetSize, Size: 6 << 30}))
	must(f.SetAttr(ctx, &machine.SetAttr{Ino: hole, Set: machine.SetSize, Size: machine.MaxSize}))
	for _, x := range []machine.SetXattr{
		{Ino: machine.Root, Name: "system.posix_acl_default", Value: acl},
		{Ino: dir, Name: "system.posix_acl_default", Value: acl},
		{Ino: sparse, Name: "system.posix_acl_access", Value: acl},
		{Ino: sparse, Name: "security.capability", Value: []byte{0, 1}},
		{Ino: hole, Name: "trusted.\xff", Value: []byte("x")},
		{Ino: dir, Name: "user.empty"},
	} {
		must(f.SetXattr(ctx, &x))
	}
	for i, n := range f.made {
		must(f.SetAttr(ctx, &machine.SetAttr{
			Ino: n, Set: machine.SetUID | machine.SetGID | machine.SetMode | machine.SetAtime | machine.SetMtime,
			UID: uint32(i + 1), GID: 1<<31 + uint32(i), Mode: machine.ModeAll - uint16(i), Atime: -int64(i), Mtime: 1e18 + int64(i),
		}))
	}
	return f
}

// large makes a file of so many segments.
func (f *files) large(segments int) *files {
	f.write(f.make(machine.Root, "large", machine.TypeFile), 0, (segments-1)*segmentSize+1000)
	return f
}

// tree returns a line for every name at and below a path, with all that a backup keeps.
func (f *files) tree(at string) (lines []string) {
	first := map[machine.Ino]int{}
	var visit func(string, machine.Ino)
	visit = func(at string, n machine.Ino) {
		a := must(f.Attr(ctx, n))
		if _, ok := first[n]; !ok {
			first[n] = len(lines)
		}
		lines = append(lines, fmt.Sprintln(at, first[n], a.Type, a.Mode, a.UID, a.GID, a.Links, a.Size, a.Mapped, a.Atime, a.Mtime, a.Device, a.Target,
			must(f.Xattrs(ctx, &machine.Caller{}, n)).List, f.data(a)))
		if a.Type == machine.TypeDir {
			for _, e := range must(f.Entries(ctx, n, 0, machine.MaxPage, false)).List {
				visit(at+"/"+e.Name, e.Ino)
			}
		}
	}
	visit("", must(resolve(ctx, f.FS, machine.Root, at)).Ino)
	return lines
}

// data tells where a file has which bytes.
func (f *files) data(a *machine.Attr) (text string) {
	if a.Type != machine.TypeFile {
		return ""
	}
	h := must(f.Open(ctx, &machine.Caller{}, a.Ino, unix.O_RDONLY))
	defer h.Close()
	for end := int64(0); ; {
		off, err := h.Seek(ctx, end, unix.SEEK_DATA)
		if store.ReasonOf(err) == machine.ReasonEnd {
			return text
		}
		end = must(h.Seek(ctx, must(off, err), unix.SEEK_HOLE))
		p := make([]byte, end-off)
		must(h.Read(ctx, p, off))
		text += fmt.Sprintf("%d:%x ", off, sha256.Sum256(p))
	}
}
