package cli

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/mapd"
)

func newVolumeAttachCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "attach VOLUME[@SNAPSHOT][:HOST]", Short: "Print the commands that connect a client to a volume",
		Long: `Print the commands that connect to a volume over NBD: as a local block device, as a
disk of a virtual machine, or as a file. Nothing is executed. For a block
device that fails over between nodes, use "cairn volume map" instead.

@SNAPSHOT selects a snapshot, which is read-only. :HOST sets the client's host name
for "cairn volume reserve" and for EC2 attachments. If the node uses nbd_tls, the
commands expect client certificates in /etc/pki/libnbd; see "cairn volume
certificate".`,
		Example: "  cairn volume attach db", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			name, rest := args[0], ""
			if i := strings.IndexAny(name, "@:"); i >= 0 {
				name, rest = name[:i], name[i:]
			}
			v, err := api.GetVolume(c.Context(), name)
			if err != nil {
				return err
			}
			if v.NBD != "" {
				v.NBD += rest
			}
			lines, err := attachLines(v.NBD, certificates)
			if err != nil {
				return err
			}
			lines.Hosts = v.NBDHosts
			return writeEither(g, lines, lines.render())
		}),
	}
}

// clientLines are what to run to use a volume.
type clientLines struct {
	URI     string   `json:"uri"`
	Disk    string   `json:"disk"`
	DiskOff string   `json:"disk_off"` // ends that
	VM      string   `json:"vm"`
	File    string   `json:"file"`
	FileOff string   `json:"file_off"` // ends that
	Hosts   []string `json:"hosts"`    // one in each zone, where the volume is at the same port
}

// certificates is where clients have their certificates if connections are encrypted. It is
// where libnbd looks for root, and nbdfuse cannot be told another folder.
const certificates = "/etc/pki/libnbd"

// attachLines returns the lines for an export. With TLS, the client's certificates are in dir.
func attachLines(uri, dir string) (*clientLines, error) {
	u, err := url.Parse(uri)
	if err != nil || uri == "" {
		return nil, mapd.NoNBD()
	}
	name := strings.TrimPrefix(u.Path, "/")
	var disk, object, drive string // what TLS adds
	if u.Scheme == "nbds" {
		disk = fmt.Sprintf(" -certfile %[1]s/client-cert.pem -keyfile %[1]s/client-key.pem -cacertfile %[1]s/ca-cert.pem", dir)
		object, drive = "-object tls-creds-x509,id=cairn,endpoint=client,dir="+dir+" ", ",file.tls-creds=cairn"
	}
	return &clientLines{
		URI:     uri,
		Disk:    fmt.Sprintf("modprobe nbd && nbd-client -persist%s -N %s %s %s /dev/nbd0", disk, name, u.Hostname(), u.Port()),
		DiskOff: "nbd-client -d /dev/nbd0",
		VM:      fmt.Sprintf("qemu-system-x86_64 … %s-drive file=nbd://%s%s%s,format=raw,if=virtio,discard=unmap,file.reconnect-delay=60", object, u.Host, u.EscapedPath(), drive),
		File:    fmt.Sprintf("mkdir -p mnt && nbdfuse mnt/%s %s", name, uri),
		FileOff: "fusermount3 -u mnt",
	}, nil
}

func (l *clientLines) render() string {
	var b textBuffer
	fmt.Fprintf(&b, "As a local block device (requires root and the nbd module):\n\n  %s\n  %s\n\n", l.Disk, l.DiskOff)
	fmt.Fprintf(&b, "As a disk of a virtual machine:\n\n  %s\n\nAs a file:\n\n  %s\n", l.VM, l.File)
	b.WriteString(`
Each command uses one address. If that node fails, the virtual machine waits up to a minute
for it, and the local block device fails: nbd-client reconnects only in version 3.27 and
later. The device keeps working with -C 2 and a TCP load balancer in front of several nodes.
"cairn volume map" creates a block device that fails over by itself.
`)
	if len(l.Hosts) > 1 {
		b.WriteString("\nThe virtual machine fails over to the next node if you use a host name that resolves to\nseveral nodes, for example with these lines in /etc/hosts:\n\n")
		for _, host := range l.Hosts {
			fmt.Fprintf(&b, "  %s cairn\n", host)
		}
	}
	return b.String()
}

// resized says how clients that are connected see a volume's new size. QEMU calls the
// first drive virtio0, connects again when it reads, and only then takes the new size.
func (l *clientLines) resized(volume string, gib uint32) string {
	return fmt.Sprintf(`
Clients see the new size when they reconnect. A virtual machine keeps running if its drive
has a reconnect-delay. Enter the last two lines in the QEMU monitor:

  cairn volume disconnect %s
  qemu-io virtio0 "read 0 512"
  block_resize virtio0 %dG

For a local block device or a file, unmount it first and then reconnect:

  %s && %s
  %s && %s

A device of "cairn volume map" grows by itself.
`, volume, gib, l.DiskOff, strings.TrimPrefix(l.Disk, "modprobe nbd && "), l.FileOff, strings.TrimPrefix(l.File, "mkdir -p mnt && "))
}
