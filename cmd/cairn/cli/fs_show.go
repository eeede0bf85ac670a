package cli

import (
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
		Use: "show NAME", Short: "Show a filesystem's details", Example: "  cairn fs show home", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			api, err := g.client()
			if err != nil {
				return err
			}
			f, err := api.GetFilesystem(c.Context(), args[0])
			if err != nil {
				return err
			}
			if g.json {
				return writeJSON(g.out, f)
			}
			printTable(g.out, func(w *tabwriter.Writer) {
				for _, row := range fsRows(f) {
					fmt.Fprintf(w, "%s\t%s\n", row[0], row[1])
				}
			})
			return nil
		},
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
	if f.Backup != nil {
		rows = append(rows, [2]string{"backup", backupText(f.Backup)})
	}
	if f.Replication != nil {
		rows = append(rows, replicationRows(f.Name, f.Replication)...)
	}
	mounts := strconv.FormatUint(f.Mounts, 10)
	if f.Mounts > 0 {
		mounts += "; see `cairn fs sessions " + f.Name + "`"
	}
	return append(rows, [2]string{"mounts", mounts})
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
		all = append(all, fmt.Sprintf("to IA after %d days without access", l.IADays))
	}
	if l.ArchiveDays > 0 {
		all = append(all, fmt.Sprintf("to the archive after %d days without access", l.ArchiveDays))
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
