package e2e

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// sandbox is a set of namespaces that ends with the test, and with it every process and mount in it.
type sandbox struct {
	t   *testing.T
	pid string // of unshare, which is in all of them
	env []string
}

// newSandbox runs a setup script in new namespaces. Its working directory is empty at first.
func newSandbox(t *testing.T, setup string, env ...string) *sandbox {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("namespaces need root")
	}
	s := &sandbox{t: t, env: append([]string{
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:" + os.Getenv("PATH"), "LC_ALL=C.UTF-8", "AWS_EC2_METADATA_DISABLED=true",
	}, env...)}
	// The shell stays as process 1, and reaps the orphans.
	cmd := exec.Command("unshare", "--net", "--mount", "--uts", "--ipc", "--pid", "--mount-proc", "--kill-child",
		"bash", "-euc", "exec 3>&1 >&2\nip link set lo up\n"+setup+"\necho >&3; read -r || true")
	cmd.Dir, cmd.Stderr = t.TempDir(), os.Stderr
	s.env = append(s.env, "HOME="+cmd.Dir)
	cmd.Env = s.env
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = in.Close(); _ = cmd.Wait() })
	require.True(t, bufio.NewScanner(out).Scan(), "the setup failed:\n%s", setup)
	s.pid = strconv.Itoa(cmd.Process.Pid)
	return s
}

// try runs a script in the sandbox. It stops at the first command that fails.
func (s *sandbox) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), toolTime()) // also for cleanups
	defer cancel()
	cmd := exec.CommandContext(ctx, "nsenter", "--target", s.pid, "--net", "--mount", "--uts", "--ipc", "--wd",
		"--pid=/proc/"+s.pid+"/ns/pid_for_children", "bash", "-euo", "pipefail", "-c", script)
	cmd.Env, cmd.WaitDelay = s.env, toolTime()
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s *sandbox) run(script string) string {
	s.t.Helper()
	out, err := s.try(script)
	require.NoError(s.t, err, "%s\n%s", script, out)
	return out
}

func checkoutRoot(t *testing.T) string {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	return root
}

// guideHost gives a sandbox its own system directories, and installs Cairn as `make install` does.
// sudo and systemctl are stand-ins; TestPackageUnderSystemd has the real ones.
const guideHost = `
hostname $HOST
for dir in /etc /usr; do
	mkdir -p upper$dir work$dir
	mount -t overlay overlay -o lowerdir=$dir,upperdir=upper$dir,workdir=work$dir $dir
done
# A filesystem of its own, so that the status does not depend on how full the real one is.
mkdir own
truncate -s 64G own.img
mkfs.ext4 -q -E lazy_journal_init own.img
mount -o loop,noinit_itable own.img own
for dir in /var/lib /var/log /srv /run; do
	mkdir -p own$dir
	mount --bind own$dir $dir
done
rm -rf /etc/cairn
install "$CHECKOUT"/test/e2e/testdata/deploy/{sudo,systemctl} /usr/local/sbin/
sh "$CHECKOUT/deploy/install.sh" >/dev/null
`

// guideSites is a workstation and the hosts of a guide, on one network.
type guideSites map[string]*sandbox

const workstation = "your workstation"

func newGuideSites(t *testing.T, hosts int) guideSites {
	desk := newSandbox(t, `
ip link add lan type bridge
ip address add 10.0.0.100/24 dev lan
ip link set lan up
for i in 1 2 3; do echo 10.0.0.$i host$i; done >hosts
mount --bind hosts /etc/hosts`)
	sites := guideSites{workstation: desk}
	for i := 1; i <= hosts; i++ {
		name := fmt.Sprint("host", i)
		host := newSandbox(t, guideHost, "HOST="+name, "CHECKOUT="+checkoutRoot(t), "BINARY="+cairnBinary)
		program(t, "ip", "link", "add", name, "netns", desk.pid, "type", "veth", "peer", "eth0", "netns", host.pid)
		desk.run("ip link set " + name + " master lan up")
		host.run(fmt.Sprintf("ip address add 10.0.0.%d/24 dev eth0; ip link set eth0 up", i))
		t.Cleanup(func() {
			if log, _ := host.try("tail -n 30 /var/log/cairn.log"); t.Failed() {
				t.Logf("%s:\n%s", name, log)
			}
		})
		sites[name] = host
	}
	return sites
}

