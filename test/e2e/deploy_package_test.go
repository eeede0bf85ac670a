package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// buildDist packs the binary under test as `make dist` does, and returns the directory.
func buildDist(t *testing.T, formats string) string {
	t.Helper()
	tool, out := os.Getenv("TEST_CAIRN_DIST"), t.TempDir()
	if tool == "" {
		tool = filepath.Join(t.TempDir(), "dist")
		program(t, "go", "build", "-C", "../../deploy/dist", "-o", tool)
	}
	program(t, tool, "-source", "../..", "-out", out, "-formats", formats, cairnBinary)
	return out
}

// rootSandbox has a disposable copy of a root of test/install.sh in ./root, with the packed
// files in its /dist.
func rootSandbox(t *testing.T, name, formats string) *sandbox {
	t.Helper()
	tools := needTools(t)
	require.DirExists(t, filepath.Join(tools, "roots", name), "`make test-all` installs it")
	return newSandbox(t, `
mkdir upper work root
mount -t overlay overlay -o "lowerdir=$TOOLS/roots/$ROOT,upperdir=upper,workdir=work" root
cp -r "$DIST" root/dist
chmod 755 root/dist`,
		"TOOLS="+tools, "ROOT="+name, "DIST="+buildDist(t, formats), "CHECKOUT="+checkoutRoot(t))
}

// runInRoot runs a script of testdata/deploy in the sandbox's root directory.
func (s *sandbox) runInRoot(script string) {
	s.t.Helper()
	s.run(`cp "$CHECKOUT"/test/e2e/testdata/deploy/*.sh root/
mount -t proc proc root/proc
mount --rbind /dev root/dev
chroot root env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin bash /` + script)
}

func TestDebOnCleanDebian(t *testing.T) {
	s := rootSandbox(t, "debian", "deb")
	s.runInRoot("deb.sh")
}

func TestPackageOverManualInstallation(t *testing.T) {
	rootSandbox(t, "debian", "deb").runInRoot("manual.sh")
}

func TestArchiveAndRPM(t *testing.T) {
	s := rootSandbox(t, "debian", "tar,deb,rpm")
	s.run("cd root/dist; sha256sum -c SHA256SUMS; [ $(wc -l <SHA256SUMS) = 3 ]")
	s.runInRoot("archive.sh")
	require.Empty(t, s.run(`for page in root/usr/local/share/man/man1/cairn*; do zcat $page | groff -man -Tutf8 -ww -z; done`))

	// The host's rpm installs into the root, and runs the package's scripts there.
	s.run(`
rpm() { command rpm --root "$PWD/root" "$@" 2>/dev/null; }
rpm --install --nodeps root/dist/*.rpm
rpm --verify --nodeps cairn
chroot root /usr/bin/cairn config check
diff <(rpm --query --list cairn | grep -v /zsh/ | sort) \
	<(dpkg-deb --fsys-tarfile root/dist/*.deb | tar -t | sed 's|^\.||; s|/$||' | grep cairn | grep -v -e /zsh/ -e needrestart | sort)
rpm --erase cairn
test ! -e root/usr/bin/cairn -a -e root/etc/cairn/node.yaml`)
}

// A guest with Debian's kernel and systemd installs the deb, and runs a node, a mapped volume and
// a mount from the shipped units. testdata/deploy/guest.sh checks them before and after a reboot.
func TestPackageUnderSystemd(t *testing.T) {
	s := rootSandbox(t, "debian", "deb")
	kernels, err := filepath.Glob("/boot/vmlinuz-*-cloud-amd64")
	require.NoError(t, err)
	require.NotEmpty(t, kernels, "install linux-image-cloud-amd64")
	kernel := strings.TrimPrefix(kernels[len(kernels)-1], "/boot/vmlinuz-")
	disk := filepath.Join(t.TempDir(), "disk")
	s.run(`
mkdir -p root/usr/lib/modules
cp -a /lib/modules/` + kernel + ` root/usr/lib/modules/
cp "$CHECKOUT"/test/e2e/testdata/deploy/*.sh root/
cp "$CHECKOUT"/test/e2e/testdata/deploy/guest.service root/etc/systemd/system/
echo guest >root/etc/hostname
echo '/dev/vda / ext4 defaults 0 0' >root/etc/fstab
printf '[Match]\nType=ether\n[Network]\nAddress=10.0.2.15/24\nLinkLocalAddressing=no\n' >root/etc/systemd/network/lan.network
chroot root systemctl -q enable guest systemd-networkd
chroot root systemctl -q mask serial-getty@ttyS0 getty.target timers.target
mkfs.ext4 -q -d root ` + disk + ` 8G`)

	for _, boot := range []string{"first", "second"} {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute) // its processor is emulated
		console := filepath.Join(filepath.Dir(disk), boot+".log")
		out, err := exec.CommandContext(ctx, "qemu-system-x86_64", "-accel", "tcg", "-m", "2048", "-display", "none", "-no-reboot",
			"-serial", "file:"+console, "-drive", "if=virtio,format=raw,cache=unsafe,file="+disk, "-nic", "user,restrict=on,model=virtio-net-pci",
			"-kernel", "/boot/vmlinuz-"+kernel, "-initrd", "/boot/initrd.img-"+kernel,
			"-append", "root=/dev/vda rw console=ttyS0 quiet panic=-1 systemd.show_status=1 systemd.log_color=0").CombinedOutput()
		cancel()
		text, _ := os.ReadFile(console)
		require.NoError(t, err, "%s%s", out, text)
		if !strings.Contains(string(text), "PASSED the "+boot+" boot") || strings.Contains(string(text), "I/O error") {
			t.Fatalf("the %s boot failed:\n%s", boot, text)
		}
	}
}
