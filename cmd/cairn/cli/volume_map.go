package cli

import (
	"fmt"
	"os"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/blockdev"
	"github.com/cairn-storage/cairn/blockapi/mapd"
	"github.com/cairn-storage/cairn/csi"
	"github.com/cairn-storage/cairn/store"
)

func newVolumeMapCommand(g *global) *cobra.Command {
	o := mapd.Daemon{Args: g.args, Stdout: g.out, Stderr: g.err, Cluster: selectedCluster{g}, Mapped: g.printMapping}
	c := &cobra.Command{
		Use: "map VOLUME[@SNAPSHOT][:HOST]", Short: "Make a volume a block device of this host",
		Long: `Make a volume a block device of this host, at /dev/disk/by-id/cairn-VOLUME. This
requires root. A background process serves the device, fails over between nodes and
follows a resize. Every write is durable when it completes.

The device uses the kernel's NBD driver, or else a loop device over FUSE. @SNAPSHOT
selects a snapshot, which is read-only. :HOST sets this host's name for "cairn volume
reserve" and for EC2 attachments. Mapping a volume again changes nothing.

On a node, the command needs no credentials besides the node's admin token.

The nodes are found through the admin API, on another host after "cairn login". Without
access to it, give an AWS access key and the S3 endpoint as for "cairn volume
certificate". Other hosts need the setting nbd_tls on the nodes, and a key with a policy
such as CairnVolumeClientReadWriteAccess. Without nbd_tls, a node serves NBD only on
loopback unless its setting nbd names a host; use --node for such a node.

To map a volume at boot, use the systemd unit cairn-volume@VOLUME.service.`,
		Example: "  cairn volume map db && mkfs.ext4 /dev/disk/by-id/cairn-db\n  cairn volume map db@before-upgrade --server https://cairn.example:9000",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			o.Name, o.Host, err = parseMapName(args[0])
			if err != nil {
				return err
			}
			if csi.IsIncarnation(o.Host) && os.Getenv(csi.DriverVariable) == "" {
				return usagef("only the CSI driver maps a volume as %s; stop the pods that use it, or see docs/operate/kubernetes.md if their node is lost", o.Host)
			}
			if d := blockdev.Driver(o.Driver); d != blockdev.Auto && d != blockdev.NBD && d != blockdev.Loop {
				return usagef("--driver must be auto, nbd or loop, not %q", o.Driver)
			}
			if err := needRoot("map " + o.Name); err != nil {
				return err
			}
			if err := checkNotOfDriver("map", o.Name); err != nil {
				return err
			}
			o.OnlyAdmin = g.wantsID()
			if o.OnlyAdmin && (o.Server != "" || o.Profile != "" || len(o.Nodes) > 0) {
				return g.rejectID("--server, --profile or --node")
			}
			if saved, _ := g.savedLogin(); saved != nil && !o.OnlyAdmin { // a worker reports the error
				_ = os.Setenv("CAIRN_ADMIN", saved.Name) // `cairn context use` must not move the mapping
			}
			return o.Run(c.Context())
		},
	}
	f := c.Flags()
	f.BoolVar(&o.ReadOnly, "read-only", false, "make the device read-only")
	f.StringVar(&o.Server, "server", "", "endpoint of the S3 and EC2 APIs, instead of the admin API (default $AWS_ENDPOINT_URL, then the profile's)")
	f.StringVar(&o.Profile, "profile", "", "AWS profile (default as for the AWS CLI)")
	f.StringSliceVar(&o.Nodes, "node", nil, "NBD address of a node as HOST[:PORT], instead of the admin API; repeatable (default from the cluster)")
	f.StringVar(&o.Certificates, "certificates", "", "directory with client-cert.pem, client-key.pem and ca-cert.pem (default a certificate from the cluster)")
	f.StringVar(&o.Driver, "driver", string(blockdev.Auto), "kernel driver: auto, nbd or loop")
	f.BoolVar(&o.Wait, "wait", false, "wait for a cluster that cannot be reached, instead of failing")
	f.BoolVar(&o.Foreground, "foreground", false, "stay in the foreground; SIGTERM unmaps the volume once it is not in use")
	return c
}

// parseMapName splits VOLUME[@SNAPSHOT][:HOST]. The first part becomes a file name.
func parseMapName(arg string) (name, host string, err error) {
	name, host, _ = strings.Cut(arg, ":")
	volume, snapshot, has := strings.Cut(name, "@")
	odd := func(r rune) bool {
		return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-", r)
	}
	if volume == "" || has && snapshot == "" || len(name) > 240 || strings.ContainsFunc(volume+snapshot, odd) {
		return "", "", usagef("%q is not VOLUME or VOLUME@SNAPSHOT: use names of letters, digits and \"._-\", or IDs", name)
	}
	return name, host, nil
}

