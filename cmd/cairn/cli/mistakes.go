package cli

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// explainArgErrors makes mistakes in arguments usage errors, with a suggestion or the usage line.
func explainArgErrors(c *cobra.Command) {
	check := c.Args
	if check == nil {
		return
	}
	c.Args = func(c *cobra.Command, args []string) error {
		err := check(c, args)
		if err == nil {
			return nil
		}
		if namesNoSubcommand(c, args) {
			return unknownCommand(c, args[0])
		}
		problem := strings.ReplaceAll(strings.TrimSpace(err.Error()), "\n", " ")
		if strings.HasPrefix(problem, "unknown command") {
			problem = fmt.Sprintf("unexpected argument %q", args[0])
		}
		problem = strings.NewReplacer(" 1 arg(s)", " 1 argument", "arg(s)", "arguments").Replace(problem)
		return usagef("%s (see `%s --help`)\nUsage: %s", problem, c.CommandPath(), c.UseLine())
	}
}

// namesNoSubcommand reports whether c was left with a word that can only be meant as a subcommand.
func namesNoSubcommand(c *cobra.Command, args []string) bool {
	return len(args) > 0 && c.HasSubCommands() && placeholder(c, 0) == ""
}

// renamed has the current name of each flag and command that release 0.4.0 stopped accepting.
var renamed = map[string]string{
	"--found":          "--bootstrap",
	"--era":            "--generation",
	"--patience":       "--heal-timeout",
	"--fill":           "--utilization",
	"--user":           "--account",
	"cairn scrub pace": "cairn scrub throttle",
	"cairn iam user":   "cairn account",
}

func unknownCommand(c *cobra.Command, word string) error {
	current := renamed[c.CommandPath()+" "+word]
	if current != "" {
		return usagef("unknown command %q for %q; use `%s`", word, c.CommandPath(), current)
	}
	return usagef("unknown command %q for %q (see `%[2]s --help`)%s", word, c.CommandPath(), didYouMean(similarCommands(c, word)))
}

func explainFlagError(c *cobra.Command, err error) error {
	if args := c.Flags().Args(); namesNoSubcommand(c, args) && c.ValidateArgs(args) != nil {
		return unknownCommand(c, args[0]) // the flag may belong to the command that was meant
	}
	var similar []string
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		current := renamed["--"+unknown.GetSpecifiedName()]
		if c.Flag(strings.TrimPrefix(current, "--")) != nil {
			return usagef("%w; use `%s`", err, current)
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && resembles(unknown.GetSpecifiedName())(f.Name) {
				similar = append(similar, "--"+f.Name)
			}
		})
	}
	return usagef("%w (see `%s --help`)%s", err, c.CommandPath(), didYouMean(similar))
}

// suggestHelpTopics makes "help" respond to a mistaken command with suggestions.
func suggestHelpTopics(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	show := help.Run
	help.Run = nil
	help.RunE = func(c *cobra.Command, args []string) error {
		topic, rest, err := root.Find(args)
		if err == nil && namesNoSubcommand(topic, rest) {
			return unknownCommand(topic, rest[0])
		}
		show(c, args)
		return nil
	}
}

var missingKind = regexp.MustCompile(`: not found \[([\w-]+)\]$`)

// listCommands are by the code that the cluster gives for a missing resource.
var listCommands = map[string]string{"volume": "volume list", "filesystem": "fs list", "bucket": "bucket list"}

// errorText puts words in place of a bare cancellation, and of the code at the end of a "not found".
func errorText(err error) string {
	text := err.Error()
	if text == context.Canceled.Error() {
		return "interrupted; a change that had begun may still complete, so check before you repeat it"
	}
	m := missingKind.FindStringSubmatch(text)
	if m == nil {
		return text
	}
	text = strings.TrimSuffix(text, m[0]) + ": not found"
	if list := listCommands[m[1]]; list != "" {
		return text + " (see `cairn " + list + "`)"
	}
	return text + " (no such " + m[1] + ")"
}
