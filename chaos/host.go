package chaos

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cairn-storage/cairn/chaos/nemesis"
	"github.com/cairn-storage/cairn/chaos/sandbox"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// lacks says why the host cannot do something; a reason is empty if it can.
type lacks struct {
	needs map[nemesis.Need]string
	fuse  string
}

// probe tries out what the host can do.
func probe(ctx context.Context, o Options) (l lacks, err error) {
	if !sandbox.Inside() {
		const why = "needs root, namespaces and iproute2"
		return lacks{map[nemesis.Need]string{
			nemesis.Disks: why, nemesis.Network: why, nemesis.Throttle: why, nemesis.Mounts: why, nemesis.MountNetwork: why,
			nemesis.Filter: why,
		}, why}, nil
	}
	if err := sandbox.Furnish(o.Dir, o.Binary, o.PreviousBinary); err != nil {
		return l, err
	}
	scratch := filepath.Join(o.Dir, "probe")
	defer os.RemoveAll(scratch)
	try := func(what, script string) string {
		out, err := exec.CommandContext(ctx, "unshare", "--mount", "--net", "sh", "-ec", script, scratch).CombinedOutput()
		if err == nil {
			return ""
		}
		return "needs " + what + ": " + strings.Join(strings.Fields(string(out)+" ("+err.Error()+")"), " ")
	}
	l.fuse = try("FUSE", ": <>/dev/fuse")
	disks := try("ext4 on loop devices", `mkdir "$0"; mkfs.ext4 -q "$0/disk" 8M >/dev/null; mount -o loop "$0/disk" "$0"`)
	l.needs = map[nemesis.Need]string{
		nemesis.Disks: disks, nemesis.Throttle: disks,
		nemesis.Network: try("veth and policy routing",
			"nsenter ip link add type veth; ip rule add dport 1 blackhole; echo 1 >/proc/sys/net/ipv4/ip_forward"),
	}
	l.needs[nemesis.Mounts], l.needs[nemesis.MountNetwork] = l.fuse, cmp.Or(l.fuse, l.needs[nemesis.Network])
	l.needs[nemesis.Filter] = cmp.Or(l.needs[nemesis.Network], try("nftables", "nft 'add table ip t; add chain ip t c; add rule ip t c meta length gt 1 drop'"))
	if !nemesis.CanThrottle() {
		l.needs[nemesis.Throttle] = "needs the blkio controller of cgroup v1"
	}
	return l, ctx.Err()
}

func (l lacks) has(n nemesis.Need) bool { return l.needs[n] == "" }

// sift returns the nemeses that are possible, and all that is left out.
func (l lacks) sift(wanted []nemesis.Nemesis) (possible []nemesis.Nemesis, left []LeftOut) {
	for _, n := range wanted {
		if why := l.needs[n.Needs]; why != "" {
			left = append(left, LeftOut{n.Name, why})
		} else {
			possible = append(possible, n)
		}
	}
	if l.fuse != "" {
		left = append(left, LeftOut{"fuse", l.fuse}, LeftOut{workload.SmallFilesName, l.fuse})
	}
	return possible, left
}
