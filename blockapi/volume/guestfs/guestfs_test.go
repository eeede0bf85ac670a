package guestfs

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// image is a file with a filesystem that the real mkfs has made.
type image struct {
	*os.File
	t      *testing.T
	layout Layout
}

func format(t *testing.T, size int64, mkfs ...string) *image {
	f, err := os.Create(filepath.Join(t.TempDir(), "image"))
	require.NoError(t, err)
	t.Cleanup(func() { f.Close() })
	require.NoError(t, f.Truncate(size))
	m := &image{File: f, t: t}
	m.run(mkfs...)
	m.layout, err = Detect(m.read, size)
	require.NoError(t, err)
	return m
}

func (m *image) run(command ...string) string {
	if _, err := exec.LookPath(command[0]); err != nil {
		m.t.Skip(err)
	}
	out, err := exec.Command(command[0], append(command[1:], m.Name())...).Output()
	require.NoError(m.t, err, "%s", out)
	return string(out)
}

// number returns the number that a pattern finds in the output of a command.
func (m *image) number(pattern string, command ...string) int64 {
	out := m.run(command...)
	match := regexp.MustCompile(pattern).FindStringSubmatch(out)
	require.NotNil(m.t, match, out)
	n, err := strconv.ParseInt(match[1], 10, 64)
	require.NoError(m.t, err)
	return n
}

func (m *image) read(off, n int64) ([]byte, error) {
	p := make([]byte, n)
	_, err := m.ReadAt(p, off)
	return p, err
}

func (m *image) kindAt(off int64) Kind {
	p, err := m.read(off, 4096)
	require.NoError(m.t, err)
	return m.layout.Classify(p, off)
}

func TestExt4(t *testing.T) {
	files := t.TempDir()
	for i := range 40 {
		require.NoError(t, os.WriteFile(filepath.Join(files, fmt.Sprint(i, strings.Repeat("x", 200))), nil, 0o600))
	}
	require.NoError(t, os.WriteFile(filepath.Join(files, "data"), bytes.Repeat([]byte("data"), 1024), 0o600))
	for _, journalMiB := range []int{32, 1024} { // the larger one has an extent tree of two levels
		m := format(t, 4<<30, "mkfs.ext4", "-qF", "-b4096", "-Ometadata_csum", "-Elazy_journal_init,lazy_itable_init", fmt.Sprint("-Jsize=", journalMiB), "-d", files)
		kindOf := func(file string, block int) Kind {
			return m.kindAt(4096 * m.number(`(\d+)`, "debugfs", "-R", fmt.Sprint("bmap ", file, " ", block)))
		}
		require.Equal(t, Journal, kindOf("<8>", 0))
		require.Equal(t, Journal, kindOf("<8>", journalMiB*256-1))
		require.Equal(t, Metadata, kindOf("/", 1))
		require.Equal(t, Data, kindOf("/data", 0))
		require.Equal(t, Metadata, m.kindAt(0))
		for _, last := range []string{`Block bitmap at `, `Inode bitmap at `, `Inode table at \d+-`} {
			require.Equal(t, Metadata, m.kindAt(4096*m.number(`(?s).*`+last+`(\d+)`, "dumpe2fs")), last)
		}
		require.Equal(t, Data, m.kindAt(4<<30-4096))
	}
}

func TestXFS(t *testing.T) {
	m := format(t, 1000<<20, "mkfs.xfs", "-qfK")
	offsetOf := func(field string) int64 {
		return sectorSize * m.number(`(\d+)`, "xfs_db", "-r", "-c", "sb 0", "-c", "addr "+field, "-c", "daddr")
	}
	log := offsetOf("logstart")
	require.Equal(t, Journal, m.kindAt(log))
	require.NotEqual(t, Journal, m.kindAt(log-4096))
	require.Equal(t, Metadata, m.kindAt(offsetOf("rootino")))
	require.Equal(t, Metadata, m.kindAt(0))
	require.Equal(t, Data, m.kindAt(999<<20))
}

// The client may write anything into a superblock.
func TestDamagedSuperblocks(t *testing.T) {
	const size = 1 << 20
	random := rand.New(rand.NewPCG(1, 2))
	volume := make([]byte, size)
	for i := range 2000 {
		for at := range 8192 {
			volume[at] = [...]byte{0, 0, 0, 0, 0, 1, 64, 0xff}[random.IntN(8)]
		}
		le.PutUint16(volume[1024+0x38:], ext4Magic)
		le.PutUint16(volume[1024+0x10c:], extentMagic)
		if i%4 == 0 {
			copy(volume, "XFSB")
		}
		l, err := Detect(func(off, n int64) ([]byte, error) { return volume[off : off+n], nil }, size)
		require.NoError(t, err)
		l.Classify(volume[:random.IntN(8192)], random.Int64N(size))
	}
}
