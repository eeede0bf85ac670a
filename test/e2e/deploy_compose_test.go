package e2e

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// newCgroups creates the cgroups that Docker needs below those of this process, and removes them
// after the test.
func newCgroups(t *testing.T) (dirs []string) {
	own, err := os.ReadFile("/proc/self/cgroup")
	require.NoError(t, err)
	controllers := []string{"devices", "freezer", "pids"}
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		controllers = []string{""} // version 2
	}
	for line := range strings.Lines(string(own)) {
		f := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if !slices.Contains(controllers, f[1]) {
			continue
		}
		dir, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup", f[1], f[2]), "cairn-test-")
		require.NoError(t, err)
		dirs = append(dirs, dir)
		t.Cleanup(func() {
			var tree []string
			require.NoError(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
				if err == nil && d.IsDir() {
					tree = append(tree, path)
				}
				return err
			}))
			for _, path := range slices.Backward(tree) {
				require.Eventually(t, func() bool { return os.Remove(path) == nil }, time.Minute, 20*time.Millisecond, path)
			}
		})
	}
	return dirs
}

// composeTools precedes the scripts of TestCompose. Its Docker clients know only the test's engine.
const composeTools = `
export DOCKER_HOST=unix://$PWD/engine/docker.sock CAIRN_ROOT_ACCESS_KEY=admin CAIRN_ROOT_SECRET_KEY=secret-of-the-test
docker() { root/usr/bin/docker "$@"; }
compose() { "$TOOLS/compose/bin/docker-compose" --progress quiet -f "$FILE" "$@"; }
up() { compose up --wait --wait-timeout 300 --no-build "$@" || { compose logs --tail 20; false; }; }
s3() {
	curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
		--user $CAIRN_ROOT_ACCESS_KEY:$CAIRN_ROOT_SECRET_KEY "http://127.0.0.1:$1" "${@:2}"
}
cairn() { "$BINARY" "$@"; }
`

