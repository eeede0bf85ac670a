package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

var (
	commandSection = regexp.MustCompile(`(?m)^[A-Z][a-z ]* [Cc]ommands:\n(?:  .*\n)+`)
	subcommandLine = regexp.MustCompile(`(?m)^  ([a-z][\w-]*) `)
	flagLine       = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[\w-]+)( \S)?`)
	usageLine      = regexp.MustCompile(`(?m)^Usage:\n  (cairn(?: [a-z][\w-]*\b)*)(?: |$)`)
	firstQuoted    = regexp.MustCompile(`(?m)^[^"\n]*"([^"]*)"`)
)

// help returns the help of a command, which is given with the leading "cairn".
func help(t *testing.T, c cli, command string, flags ...string) result {
	return c.try(t, append(append(strings.Fields(command)[1:], "--help"), flags...)...)
}

// section returns the paragraph of a help text below a heading.
func section(text, heading string) string {
	_, rest, _ := strings.Cut(text, "\n"+heading+":\n")
	paragraph, _, _ := strings.Cut(rest, "\n\n")
	return paragraph
}

func flagsInHelp(text string) (flags []string) {
	for _, m := range flagLine.FindAllStringSubmatch(section(text, "Flags")+"\n"+section(text, "Global Flags"), -1) {
		for _, name := range m[1:3] {
			if name != "" && m[3] != "" {
				flags = append(flags, name+"=")
			} else if name != "" {
				flags = append(flags, name)
			}
		}
	}
	return flags
}

// listCommands adds a command and all below it, as the help shows them.
func listCommands(t *testing.T, c cli, into surface, command string) {
	h := help(t, c, command)
	require.Zero(t, h.exit, h.stderr)
	into.add("command "+command, flagsInHelp(h.stdout)...)
	sections := strings.Join(commandSection.FindAllString(h.stdout, -1), "")
	for _, m := range subcommandLine.FindAllStringSubmatch(sections, -1) {
		listCommands(t, c, into, command+" "+m[1])
	}
}

// probeCommands returns the commands and flags of want that a binary accepts. Old spellings may
// be hidden from the help, so it tries those that it does not find there. With --help, nothing runs.
func probeCommands(t *testing.T, c cli, want surface) surface {
	found := surface{}
	for _, command := range want.names("command") {
		// For an unknown subcommand, cobra prints the help of the parent. For an alias it prints
		// another name, so only the depth is compared.
		h := help(t, c, command)
		usage := usageLine.FindStringSubmatch(h.stdout)
		if h.exit != 0 || usage == nil || len(strings.Fields(usage[1])) < len(strings.Fields(command)) {
			continue
		}
		subject := "command " + command
		found.add(subject, flagsInHelp(h.stdout)...)
		for _, flag := range want.items(subject) {
			if found[subject][flag] {
				continue
			}
			name := strings.TrimSuffix(flag, "=")
			if r := help(t, c, command, name); r.exit == 0 {
				found.add(subject, name)
			} else if strings.Contains(r.stderr, "flag needs an argument") {
				found.add(subject, name+"=")
			}
		}
	}
	return found
}

// probeSettings returns the settings of want that `cairn server` knows. It sets them all to
// nothing, so the server rejects the configuration, and names every unknown setting as it does.
func probeSettings(t *testing.T, c cli, want surface) surface {
	config := map[string]any{}
	for _, path := range want.items("settings file") {
		setNothing(config, path)
	}
	text, err := yaml.Marshal(config)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(c.dir, "node.yaml"), text, 0o600))
	var env []string
	for _, name := range want.items("settings environment") {
		env = append(env, name+"=")
	}
	unknown := map[string]bool{}
	for _, r := range []result{c.try(t, "server", "--config", "node.yaml"), c.with(env...).try(t, "server")} {
		require.Equal(t, 2, r.exit, r.stderr)
		for _, m := range firstQuoted.FindAllStringSubmatch(r.stderr, -1) {
			unknown[strings.ReplaceAll(m[1], "[0]", "[]")] = true
		}
	}
	found := surface{}
	for subject := range want {
		for _, name := range want.items(subject) {
			parent, _, _ := strings.Cut(name, ".")
			if !unknown[name] && !unknown[strings.TrimSuffix(parent, "[]")] {
				found.add(subject, name)
			}
		}
	}
	return found
}

// setNothing sets a path such as s3_tls.cert or disks[].path to null.
func setNothing(config map[string]any, path string) {
	head, rest, nested := strings.Cut(path, ".")
	name, list := strings.CutSuffix(head, "[]")
	switch {
	case !nested:
		config[name] = nil
	case list:
		if config[name] == nil {
			config[name] = []map[string]any{{}}
		}
		setNothing(config[name].([]map[string]any)[0], rest)
	default:
		if config[name] == nil {
			config[name] = map[string]any{}
		}
		setNothing(config[name].(map[string]any), rest)
	}
}
