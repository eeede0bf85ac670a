package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	beginGenerated = "<!-- Generated from the code up to the end marker. Run: UPDATE_DOCS=1 go test ./cmd/cairn/cli -run TestCLIReference -->\n"
	endGenerated   = "<!-- End of the generated part. -->\n"
)

// TestCLIReference compares the generated part of docs/reference/cli.md with the
// command tree, or rewrites it if UPDATE_DOCS=1. The JSON section after it is
// written by hand and must name every command.
func TestCLIReference(t *testing.T) {
	path := filepath.Join("..", "..", "..", "docs", "reference", "cli.md")
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	head, rest, _ := strings.Cut(string(page), beginGenerated)
	got, tail, ok := strings.Cut(rest, endGenerated)
	require.True(t, ok, "%s lacks the markers of the generated part", path)

	root := newRootCommand(&global{})
	if want := renderReference(root); os.Getenv("UPDATE_DOCS") == "1" {
		require.NoError(t, os.WriteFile(path, []byte(head+beginGenerated+want+endGenerated+tail), 0o644))
	} else {
		assert.Equal(t, want, got, "%s is out of date: run this test with UPDATE_DOCS=1", path)
	}
	for _, c := range visibleCommands(root) {
		if !isGroup(c) {
			assert.True(t, strings.Contains(tail, "`"+commandName(c)+"`"), "%s does not document the JSON of %s", path, c.CommandPath())
		}
	}
}

// isGroup reports whether c only holds subcommands. A command that has
// subcommands and also does something itself has flags of its own.
func isGroup(c *cobra.Command) bool {
	return !c.HasParent() || c.HasSubCommands() && !c.LocalNonPersistentFlags().HasAvailableFlags() // the root has --version
}

func commandName(c *cobra.Command) string { return strings.TrimPrefix(c.CommandPath(), "cairn ") }

func renderReference(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("\n## Exit codes\n\n| Code | Meaning |\n|---|---|\n")
	for _, row := range exitTable {
		fmt.Fprintf(&b, "| %d | %s |\n", row.Code, row.Meaning)
	}
	b.WriteString("\n## Commands\n")
	for _, top := range root.Commands() {
		if !top.IsAvailableCommand() {
			continue
		}
		fmt.Fprintf(&b, "\n### %s\n\n", top.CommandPath())
		seen := map[string]string{}
		for _, c := range visibleCommands(top) {
			switch {
			case !isGroup(c):
				use := strings.Replace(c.Parent().CommandPath()+" "+c.Use, " [flags]", "", 1)
				fmt.Fprintf(&b, "- `%s`: %s.\n", use, c.Short)
			case c.HasAvailablePersistentFlags():
				fmt.Fprintf(&b, "- All `%s` commands:\n", c.CommandPath())
			}
			renderFlags(&b, c, seen)
		}
	}
	return b.String() + "\n"
}

// renderFlags lists the flags of c. Flags that an earlier command of the section
// has too refer to that command; seen maps their descriptions to its name.
func renderFlags(b *strings.Builder, c *cobra.Command, seen map[string]string) {
	var sources []string
	repeated := map[string][]string{}
	hasSettings := false
	for _, f := range visibleFlags(c) {
		line := describeFlag(f)
		_, isSetting := f.Value.(*settingFlag)
		switch source := seen[line]; {
		case isSetting:
			hasSettings = true
		case source == "":
			seen[line] = commandName(c)
			fmt.Fprintf(b, "  - %s\n", line)
		default:
			if repeated[source] == nil {
				sources = append(sources, source)
			}
			repeated[source] = append(repeated[source], "`--"+f.Name+"`")
		}
	}
	for _, source := range sources {
		fmt.Fprintf(b, "  - %s: as for `%s`\n", strings.Join(repeated[source], ", "), source)
	}
	if hasSettings {
		b.WriteString("  - one flag for each [setting](config.md)\n")
	}
}

func describeFlag(f *pflag.Flag) string {
	placeholder, usage := pflag.UnquoteUsage(f)
	name := "--" + f.Name
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if placeholder != "" {
		name += " " + placeholder
	}
	if printsDefault(f) {
		usage += " (default " + strings.ReplaceAll(strings.Trim(f.DefValue, "[]"), ",", ", ") + ")"
	}
	return "`" + name + "`: " + usage
}