func TestCompose(t *testing.T) {
	needTools(t)
	if os.Geteuid() != 0 {
		t.Skip("a Docker engine needs root")
	}
	cgroups := newCgroups(t)
	s := rootSandbox(t, "docker", "image")
	s.env = append(s.env, "CGROUPS="+strings.Join(cgroups, " "), "BINARY="+cairnBinary)
	s.run(composeTools + `
bash "$CHECKOUT/test/e2e/testdata/deploy/dockerd.sh" >dockerd.log 2>&1 &
until docker info >/dev/null 2>&1; do kill -0 $! || { cat dockerd.log; false; }; sleep 0.5; done
docker load -i root/dist/*.oci.tar`)

	// with returns a function that runs scripts with a compose file and its variables.
	with := func(t *testing.T, file string, env ...string) func(script string) string {
		run := func(script string) string {
			t.Helper()
			out, err := s.try("export FILE=$CHECKOUT/deploy/" + file + " " + strings.Join(env, " ") + composeTools + script)
			require.NoError(t, err, "%s\n%s", script, out)
			return out
		}
		t.Cleanup(func() { run("compose down --volumes") })
		return run
	}
	// published checks the four services through the ports of the host.
	published := func(t *testing.T, run func(string) string, service string, s3, files, nbd int) {
		t.Helper()
		require.Equal(t, "hello", run(fmt.Sprintf("s3 %d/demo/hello", s3)))
		require.Equal(t, "1073741824\n", run(fmt.Sprintf("nbdinfo --size nbd://127.0.0.1:%d/db", nbd)))
		require.Equal(t, fmt.Sprintf("127.0.0.1:%d\n", nbd), run("compose port "+service+" 10809"))
		run(fmt.Sprintf(`
export AWS_ACCESS_KEY_ID=$CAIRN_ROOT_ACCESS_KEY AWS_SECRET_ACCESS_KEY=$CAIRN_ROOT_SECRET_KEY
fingerprint=$(compose exec -T %s cairn ca show | grep -oE '[0-9a-f]{64}' | head -n 1)
mkdir -p mnt
cairn mount home mnt --server 127.0.0.1:%d --fingerprint $fingerprint
echo text >mnt/file
cairn umount mnt
cairn login https://127.0.0.1:9001 --fingerprint $fingerprint
cairn fs show home`, service, files))
	}
	fill := func(service string) string {
		return "s3 9000/demo -X PUT; s3 9000/demo/hello -X PUT -d hello\n" +
			"compose exec -T " + service + " cairn volume create db --size 1GiB; compose exec -T " + service + " cairn fs create home"
	}

	t.Run("one node", func(t *testing.T) {
		run := with(t, "compose.single.yaml")
		run("up\n" + fill("cairn"))
		require.Equal(t, "65532\n", run(`stat -c %u /proc/$(docker inspect -f '{{.State.Pid}}' $(compose ps -q))`))
		run("compose down; up")
		require.Contains(t, run("nbdinfo --size nbd://127.0.0.1/db 2>&1 || true"), "TLS")
		require.NotContains(t, run("compose exec -T cairn cairn status"), "nbd-without-tls")

		run("export CAIRN_NBD_TLS_AUTO=false; up")
		published(t, run, "cairn", 9000, 9002, 10809)
		require.Contains(t, run("compose exec -T cairn cairn status"), "nbd-without-tls")

		run("export CAIRN_NBD_TLS_AUTO=true; up")
		require.Contains(t, run("nbdinfo --size nbd://127.0.0.1/db 2>&1 || true"), "TLS")
	})

	t.Run("six nodes", func(t *testing.T) {
		run := with(t, "compose.yaml", "CAIRN_USER=65532", "CAIRN_NBD_TLS_AUTO=false")
		run("up\n" + fill("a1"))
		published(t, run, "a1", 9000, 9010, 10809)
		published(t, run, "b1", 9002, 9011, 10810)
		published(t, run, "c1", 9003, 9012, 10811)

		run("compose kill b1; s3 9003/demo/later -X PUT -d later")

		// The first node loses its volume, and starts alone: no other node can hold it back.
		run("compose down; docker volume rm cairn_a1; compose up --detach --no-build a1")
		run(`for i in $(seq 120); do compose logs a1 >a1.log; ! grep -q 'waiting to join' a1.log || exit 0; sleep 0.5; done; cat a1.log; false`)
		run("up")
		require.Equal(t, "hellolater", run("s3 9000/demo/hello; s3 9000/demo/later"))
	})

	// The first release's file runs the nodes as root, through a shell, so root owns its volumes.
	// BusyBox stands in for Debian.
	t.Run("first release", func(t *testing.T) {
		if _, err := s.try(`git -C "$CHECKOUT" show d3c8829:deploy/compose.yaml >released.yaml`); err != nil {
			t.Skip("commit d3c8829 is not in this checkout")
		}
		run := with(t, "compose.yaml")
		run(`
install -D "$BINARY" shell/bin/cairn
cp root/bin/busybox shell/bin/
for name in sh cat mv sleep; do ln -s busybox shell/bin/$name; done
image=$(docker images -q cairn:latest)
tar -C shell -c . | docker import - cairn
sed -i 's/--found/--bootstrap/' released.yaml
FILE=released.yaml
compose up --detach --no-build
until compose cp a1:/var/lib/cairn/credentials . 2>/dev/null; do [ $SECONDS -lt 300 ]; sleep 1; done
` + guideCurl + `-X PUT http://127.0.0.1:9000/demo
` + guideCurl + `-X PUT -d hello http://127.0.0.1:9000/demo/hello
compose down
docker tag $image cairn`)
		run("up")
		require.Equal(t, "hello", run(guideCurl+"http://127.0.0.1:9002/demo/hello"))
		require.Contains(t, run("nbdinfo --size nbd://127.0.0.1/db 2>&1 || true"), "TLS")

		// A new volume belongs to the image's user, and root joins on it.
		run("compose rm --stop --force c1; docker volume rm cairn_c1; up")
		require.Equal(t, "hello", run(guideCurl+"http://127.0.0.1:9003/demo/hello"))
	})
}
