package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEveryCommandIsInAHelpSection(t *testing.T) {
	for _, c := range newRootCommand(&global{}).Commands() {
		if c.IsAvailableCommand() && c.Name() != "version" {
			assert.NotEmpty(t, c.GroupID, "add %s to helpSections", c.Name())
		}
	}
}

func TestNounsTakeTheSameVerbs(t *testing.T) {
	for _, noun := range []string{"bucket", "volume", "fs", "account", "key", "target", "iam key", "bucket signer", "volume schedule", "volume retention", "volume snapshot", "fs snapshot"} {
		for typed, verb := range map[string]string{"add": "create", "ls": "list", "show": "show", "rm": "delete", "remove": "delete"} {
			assert.Equal(t, "cairn "+noun+" "+verb, findCommand(t, noun+" "+typed).CommandPath())
		}
	}
}

func TestHelpSuggestsTopics(t *testing.T) {
	var out strings.Builder
	Main([]string{"help", "volum"}, nil, &out, &out)
	assert.Contains(t, out.String(), "Did you mean `cairn volume`?")
}

func TestMistakesAreExplained(t *testing.T) {
	for line, want := range map[string]string{
		"stauts":                    "Did you mean `cairn status`?",
		"volumes list":              "Did you mean `cairn volume`?",
		"volume craete db --size 1": "Did you mean `cairn volume create`?",
		"volume create db --sise 1": "Did you mean `--size`?",
		"account remvoe acme":       "Did you mean `cairn account delete`?",
		"snapshot db":               "\n  cairn fs snapshot\n  cairn volume snapshot\n",
		"fs mount home /mnt":        "`cairn mount`",
		"fs snapshot rm snap-home":  "names no snapshot",
		"volume snapshot delete db": "names no snapshot",
		"node add":                  "`cairn join`",
		"disk rm 7":                 "`cairn apply --drain DISK`",
		"frobnicate":                "unknown command \"frobnicate\" for \"cairn\" (see `cairn --help`)\n",
		"plan --without a b --frob": "unknown flag: --frob",
		"volume resize db":          "\nUsage: cairn volume resize VOLUME SIZE",
		"status now":                "unexpected argument \"now\" (see `cairn status --help`)\nUsage: cairn status",
	} {
		var out, errw strings.Builder
		assert.Equal(t, exitUsage, Main(strings.Fields(line), nil, &out, &errw), line)
		assert.Contains(t, errw.String(), want, line)
		assert.Empty(t, out.String(), line)
	}
}