// follow runs the commands of a section of the deployment guide, each block on the machine that
// its first line names. As the reader does, it carries the token and the access key between them.
func (sites guideSites) follow(t *testing.T, section string) (output string) {
	page, err := os.ReadFile("../../docs/operate/deploy.md")
	require.NoError(t, err)
	_, text, found := strings.Cut(string(page), "\n## "+section+"\n")
	require.True(t, found, section)
	text, _, _ = strings.Cut(text, "\n## ")
	blocks := regexp.MustCompile("(?s)```sh\n# On (.*?)\n(.*?)```").FindAllStringSubmatch(text, -1)
	require.Len(t, blocks, strings.Count(text, "```")/2, "each block must say where it runs")
	for _, b := range blocks {
		require.Contains(t, sites, b[1])
		output += sites[b[1]].run("TOKEN=" + regexp.MustCompile(`cairn-join-\S+`).FindString(output) + "\n" + b[2])
		if key := regexp.MustCompile(`\[default\]\n.*\n.*\n`).FindString(output); key != "" {
			sites[workstation].run("echo '" + key + "' >credentials")
		}
	}
	return output
}

// guideCurl is a curl command with the workstation's credentials.
const guideCurl = `curl -fsS --retry 20 --retry-delay 1 --retry-connrefused --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
	--user "$(sed -n 's/^aws.* = //p' credentials | paste -sd:)" `

// requireClosedVolumes checks that on a host, root maps a volume with no further step, and that
// another user cannot open it.
func requireClosedVolumes(t *testing.T, host *sandbox) {
	name := fmt.Sprint("guide-", os.Getpid()) // its link is in the /dev of the real host
	host.run("cairn volume create " + name + " --size 1GiB")
	out, err := host.try("setpriv --reuid 65534 --regid 65534 --clear-groups nbdinfo --size nbd://127.0.0.1/" + name)
	require.Error(t, err)
	require.Contains(t, out, "TLS")
	require.Regexp(t, `(?m)^nbd .* required +client certificate +host1 `, host.run("cairn doctor || true"))

	defer host.run("cairn volume unmap --force " + name + " || true")
	host.run("cairn volume map " + name)
	host.run("dd if=/dev/urandom of=/dev/disk/by-id/cairn-" + name + " bs=4k count=1 oflag=direct conv=nocreat")
}

func TestGuideForThreeMachines(t *testing.T) {
	sites := newGuideSites(t, 3)
	output := sites.follow(t, "Three machines")
	require.Contains(t, output, "at 10.0.0.1:7400")
	setup, _, ready := strings.Cut(output, "\nready\n")
	require.True(t, ready, output)
	require.NotContains(t, setup, "warning")
	// Two nodes are a quorum, so the guide's own status can precede the third node's first heartbeat.
	status := sites["host1"].run(`for i in $(seq 120); do
	status=$(cairn status) || true
	case $status in *warning*) sleep 1 ;; healthy*) break ;; *) sleep 1 ;; esac
done
echo "$status"`)
	require.Regexp(t, "^healthy", status)
	require.NotContains(t, status, "warning")
	nodes := sites["host2"].run("cairn ready --wait 2m >/dev/null; cairn node list")
	for i, zone := range []string{"a", "b", "c"} {
		require.Regexp(t, fmt.Sprintf(`host%d +%s `, i+1, zone), nodes)
	}

	// Only the first node has an access key.
	requireClosedVolumes(t, sites["host2"])

	again, err := sites["host1"].try("sudo -u cairn cairn server --config /etc/cairn/node.yaml --bootstrap --once")
	require.Error(t, err)
	require.Contains(t, again, "already holds node host1")

	sites["host1"].run(`kill -KILL $(cat /run/cairn.pid)`)
	require.Contains(t, sites[workstation].run(guideCurl+"http://host3:9000/demo/hello"), "hello\n")
	sites[workstation].run(guideCurl + "-X PUT -d again http://host2:9000/demo/later")
}

func TestGuideForOneMachine(t *testing.T) {
	sites := newGuideSites(t, 1)
	out, err := sites["host1"].try("cairn ready --admin /var/lib/cairn")
	require.EqualError(t, err, "exit status 3", out)
	sites.follow(t, "One machine")
	sites[workstation].run(guideCurl + "-X PUT http://host1:9000/demo")
	require.Contains(t, sites["host1"].run("cairn fs create home; cairn fs nfs create home --network 10.0.0.100 --root"), " 10.0.0.1:/home ")
	sites[workstation].requireNFS(t, "10.0.0.1:2049")

	// A second installation leaves the node and its configuration alone, and does not turn on TLS
	// for a node that has no file.
	sites["host1"].run(`
echo 'dir: /var/lib/cairn # mine' | tee mine >/etc/cairn/node.yaml
sh "$CHECKOUT/deploy/install.sh"
cmp mine /etc/cairn/node.yaml
rm /etc/cairn/node.yaml
PREFIX=/usr/local sh "$CHECKOUT/deploy/setup.sh" make
grep -q '^# nbd_tls' /etc/cairn/node.yaml
cairn ready
test -s /usr/local/share/man/man1/cairn-server.1.gz
test /sbin/mount.fuse.cairn -ef /usr/local/bin/cairn`)
}
