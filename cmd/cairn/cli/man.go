package cli

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cairn-storage/cairn/internal/version"
)

// newManCommand returns the command with which deploy/install.sh generates the man pages.
func newManCommand() *cobra.Command {
	return &cobra.Command{
		Use: "man DIR", Short: "Write the man pages into a directory", Example: "  cairn man /usr/local/share/man/man1",
		Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			for name, text := range manPages(c.Root()) {
				if err := os.WriteFile(filepath.Join(args[0], name+".1"), []byte(text), 0o644); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

// manPages returns the page "cairn", and a page "cairn-NAME" for each top-level command that
// includes its subcommands.
func manPages(root *cobra.Command) map[string]string {
	pages := map[string]string{}
	index := newManPage("cairn", root)
	index.WriteString(".SH COMMANDS\n")
	for _, top := range root.Commands() {
		if !top.IsAvailableCommand() {
			continue
		}
		name := "cairn-" + top.Name()
		fmt.Fprintf(index, ".TP\n.BR %s (1)\n%s\n", roff(name), roff(top.Short))
		page := newManPage(name, top)
		if top.HasAvailableSubCommands() {
			page.WriteString(".SH COMMANDS\n")
			page.subcommands(top)
		}
		page.WriteString(".SH SEE ALSO\n.BR cairn (1)\nhas the options and exit codes of all commands.\n")
		pages[name] = page.String()
	}
	index.WriteString(".SH EXIT STATUS\n")
	for _, row := range exitTable {
		fmt.Fprintf(index, ".TP\n.B %d\n%s\n", row.Code, roff(row.Meaning))
	}
	pages["cairn"] = index.String()
	return pages
}

// manPage is roff source with the macros of man(7).
type manPage struct{ strings.Builder }

func newManPage(name string, c *cobra.Command) *manPage {
	p := &manPage{}
	fmt.Fprintf(p, ".TH %s 1 \"\" \"Cairn %s\" \"Cairn Manual\"\n.ad l\n.nh\n", strings.ToUpper(name), version.Release)
	fmt.Fprintf(p, ".SH NAME\n%s \\- %s\n.SH SYNOPSIS\n%s\n.SH DESCRIPTION\n", name, roff(c.Short), roff(c.UseLine()))
	p.describe(c, ".SH OPTIONS\n", ".SH EXAMPLES\n")
	return p
}

func (p *manPage) subcommands(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		if c.IsAvailableCommand() {
			fmt.Fprintf(p, ".SS %s\n", roff(strings.TrimSuffix(c.UseLine(), " [flags]")))
			p.describe(c, "", ".PP\nExamples:\n")
			p.subcommands(c)
		}
	}
}

// describe writes the help of c, with the given headings before its flags and its examples.
func (p *manPage) describe(c *cobra.Command, options, examples string) {
	for i, paragraph := range strings.Split(strings.TrimSpace(cmp.Or(c.Long, c.Short+".")), "\n\n") {
		if i > 0 {
			p.WriteString(".PP\n")
		}
		if strings.Contains("\n"+paragraph, "\n ") || strings.Contains(paragraph, "\t") {
			p.verbatim(paragraph)
		} else {
			p.WriteString(roff(paragraph) + "\n")
		}
	}
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		value, usage := pflag.UnquoteUsage(f)
		switch f.DefValue {
		case "", "0", "0s", "false", "[]":
		default:
			usage += " (default " + strings.ReplaceAll(f.DefValue, ",", ", ") + ")" // a long list must wrap
		}
		fmt.Fprintf(p, "%s.TP\n\\fB%s\\fR \\fI%s\\fR\n%s\n", options, roff(name), roff(value), roff(usage))
		options = ""
	})
	if c.Example != "" {
		p.WriteString(examples)
		p.verbatim(c.Example)
	}
}

func (p *manPage) verbatim(text string) { fmt.Fprintf(p, ".nf\n%s\n.fi\n", roff(text)) }

// roff escapes text, so that it is printed as it is and can be pasted into a shell.
func roff(text string) string {
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == '.' && (i == 0 || text[i-1] == '\n'):
			b.WriteString(`\&.`)
		case r == '-':
			b.WriteString(`\-`)
		case r == '\\':
			b.WriteString(`\e`)
		case r == '\'':
			b.WriteString(`\(aq`)
		case r == '"':
			b.WriteString(`\(dq`)
		case r == '`':
			b.WriteString(`\(ga`)
		case r == '~':
			b.WriteString(`\(ti`)
		case r > '~':
			fmt.Fprintf(&b, `\[u%04X]`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
