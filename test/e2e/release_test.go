package e2e

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// release is the commit of the last release, and of stored format version 1.
const release = "d3c8829"

// buildRelease builds the last release from the repository's history.
func buildRelease(t *testing.T) string {
	t.Helper()
	if exec.Command("git", "cat-file", "-e", release+"^{commit}").Run() != nil {
		t.Skipf("commit %s is not in this checkout; run `git fetch --unshallow`", release)
	}
	dir := t.TempDir()
	archive, bin := filepath.Join(dir, "source.tar"), filepath.Join(dir, "released")
	program(t, "git", "-C", "../..", "archive", "-o", archive, release)
	program(t, "tar", "-xf", archive, "-C", dir)
	build := exec.CommandContext(t.Context(), "go", "build", "-pgo=off", "-ldflags=-w", "-o", bin, "./cmd/cairn")
	build.Dir, build.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return bin
}

// upgrade is a cluster whose binary can be exchanged, and a local copy of all that it stores.
type upgrade struct {
	t       *testing.T
	c       *testproc.Cluster
	link    string            // the binary that nodes, mounts and commands run
	objects map[string][]byte // by key
	images  map[string]string // the local file for each volume
	trees   map[string]string // the local directory for each filesystem
	frozen  map[string]string // the same for each snapshot, as FILESYSTEM/.snapshots/NAME
}

func (u *upgrade) use(binary string) {
	_ = os.Remove(u.link) // absent the first time
	require.NoError(u.t, os.Symlink(binary, u.link))
}

func (u *upgrade) cairn(args ...string) {
	u.t.Helper()
	_, err := u.c.Node("a1").Cairn(u.t.Context(), args...)
	require.NoError(u.t, err)
}

// mounted runs f with a filesystem mounted.
func (u *upgrade) mounted(name string, f func(dir string)) {
	m, err := u.c.Mount(u.t.Context(), name, u.t.TempDir())
	require.NoError(u.t, err)
	defer m.Unmount()
	f(m.Dir)
}

// write adds to all three services, and overwrites part of what earlier rounds wrote.
func (u *upgrade) write(round byte) {
	t := u.t
	s := newSDK(t, u.c, "b1")
	for _, size := range []int{0, 100, 50_000, 1 << 20, 9 << 20} {
		for _, sse := range []types.ServerSideEncryption{"", types.ServerSideEncryptionAwsKms} {
			key, body := fmt.Sprintf("%d/%d%s", round, size, sse), random(round, size)
			_, err := s.PutObject(t.Context(), &s3.PutObjectInput{
				Bucket: aws.String("kept"), Key: &key, Body: bytes.NewReader(body), ServerSideEncryption: sse,
			})
			require.NoError(t, err)
			u.objects[key] = body
		}
	}

	for _, name := range []string{"plain", "encrypted"} {
		for _, target := range []string{u.images[name], "nbd://" + u.c.Node("c1").NBD + "/" + name} {
			program(t, "qemu-io", "-f", "raw", target, "-c", fmt.Sprintf("write -P %d %dM 5M", round, round),
				"-c", fmt.Sprintf("write -P %d %dk 4k", round, 100*int(round)), "-c", "flush")
		}
		u.mounted(name, func(dir string) {
			for _, root := range []string{u.trees[name], dir} {
				writeRound(t, root, round)
			}
		})
		snapshot := fmt.Sprint("round", round)
		u.cairn("fs", "snapshot", name, "--name", snapshot)
		copied := t.TempDir()
		require.NoError(t, os.CopyFS(copied, os.DirFS(u.trees[name])))
		u.frozen[filepath.Join(name, ".snapshots", snapshot)] = copied
	}
}

// writeRound makes many small files and overwrites parts of a large one.
func writeRound(t *testing.T, root string, round byte) {
	for i := range 40 {
		writeFile(t, filepath.Join(root, fmt.Sprint(round), fmt.Sprint(i)), 700*i)
	}
	f, err := os.OpenFile(filepath.Join(root, "large"), os.O_WRONLY|os.O_CREATE, 0o644)
	require.NoError(t, err)
	for _, size := range []int{6 << 20, 5 << 20, 100_000} {
		_, err = f.WriteAt(random(round, size), int64(round)<<19)
		require.NoError(t, err)
		require.NoError(t, f.Sync())
	}
	require.NoError(t, f.Close())
}

// verify reads everything back.
func (u *upgrade) verify() {
	t := u.t
	s := newSDK(t, u.c, "c1")
	require.Len(t, s.keys(t, "kept"), len(u.objects))
	for key, body := range u.objects {
		require.True(t, bytes.Equal(body, s.get(t, "kept", key)), key)
	}
	for name, image := range u.images {
		program(t, "qemu-img", "compare", "-f", "raw", "-F", "raw", image, "nbd://"+u.c.Node("a1").NBD+"/"+name)
	}
	for name, tree := range u.trees {
		u.mounted(name, func(dir string) {
			requireSame(t, tree, dir)
			for path, copied := range u.frozen {
				if rel, err := filepath.Rel(name, path); err == nil && filepath.IsLocal(rel) {
					requireSame(t, copied, filepath.Join(dir, rel))
				}
			}
		})
	}
}

// TestDataOfTheReleaseOpens has the last release store objects, volumes and files, and opens them
// with this version. The release is stopped once in order and then killed, so this version finds
// both flushed metadata and log entries to replay. Mounts of the release must keep working too.
func TestDataOfTheReleaseOpens(t *testing.T) {
	needFUSE(t)
	released := buildRelease(t)
	u := &upgrade{
		t: t, link: filepath.Join(t.TempDir(), "cairn"),
		objects: map[string][]byte{}, images: map[string]string{}, trees: map[string]string{}, frozen: map[string]string{},
	}
	u.use(released)
	c, err := testproc.Start(t.Context(), testproc.Options{Binary: u.link, Dir: t.TempDir()})
	require.NoError(t, err)
	u.c = c
	t.Cleanup(func() {
		c.Close()
		if t.Failed() {
			keepLogs(t, c)
		}
	})
	newSDK(t, c, "a1").createBucket(t, "kept")
	for name, encrypted := range map[string]string{"plain": "--encrypted=false", "encrypted": "--encrypted"} {
		u.cairn("volume", "create", name, "--size", "1GiB", encrypted)
		u.cairn("fs", "create", name, encrypted)
		u.images[name], u.trees[name] = filepath.Join(t.TempDir(), name), t.TempDir()
		program(t, "truncate", "--size=1G", u.images[name])
	}
	u.write(1)
	u.cairn("volume", "clone", "plain", "clone")
	u.images["clone"] = filepath.Join(t.TempDir(), "clone")
	program(t, "cp", "--sparse=always", u.images["plain"], u.images["clone"])
	require.NoError(t, c.Stop())
	require.NoError(t, c.StartAll(t.Context()))
	u.write(2)
	for _, n := range c.Nodes() {
		n.Kill()
	}

	u.use(cairnBinary)
	require.NoError(t, c.StartAll(t.Context()))
	u.verify()
	u.write(3)

	u.use(released) // from here on, mounts and commands are old and the nodes new
	u.write(4)
	u.verify()

	u.use(cairnBinary)
	u.verify()
	u.cairn("scrub", "start", "--follow") // fails if replaying the old log made the replicas differ
	waitClean(t, c.Node("a1"), 2*time.Minute)
}
