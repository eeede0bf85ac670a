package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// helpSections group the top-level commands by task, the everyday ones first.
var helpSections = []struct{ title, commands string }{
	{"Everyday commands:", "dev status bucket volume fs mount umount"},
	{"Access commands:", "login logout context account iam key audit ca"},
	{"Monitoring commands:", "doctor top trace jobs scrub metrics ready probe support-bundle"},
	{"Cluster commands:", "server join config node disk zone plan apply upgrade metadata"},
	{"Backup and transfer commands:", "offsite backup restore recover migrate target"},
	{"Planning and testing commands:", "bench simulate durability chaos"},
	{"Kubernetes commands:", "csi operator"},
}

// helpSectionOf returns the index in helpSections of a top-level command, or -1.
func helpSectionOf(name string) int {
	for i, section := range helpSections {
		if slices.Contains(strings.Fields(section.commands), name) {
			return i
		}
	}
	return -1
}

// synonyms are names of which a command accepts all, if it has one of them.
var synonyms = [][]string{
	{"create", "add"},
	{"list", "ls"},
	{"show", "get", "describe", "info"},
	{"delete", "rm", "remove"},
	{"fs", "filesystem"},
	{"umount", "unmount"},
}

// applyConventions gives all commands their common behavior. It goes by their names and by the
// placeholders in their usage lines, so a new command needs nothing but a place in helpSections.
func applyConventions(g *global, root *cobra.Command) {
	for _, section := range helpSections {
		root.AddGroup(&cobra.Group{ID: section.title, Title: section.title})
		for _, c := range root.Commands() {
			if slices.Contains(strings.Fields(section.commands), c.Name()) {
				c.GroupID = section.title
			}
		}
	}
	for _, c := range allCommands(root) {
		addSnapshotVerbs(g, c)
	}
	root.SetFlagErrorFunc(explainFlagError)
	shortenBoolFlags(root)
	for _, c := range allCommands(root) {
		addSynonyms(c)
		explainArgErrors(c)
		acceptBucketURL(c)
		addCompletion(g, c)
	}
}

// allCommands returns c and all commands below it, including hidden ones.
func allCommands(c *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		all = append(all, allCommands(sub)...)
	}
	return all
}

func addSynonyms(c *cobra.Command) {
	i := slices.IndexFunc(synonyms, func(names []string) bool { return slices.Contains(names, c.Name()) })
	if i < 0 {
		return
	}
	for _, name := range synonyms[i] {
		taken := func(sibling *cobra.Command) bool { return sibling.Name() == name || sibling.HasAlias(name) }
		if !slices.ContainsFunc(c.Parent().Commands(), taken) {
			c.Aliases = append(c.Aliases, name)
		}
	}
}

// placeholder returns the word of a command's usage line for argument i, without the brackets of
// an optional one. It is empty if a flag comes before that word.
func placeholder(c *cobra.Command, i int) string {
	use, _, _ := strings.Cut(strings.ReplaceAll(c.Use, " | ", "|"), " --")
	words := strings.Fields(use)[1:]
	if i >= len(words) {
		return ""
	}
	return strings.Trim(words[i], "[]{}")
}

// acceptBucketURL lets a first argument BUCKET be written as s3://BUCKET.
func acceptBucketURL(c *cobra.Command) {
	run := c.RunE
	if placeholder(c, 0) != "BUCKET" {
		return
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) > 0 {
			args[0] = bucketArg(args[0])
		}
		return run(c, args)
	}
}
