package cli

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newFSShowCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show a filesystem's details",
		Long: `Show a filesystem's usage and settings, and a line for /etc/fstab that mounts it on
any host. The line uses the default profile in root's ~/.aws/credentials; add
profile=NAME to its options to use another one.`,
		Example: "  cairn fs show home\n  cairn fs show home --json | jq -r .fstab >>/etc/fstab", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			f, err := api.GetFilesystem(c.Context(), args[0])
			if err != nil {
				return err
			}
			shown := struct {
				*client.Filesystem
				Fstab string `json:"fstab,omitempty"`
			}{f, fstabLine(f)}
			return g.table(shown, func(w *tabwriter.Writer) {
				for _, row := range fsRows(f) {
					fmt.Fprintf(w, "%s\t%s\n", row[0], row[1])
				}
			})
		}),
	}
}

func fsRows(f *client.Filesystem) [][2]string {
	rows := [][2]string{
		{"name", f.Name}, {"id", f.ID}, {"account", f.Account}, {"state", f.State}, {"created", f.Created.Format(time.RFC3339)},
		{"data", treeSize(f.Bytes, f.Inodes)},
		{"addresses", strings.Join(f.Addresses, ", ")}, {"fingerprint", f.Fingerprint},
	}
	if f.Key != "" {
		rows = append(rows, [2]string{"encrypted", "with key " + f.Key})
	}
	if t := f.Throughput; t != nil {
		rows = append(rows, [2]string{"throughput", throughputText(t)})
	}
	if l := f.Lifecycle; l != nil {
		rows = append(rows, [2]string{"lifecycle", rulesText(l)}, [2]string{"tiers", tiersText(l)})
	}
	if f.TrashDays != nil {
		rows = append(rows, [2]string{"trash", trashText(*f.TrashDays)})
	}
	if f.Backup != nil {
		rows = append(rows, [2]string{"backup", backupText(f.Backup)})
	}
	if f.Replication != nil {
		rows = append(rows, replicationRows(f.Name, f.Replication)...)
	}
	for _, setting := range f.Hidden {
		rows = append(rows, [2]string{setting, "hidden; your policies do not let you read it"})
	}
	mounts := strconv.FormatUint(f.Mounts, 10)
	if f.Mounts > 0 {
		mounts += "; see `cairn fs sessions " + f.Name + "`"
	}
	rows = append(rows, [2]string{"mounts", mounts})
	if f.NFS {
		rows = append(rows, [2]string{"nfs", cmp.Or(f.NFSMountCommand, "exported, but this node does not serve NFS")})
	}
	if line := fstabLine(f); line != "" {
		rows = append(rows, [2]string{"fstab", line})
	}
	return rows
}

// fstabServers limits the addresses in an fstab line. The mount discovers the other nodes.
const fstabServers = 6

// fstabLine returns a line for /etc/fstab, or "" if no node serves files. The boot does not wait
// for the mount, so the mount can wait for a cluster that starts later. If the host runs a node,
// systemd unmounts before it stops the node.
func fstabLine(f *client.Filesystem) string {
	if len(f.Addresses) == 0 {
		return ""
	}
	options := []string{"_netdev", "nofail"}
	for _, a := range f.Addresses[:min(len(f.Addresses), fstabServers)] {
		options = append(options, "server="+a)
	}
	options = append(options, "fingerprint="+f.Fingerprint)
	if f.Region != "" && f.Region != devRegion {
		options = append(options, "region="+f.Region)
	}
	options = append(options, "wait=1h", "x-systemd.mount-timeout=61min", "x-systemd.after=cairn.service")
	return fmt.Sprintf("%s:/ /mnt/%[1]s fuse.cairn %s 0 0", f.Name, strings.Join(options, ","))
}

func throughputText(t *client.FilesystemThroughput) string {
	if t.BytesPerSecond == 0 {
		return t.Mode
	}
	s := fmt.Sprintf("%s, currently %s/s", t.Mode, size(t.BytesPerSecond))
	if t.Credits > 0 {
		s += fmt.Sprintf(", with credits of %s (%v at that rate)", size(t.Credits), time.Duration(t.BurstSeconds)*time.Second)
	}
	return s
}

func trashText(days int) string {
	if days == 0 {
		return "off"
	}
	return "keeps removed files for " + counted(days, "day")
}

func backupText(b *client.FilesystemBackup) string {
	s := "off"
	if b.Enabled {
		s = fmt.Sprintf("daily snapshots, kept for %d days", b.Days)
	}
	if b.RecoveryPoints > 0 {
		s += fmt.Sprintf("; %d stored, the newest from %s", b.RecoveryPoints, b.Newest.Format(time.RFC3339))
	}
	return s
}

func rulesText(l *client.FilesystemLifecycle) string {
	var all []string
	if l.IADays > 0 {
		all = append(all, fmt.Sprintf("to IA after %s without access", counted(l.IADays, "day")))
	}
	if l.ArchiveDays > 0 {
		all = append(all, fmt.Sprintf("to the archive after %s without access", counted(l.ArchiveDays, "day")))
	}
	if l.BackOnAccess {
		all = append(all, "back on access")
	}
	if len(all) == 0 {
		return "none"
	}
	return strings.Join(all, ", ")
}

func tiersText(l *client.FilesystemLifecycle) string {
	if l.Counted == nil {
		return "not counted yet"
	}
	s := fmt.Sprintf("%s in IA, %s in the archive, as of %s", size(l.IABytes), size(l.ArchiveBytes), l.Counted.Format(time.RFC3339))
	if l.RetryError != "" {
		s += "; some files could not be moved: " + l.RetryError
	}
	return s
}
