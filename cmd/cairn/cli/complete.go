package cli

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/mountd"
)

// completionTime bounds the wait of a shell for a cluster that does not respond.
const completionTime = 10 * time.Second

// A nameSource returns the candidates for a word, of which typed is the beginning. It returns none
// if it cannot get them, because a shell has no place for an error.
type nameSource func(q query, typed string) []string

// argumentNames returns the source for argument i of a command, or nil if that is no existing resource.
func argumentNames(c *cobra.Command, i int) nameSource {
	word := placeholder(c, i)
	noun := strings.TrimPrefix(c.Parent().CommandPath(), "cairn ")
	noun, ofSnapshots := strings.CutSuffix(noun, " snapshot")
	if c.Name() == "create" && !ofSnapshots && (word == "NAME" || word == strings.ToUpper(noun)) {
		return nil
	}
	kind, _, _ := strings.Cut(strings.NewReplacer("|", "[", "@", "[").Replace(word), "[")
	if i == 0 && (kind == "NAME" || kind == "SOURCE") || kind == "KEY" && noun == "key" {
		kind = noun
	}
	snapshots := strings.Contains(word, "SNAPSHOT") || word == "SOURCE"
	switch strings.ToLower(kind) {
	case "volume":
		if word == "VOLUME@SNAPSHOT" {
			return volumeSnapshotNames
		}
		return orSnapshots(snapshots, volumeListing.complete, volumeSnapshotNames)
	case "fs":
		return orSnapshots(snapshots, filesystemListing.complete, filesystemSnapshotNames)
	case "filesystem":
		return mountSources
	case "bucket", "metadata":
		return bucketNames
	case "node":
		return nodeListing.complete
	case "zone":
		return zoneListing.complete
	case "disk":
		return diskListing.complete
	case "account":
		return accountListing.complete
	case "access-key":
		return accessKeyListing.complete
	case "key":
		return kmsKeyListing.complete
	case "target":
		return targetListing.complete
	case "volume schedule":
		return scheduleListing.complete
	case "volume retention":
		return retentionListing.complete
	}
	return nil
}

// flagNames returns the source for the value of a flag, or nil.
func flagNames(c *cobra.Command, flag string) nameSource {
	switch flag {
	case "account":
		return accountListing.complete
	case "drain", "cancel", "replace", "with", "lost":
		return nodeListing.complete
	case "without":
		return func(q query, typed string) []string {
			return append(zoneListing.complete(q, typed), nodeListing.complete(q, typed)...)
		}
	}
	switch c.CommandPath() + " --" + flag {
	case "cairn volume create --from":
		return orSnapshots(true, volumeListing.complete, volumeSnapshotNames)
	case "cairn fs unexpose --bucket":
		return bucketNames
	case "cairn fs restore --snapshot":
		return func(q query, _ string) []string { return snapshotsOf(q, q.arg(0), "") }
	}
	return nil
}

// addCompletion lets the shell complete the names of resources in a command's arguments and flags.
func addCompletion(g *global, c *cobra.Command) {
	if !c.HasParent() || c.ValidArgsFunction != nil {
		return
	}
	c.ValidArgsFunction = func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if source := argumentNames(c, len(args)); source != nil {
			return g.completer(source)(c, args, typed)
		}
		if !strings.Contains(c.Use, " ") {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return nil, cobra.ShellCompDirectiveDefault
	}
	register := func(f *pflag.Flag) {
		if source := flagNames(c, f.Name); source != nil && f.Value.Type() != "bool" {
			_ = c.RegisterFlagCompletionFunc(f.Name, g.completer(source)) // fails only if the flag has one
		}
	}
	c.Flags().VisitAll(register)
	c.PersistentFlags().VisitAll(register)
}

// completer offers the names that begin with the typed word, or with its last item if it is a list.
func (g *global) completer(source nameSource) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, typed string) (names []string, _ cobra.ShellCompDirective) {
		q, err := g.query(c, args)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, cancel := context.WithTimeout(q.ctx, completionTime)
		defer cancel()
		q.ctx = ctx
		item := strings.LastIndex(typed, ",") + 1
		for _, name := range source(q, typed[item:]) {
			if strings.HasPrefix(name, typed[item:]) && shellSafe.MatchString(name) {
				names = append(names, typed[:item]+name)
			}
		}
		slices.Sort(names)
		return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp
	}
}

// shellSafe matches the names that a shell takes literally. Tenants choose some names freely, as tags.
var shellSafe = regexp.MustCompile(`^\w[\w.@:/+=-]*$`)

func namesOf[T any](items []T, name func(T) string) (names []string) {
	for _, item := range items {
		names = append(names, name(item))
	}
	return names
}

// orSnapshots offers snapshots, if they are allowed, once the word can only name one.
func orSnapshots(allowed bool, resources, snapshots nameSource) nameSource {
	return func(q query, typed string) []string {
		if allowed && isSnapshot(typed) {
			return snapshots(q, typed)
		}
		return resources(q, typed)
	}
}

func bucketNames(q query, typed string) []string {
	names := bucketListing.complete(q, typed)
	if strings.HasPrefix(typed, "s3:") {
		return namesOf(names, func(name string) string { return mountd.BucketScheme + name })
	}
	return names
}

func mountSources(q query, typed string) []string {
	if strings.HasPrefix(typed, "s3:") {
		return bucketNames(q, typed)
	}
	return filesystemListing.complete(q, typed)
}

func volumeSnapshotNames(q query, typed string) []string {
	volume, _, named := strings.Cut(typed, "@")
	if !named {
		volume = ""
	}
	snapshots, _ := q.api.ListSnapshots(q.ctx, volume)
	return namesOf(snapshots, func(s client.Snapshot) string {
		if !named && isSnapshot(typed) {
			return s.ID
		}
		return cmp.Or(volume, s.VolumeName, s.Volume) + "@" + cmp.Or(s.Name, s.ID)
	})
}

func filesystemSnapshotNames(q query, typed string) []string {
	fs, _, _ := strings.Cut(typed, "@")
	return snapshotsOf(q, fs, fs+"@")
}

func snapshotsOf(q query, fs, prefix string) []string {
	snapshots, _ := q.api.ListFilesystemSnapshots(q.ctx, fs)
	return namesOf(snapshots, func(s client.FilesystemSnapshot) string { return prefix + s.Name })
}
