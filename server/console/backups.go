package console

import (
	"slices"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func showBackups(v *visit) (*ui.Page, error) {
	checks, err := v.Admin.Doctor(v.ctx)
	if err != nil {
		return nil, err
	}
	return v.operationsPage([]any{backupVerdict(checks, "offsite"), backupVerdict(checks, "backup"), ui.Columns(
		ui.Card{Title: "Off-site", Actions: []ui.Link{primary("Browse and restore", toPoints.URL)}, Body: []any{
			ui.P("One setting copies the whole cluster to an S3 store or a directory every hour:"),
			ui.Command("offsite: {target: s3://vault/cairn, endpoint: \"https://s3.example.com\"}"), ui.Muted("A restore needs the recovery kit:"), ui.Command(privately + "cairn offsite kit > kit.json)"),
		}},
		ui.Card{Title: "Metadata", Body: []any{
			ui.P("With a backup of the metadata and the cluster key, the data on the disks can be read even if all metadata is lost."),
			ui.Command("cairn backup /mnt/backups"), ui.Muted("On a schedule, in the configuration of the nodes:"), ui.Command("backup: {target: s3://backups/cairn, endpoint: \"https://s3.example.com\", interval: 6h}"),
		}},
		ui.Card{Title: "Data", Body: []any{
			ui.P("Buckets are copied by replication rules. Volumes and filesystems are exported to any S3 store:"),
			ui.Command("cairn volume export VOLUME@SNAPSHOT s3://backups/cairn --endpoint https://s3.example.com --key-file backup.key"), ui.Command("cairn fs export NAME s3://backups/files --endpoint https://s3.example.com --key-file backup.key"),
		}},
	)}), nil
}

// backupVerdict shows the result of one check, or nil.
func backupVerdict(checks []client.CheckResult, name string) any {
	i := slices.IndexFunc(checks, func(c client.CheckResult) bool { return c.Name == name })
	switch {
	case i < 0:
		return nil
	case len(checks[i].Conditions) == 0:
		return ui.Verdict(ui.Good, "Backed up", ui.Prose(checks[i].Message))
	}
	c := checks[i].Conditions[0]
	return ui.Verdict(ui.Warning, "Needs a backup", []any{ui.Prose(c.Message), " ", ui.Prose(c.Remedy)})
}
