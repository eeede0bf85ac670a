package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

// addSnapshotVerbs gives "volume snapshot" and "fs snapshot" the verbs of the other resources.
func addSnapshotVerbs(g *global, c *cobra.Command) {
	switch c.CommandPath() {
	case "cairn volume snapshot":
		c.AddCommand(
			asVerb(newVolumeSnapshotCommand(g), "create VOLUME", "cairn volume snapshot create db --name monday"),
			asVerb(newVolumeSnapshotsCommand(g), "list [VOLUME]", "cairn volume snapshot list db"),
			volumeSnapshotListing.showCommand(g, "VOLUME@SNAPSHOT", "Show a snapshot", "cairn volume snapshot show db@monday"),
			asVerb(snapshotDeletion(newVolumeDeleteCommand(g), isSnapshot), "delete VOLUME@SNAPSHOT", "cairn volume snapshot delete db@monday"),
		)
	case "cairn fs snapshot":
		c.AddCommand(
			asVerb(newFSSnapshotCommand(g), "create NAME", "cairn fs snapshot create home --name monday"),
			asVerb(newFSSnapshotsCommand(g), "list NAME", "cairn fs snapshot list home"),
			newFSSnapshotShowCommand(g),
			asVerb(snapshotDeletion(newFSDeleteCommand(g), isFSSnapshot), "delete NAME@SNAPSHOT", "cairn fs snapshot delete home@monday"),
		)
	}
}

func asVerb(c *cobra.Command, use, example string) *cobra.Command {
	c.Use = use
	c.Example = "  " + example
	return c
}

func isFSSnapshot(name string) bool { return strings.Contains(name, "@") }

func oneSnapshot(valid func(string) bool) cobra.PositionalArgs {
	return cobra.MatchAll(cobra.ExactArgs(1), func(_ *cobra.Command, args []string) error {
		if !valid(args[0]) {
			return usagef("%q names no snapshot", args[0])
		}
		return nil
	})
}

// snapshotDeletion keeps a delete command from deleting a volume or filesystem.
func snapshotDeletion(c *cobra.Command, valid func(string) bool) *cobra.Command {
	c.Short = "Delete a snapshot"
	c.Long = ""
	c.Args = oneSnapshot(valid)
	c.Flag("force").Hidden = true
	return c
}

func newFSSnapshotShowCommand(g *global) *cobra.Command {
	var filesystem string
	l := fsSnapshotListing
	l.fetch = func(q query) ([]client.FilesystemSnapshot, error) {
		return q.api.ListFilesystemSnapshots(q.ctx, filesystem)
	}
	l.names = func(s *client.FilesystemSnapshot) []string { return []string{filesystem + "@" + s.Name} }
	c := l.showCommand(g, "NAME@SNAPSHOT", "Show a snapshot", "cairn fs snapshot show home@monday")
	c.Args = oneSnapshot(isFSSnapshot)
	c.PreRun = func(_ *cobra.Command, args []string) { filesystem, _, _ = strings.Cut(args[0], "@") }
	return c
}

// preferNameToVerb keeps the meaning of "snapshot list" for a volume or filesystem with the name "list".
// A verb without an argument counts as a verb only if nothing has that name.
func preferNameToVerb(root *cobra.Command, args []string) {
	verb, _, err := root.Find(args)
	if err != nil || !verb.HasParent() || verb.Parent().Name() != "snapshot" || !isBareVerb(args) {
		return
	}
	snapshot := verb.Parent()
	snapshot.RemoveCommand(snapshot.Commands()...)
	take := snapshot.RunE
	snapshot.RunE = func(c *cobra.Command, args []string) error {
		err := take(c, args)
		if exitCode(err) != exitNotFound {
			return err
		}
		snapshot.AddCommand(verb)
		if err := verb.ValidateArgs(nil); err != nil {
			return err
		}
		return verb.RunE(c, nil)
	}
}

// isBareVerb reports whether a command line with a verb is also valid as "snapshot NAME".
func isBareVerb(args []string) bool {
	root := newRootCommand(&global{}) // parsing changes the flags
	verb, _, _ := root.Find(args)
	verb.Parent().RemoveCommand(verb)
	snapshot, rest, err := root.Find(args)
	return err == nil && snapshot.ParseFlags(rest) == nil && snapshot.Flags().NArg() == 1
}