// checkNotOfDriver fails if a device belongs to the CSI driver, and the caller is somebody else.
// A pod's raw device need not be open, and would lead to the next volume that gets its number.
func checkNotOfDriver(op, name string) error {
	d, exists := blockdev.Find(name)
	if !exists || !csi.IsIncarnation(mapd.ReadRecord(name).Host) || os.Getenv(csi.DriverVariable) != "" {
		return nil
	}
	return &store.Error{Op: op, Resource: name, Kind: store.KindConflict, Err: fmt.Errorf("pods use it on this host, at %s", d.Path), Hint: "stop them first"}
}

func needRoot(op string) error {
	if os.Geteuid() != 0 {
		return &store.Error{Op: op, Kind: store.KindDenied, Hint: "only root manages block devices; use sudo"}
	}
	return nil
}

func (g *global) printMapping(m *mapd.Mapping) error {
	if g.json {
		return writeJSON(g.out, m)
	}
	mode := ""
	if m.ReadOnly {
		mode = ", read-only"
	}
	_, err := fmt.Fprintf(g.out, "%s is mapped at %s (%s, %d GiB%s)\n", m.Name, m.Path, m.Device, m.SizeBytes>>30, mode)
	if m.Claim != nil && m.Claim.ReservedFor != "" {
		fmt.Fprintf(g.err, "cairn: all I/O fails while the volume is reserved for another host; if that host does not use it, unmap it and map %q\n", m.Name+":"+m.Claim.ReservedFor)
	}
	if len(m.OtherHosts) > 0 {
		fmt.Fprintf(g.err, "cairn: %q is also connected to the volume; two hosts that mount ext4 or xfs at once destroy it\n", m.OtherHosts[0])
	}
	if len(m.Nodes) == 1 {
		cause := ""
		if !m.TLS {
			cause = "; without nbd_tls, nodes on other hosts listen only on loopback"
		}
		fmt.Fprintf(g.err, "cairn: only the address %s serves the volume, so I/O waits while that node is down%s\n", m.Nodes[0], cause)
	}
	return err
}

func newVolumeMappedCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "mapped", Short: "List the volumes that are mapped on this host",
		Long: `List the volumes that are mapped on this host. The state is connected, reconnecting,
or stopped if the device's process has died. "cairn volume map" starts it again.`,
		Example: "  cairn volume mapped", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			all := []*mapd.Mapping{}
			for _, d := range blockdev.List() {
				all = append(all, mapd.Describe(d))
			}
			return g.table(all, func(w *tabwriter.Writer) {
				fmt.Fprintln(w, "NAME\tDEVICE\tSIZE\tMODE\tSTATE\tNODE\tPATH")
				for _, m := range all {
					mode := map[bool]string{false: "rw", true: "ro"}[m.ReadOnly]
					fmt.Fprintf(w, "%s\t%s\t%d GiB\t%s\t%s\t%s\t%s\n", m.Name, m.Device, m.SizeBytes>>30, mode, m.State, orDash(m.Node), m.Path)
				}
			})
		},
	}
}

func newVolumeUnmapCommand(g *global) *cobra.Command {
	var force bool
	c := &cobra.Command{
		Use: "unmap VOLUME[@SNAPSHOT]|DEVICE", Short: "Remove the block device of a mapped volume",
		Long: `Remove the block device of a mapped volume. The command fails while the device is
mounted or open. It does not need the cluster.`,
		Example: "  umount /srv/db && cairn volume unmap db", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			name, _, _ := strings.Cut(args[0], ":")
			for _, d := range blockdev.List() {
				if name == d.Path || name == blockdev.Link(d.Name) {
					name = d.Name
				}
			}
			if _, _, err := parseMapName(name); err != nil {
				return mapd.NotMapped(name)
			}
			if err := needRoot("unmap " + name); err != nil {
				return err
			}
			if err := checkNotOfDriver("unmap", name); err != nil && !force {
				return err
			}
			if err := mapd.Unmap(c.Context(), name, force); err != nil {
				return err
			}
			return g.result(okResult, "unmapped "+name)
		},
	}
	c.Flags().BoolVar(&force, "force", false, "unmap a device that is in use; its I/O fails and unwritten data is lost")
	return c
}
