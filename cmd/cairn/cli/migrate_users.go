package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/migrate"
	"github.com/cairn-storage/cairn/objectapi/migrate/minio"
)

// importUsers copies an archive's users into an account. key is the source's access key.
func importUsers(ctx context.Context, g *global, api *cluster, m *migrate.Migration, archive *minio.Archive, account, key string, report *migrateReport) error {
	if m.OtherSource() {
		report.omitEntity("users", "they are not copied, because earlier runs found another store at "+m.Host+
			" and this one would replace its users; reach this one by another host name, or give --adopt BUCKET if it is the same")
		return nil
	}
	keys, _ := api.ListAccessKeys(ctx, cmp.Or(account, "root")) // without them, the root key is reported as missing
	req := archive.Translate(minio.Options{
		SourceKey: key, HasSourceKey: slices.ContainsFunc(keys, func(k client.AccessKey) bool { return k.ID == key && !k.Inactive }),
		ForeignBuckets: m.ForeignBuckets(), Renamed: m.Renamed(), Omit: report.omitEntity, Note: report.noteEntity,
	})
	req.Account, req.Path, req.NoDelete = account, migratedPath(m.FirstHost()), m.NoDelete
	defer showProgress(g.err, func() string { return fmt.Sprintf("importing %s", counted(len(req.Users), "user")) })()

	stale := m.CheckArchive(ctx, archive) && !m.SourceIsCurrent
	req.DryRun, req.ListChanges = true, stale || m.Doubt() != ""
	req.KeepEdits = true
	result, err := api.ImportIAM(ctx, req)
	if err != nil {
		return err
	}
	doubt := m.Doubt()
	if stale && result.Earlier > 0 {
		doubt = cmp.Or(doubt, "the archive may be older than that of an earlier run")
	}
	if differing := len(result.Changed) + result.Revoked; differing > 0 && doubt != "" {
		what := fmt.Sprintf("%d users, groups or policies differ from the archive and are not changed", differing)
		report.add(migrate.Finding{Entity: "users", Omission: "restored", Problem: migrate.Withheld(what, doubt)})
		return nil
	}
	noneInCommon := result.Revoked > 0 && result.Revoked == result.Earlier && m.MaxDelete < 100
	if noneInCommon || m.TooMany(int64(result.Revoked), int64(result.Earlier)) {
		report.omitEntity("users", fmt.Sprintf("the archive lacks %d of the %d users of earlier runs, so no user is changed; if they were deleted on purpose, give --max-delete 100",
			result.Revoked, result.Earlier))
		return nil
	}
	if !m.DryRun {
		req.DryRun = false
		result, err = api.ImportIAM(ctx, req)
	}
	if err != nil {
		return err
	}
	for _, s := range result.Skipped {
		report.omitEntity(s.Kind+" "+s.Name, "it is not copied: "+s.Reason)
	}
	for _, entity := range result.Edited {
		report.omitEntity(entity, "it was changed in the cluster and no longer follows the archive; undo that change, or make it in the source too")
	}
	for _, r := range result.Renamed {
		report.noteEntity(r.Kind+" "+r.Name, "its name in Cairn is "+r.As)
	}
	if result.Kept > 0 {
		report.noteEntity("users", fmt.Sprintf("%d access keys that the archive lacks are kept because of --no-delete", result.Kept))
	}
	report.Users = result.Users
	report.Groups = result.Groups
	report.Policies = result.Policies
	report.Revoked = result.Revoked
	return nil
}

// migratedPath returns the IAM path of a source's users.
func migratedPath(firstHost string) string { return "/migrated/" + firstHost + "/" }

// reportNeighbors reports the other sources that have users whose policy does not deny the buckets of this one.
func reportNeighbors(ctx context.Context, api *cluster, m *migrate.Migration, account string, report *migrateReport) {
	for _, n := range m.Neighbors() {
		deny := minio.ForeignPolicy(n.ForeignBuckets)
		result, err := api.ImportIAM(ctx, client.ImportIAMRequest{
			Account: account, Path: migratedPath(n.FirstHost), DryRun: true, ListChanges: true, NoDelete: true,
			Policies: []client.ImportedPolicy{deny}, ListHolders: deny.Name,
		})
		entity := "source " + n.FirstHost
		switch {
		case err != nil:
			report.omitEntity(entity, "it is not known whether its users can reach the buckets of this source ("+err.Error()+"); run the command as an administrator")
		case len(result.Holders) > 0 && len(result.Changed)+len(result.Skipped) > 0:
			report.omitEntity(entity, fmt.Sprintf("its %d users may reach the buckets of this source; migrate it again with --iam once they exist, "+
				"or, if you have switched from it, deny them in a policy of your own and accept this", len(result.Holders)))
		default:
			reportUndenied(result, deny.Name, n.FirstHost, report)
		}
	}
}

// reportUndenied reports the users of another source that lack its policy, because runs keep them as they are.
func reportUndenied(result *client.IAMImport, policy, host string, report *migrateReport) {
	if len(result.Renamed) > 0 {
		policy = result.Renamed[0].As
	}
	for _, name := range slices.Sorted(maps.Keys(result.Holders)) {
		if !result.Holders[name] {
			report.omitEntity("user "+name, fmt.Sprintf("it is from %s and may reach the buckets of this source; attach the policy %s to it, or delete its keys", host, policy))
		}
	}
}
