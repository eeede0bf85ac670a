package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// guesses are commands that people try, and the ones that do what they want.
var guesses = map[string]string{
	"cairn health":      "cairn status",
	"cairn kms":         "cairn key",
	"cairn s3":          "cairn bucket",
	"cairn tenant":      "cairn account",
	"cairn user":        "aws iam",
	"cairn mb":          "cairn bucket create",
	"cairn rb":          "cairn bucket delete",
	"cairn cat":         "aws --endpoint-url URL s3 cp",
	"cairn cp":          "aws --endpoint-url URL s3 cp",
	"cairn mv":          "aws --endpoint-url URL s3 mv",
	"cairn sync":        "aws --endpoint-url URL s3 sync",
	"cairn node create": "cairn join",
	"cairn node drain":  "cairn apply --drain NODE",
	"cairn disk delete": "cairn apply --drain DISK",
	"cairn disk drain":  "cairn apply --drain DISK",

	"cairn backup create":     "cairn backup DIR",
	"cairn backup list":       "cairn offsite list",
	"cairn backup show":       "cairn backup verify",
	"cairn backup restore":    "cairn restore",
	"cairn context create":    "cairn login",
	"cairn fs trash empty":    "cairn fs trash NAME --empty",
	"cairn fs trash restore":  "cairn fs restore",
	"cairn iam users":         "aws iam list-users",
	"cairn node token delete": "cairn node token revoke",
}

// impliedVerbs has, by the first word of a command's summary, the verbs that say what it does anyway.
var impliedVerbs = map[string][]string{
	"Create": {"create"},
	"List":   {"list", "show"},
	"Print":  {"list", "show"},
	"Search": {"list", "show"},
	"Show":   {"list", "show"},
}

// similarCommands returns the commands that a mistaken word after c may stand for.
func similarCommands(c *cobra.Command, word string) []string {
	verb := usualName(word)
	if meant := insteadOfVerb(c, verb); meant != "" {
		return []string{meant}
	}
	return append(namesakes(c, verb), similarSubcommands(c, word)...)
}

// insteadOfVerb returns the command that does what a verb after c asks for, or "". That is c itself
// if the verb is redundant, as in "cairn jobs list".
func insteadOfVerb(c *cobra.Command, verb string) string {
	first, _, _ := strings.Cut(c.Short, " ")
	if !onlyGroups(c) && slices.Contains(impliedVerbs[strings.TrimSuffix(first, ",")], verb) {
		return c.Parent().CommandPath() + " " + c.Use
	}
	return guesses[c.CommandPath()+" "+verb]
}

// namesakes returns the commands with a name that is right, but in another place: "cairn snapshot",
// "cairn fs mount". Short and everyday ones come first.
func namesakes(c *cobra.Command, name string) (paths []string) {
	for _, other := range slices.Concat(allCommands(c)[1:], c.Root().Commands()) {
		if other.Name() == name && other.IsAvailableCommand() {
			paths = append(paths, other.CommandPath())
		}
	}
	slices.SortStableFunc(paths, func(a, b string) int {
		x, y := strings.Fields(a), strings.Fields(b)
		return cmp.Or(len(x)-len(y), helpSectionOf(x[1])-helpSectionOf(y[1]))
	})
	return paths
}

func similarSubcommands(c *cobra.Command, word string) (paths []string) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() && slices.ContainsFunc(append([]string{sub.Name()}, sub.Aliases...), resembles(word)) {
			paths = append(paths, sub.CommandPath())
		}
	}
	return paths
}

// commandsForArgument returns the commands that the first argument of a failed command may stand for.
// Only the failure shows that it is a mistake: a volume can have the name "lst".
func commandsForArgument(c *cobra.Command, code int) []string {
	args := c.Flags().Args()
	switch {
	case code != exitUsage && code != exitNotFound, len(args) == 0:
		return nil
	case namesNoSubcommand(c, args): // unknownCommand has the suggestions
		return nil
	case c.ValidateArgs(args) != nil && c.ValidateArgs(args[1:]) == nil:
		if meant := insteadOfVerb(c, usualName(args[0])); meant != "" {
			return []string{meant}
		}
	}
	if meant := guesses[c.CommandPath()+" "+usualName(args[0])]; meant != "" { // as in "cairn backup list"
		return []string{meant}
	}
	if sub, _, _ := c.Find(args[:1]); sub != c { // see preferNameToVerb
		return nil
	}
	return similarSubcommands(c, args[0])
}

// resembles returns a test for the names that begin with a word, or that a typo makes into it.
func resembles(word string) func(name string) bool {
	letters := func(s string) []byte { return slices.Sorted(slices.Values([]byte(s))) }
	return func(name string) bool {
		// Cobra exports its measure of distance only through commands. It counts swapped letters as two edits.
		probe := cobra.Command{SuggestionsMinimumDistance: min(max(len(name), len(word))/3, 2)}
		probe.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
		return word != "" && len(probe.SuggestionsFor(word)) > 0 || slices.Equal(letters(word), letters(name))
	}
}

func didYouMean(choices []string) string {
	switch len(choices) {
	case 0:
		return ""
	case 1:
		return "\nDid you mean `" + choices[0] + "`?"
	}
	return "\nDid you mean one of these?\n  " + strings.Join(choices, "\n  ")
}

// usualName returns the first of a word's synonyms, or the word.
func usualName(word string) string {
	for _, names := range synonyms {
		if slices.Contains(names, word) {
			return names[0]
		}
	}
	return word
}
