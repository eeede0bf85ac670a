package compat

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const surfaceFile = "surface.txt"

// surface is what programs can depend on. It maps a subject to a set of items, and is stored as
// one line per subject. The first word of a subject is its kind:
//
//	command cairn volume create: --encrypted --size=  flags; "=" marks one that takes a value
//	settings file: name s3_tls.cert disks[].path      also "settings environment"
//	route GET /v1/volumes/{volume}:
//	output cairn volume show: .id:string              what a command prints with --json
//	reply GET /v1/volumes/{volume}: .id:string        what a route returns
//	mounted output cairn umount: .ok:bool             the same two, from steps that need FUSE
//	metric cairn_files_call_seconds: histogram call=  type and labels
//	struct admin.Volume: id name                      JSON fields in the source, optional ones too
//	go Range: struct Name=string                      an exported name of package client, and its type
//	chart cluster.replicas: integer                   a value of the Helm chart, and what it accepts
type surface map[string]map[string]bool

func (s surface) add(subject string, items ...string) {
	if s[subject] == nil {
		s[subject] = map[string]bool{}
	}
	for _, item := range items {
		s[subject][item] = true
	}
}

func (s surface) items(subject string) []string { return slices.Sorted(maps.Keys(s[subject])) }

// names returns the subjects of one kind, without the kind.
func (s surface) names(kind string) (names []string) {
	for _, subject := range slices.Sorted(maps.Keys(s)) {
		if name, ok := strings.CutPrefix(subject+" ", kind+" "); ok {
			names = append(names, strings.TrimSpace(name))
		}
	}
	return names
}

// only returns the subjects of the given kinds.
func (s surface) only(kinds ...string) surface {
	part := maps.Clone(s)
	maps.DeleteFunc(part, func(subject string, _ map[string]bool) bool {
		return !slices.Contains(kinds, strings.Fields(subject)[0])
	})
	return part
}

// missingFrom lists what s has and other lacks.
func (s surface) missingFrom(other surface) (missing []string) {
	for _, subject := range slices.Sorted(maps.Keys(s)) {
		if other[subject] == nil {
			missing = append(missing, subject)
			continue
		}
		for _, item := range s.items(subject) {
			if !other[subject][item] {
				missing = append(missing, subject+": "+item)
			}
		}
	}
	return missing
}

// breaks are the items of the previous release that are gone, each with the words that announce that
// in the changelog.
var breaks = []struct{ subject, item, announcement string }{
	{"struct cli.topFrame", "note", "The field `note` of `cairn top --json`"},
}

// readSurface returns what a release had, except for the breaks.
func readSurface(t *testing.T, r release) surface {
	t.Helper()
	text, err := os.ReadFile(r.file(surfaceFile))
	require.NoError(t, err)
	s := surface{}
	for line := range strings.Lines(string(text)) {
		if subject, items, _ := strings.Cut(line, ":"); !strings.HasPrefix(line, "#") {
			s.add(subject, strings.Fields(items)...)
		}
	}
	changelog, err := os.ReadFile(filepath.Join(repository, "CHANGELOG.md"))
	require.NoError(t, err)
	for _, b := range breaks {
		require.True(t, s[b.subject][b.item], "the release has no %s: %s", b.subject, b.item)
		require.True(t, strings.Contains(string(changelog), b.announcement), "the changelog must say: %s", b.announcement)
		delete(s[b.subject], b.item)
	}
	for _, kind := range []string{"command", "settings", "route", "output", "reply", "mounted", "metric", "struct"} {
		require.NotEmpty(t, s.only(kind), "%s has no %s", r.file(surfaceFile), kind)
	}
	return s
}

func recordSurface(t *testing.T, r release, binary, sourceDir string) {
	offline := cli{binary: binary, dir: t.TempDir()}
	src := parseSource(t, sourceDir)
	all := surface{}
	listCommands(t, offline, all, "cairn")
	all.add("settings file", src.settings("config.Config", "")...)
	all.add("settings environment", documentedVariables(t, sourceDir)...)
	for _, route := range src.routes {
		all.add("route " + route)
	}
	maps.Copy(all, src.publicStructs())
	maps.Copy(all, clientAPI(t, sourceDir))
	maps.Copy(all, chartValues(t, sourceDir))

	s := newSession(t, binary, binary, all)
	s.optional = src.optional
	steps := readSteps(t, r)
	s.run(steps)
	maps.Copy(all, s.seen)
	require.False(t, t.Failed())
	require.Empty(t, uncovered(all, steps), "add steps to %s", r.file(sessionFile))
	require.Subset(t, all.names("metric"), documentedMetrics(t, sourceDir), "the session must bring out every metric")

	text := "# Written by TestRecord from the release itself. Do not edit.\n"
	for _, subject := range slices.Sorted(maps.Keys(all)) {
		text += fmt.Sprintln(strings.Join(append([]string{subject + ":"}, all.items(subject)...), " "))
	}
	require.NoError(t, os.WriteFile(r.file(surfaceFile), []byte(text), 0o644))
}

// requireKept runs a check on the recorded surface plus some inventions that no version has. The
// check must report exactly the inventions, which shows on every run that it can fail.
func requireKept(t *testing.T, recorded surface, inventions []string, missing func(want surface) []string) {
	t.Helper()
	want := surface{}
	for subject := range recorded {
		want.add(subject, recorded.items(subject)...)
	}
	for _, invention := range inventions {
		subject, item, _ := strings.Cut(invention, ": ")
		want.add(subject, strings.Fields(item)...)
	}
	got := missing(want)
	lost := slices.DeleteFunc(slices.Clone(got), func(m string) bool { return slices.Contains(inventions, m) })
	if len(lost) > 0 {
		t.Fatalf("the release had these, and today's version does not:\n%s", strings.Join(lost, "\n"))
	}
	require.ElementsMatch(t, inventions, got, "the check overlooks what is missing")
}

func TestCommandsAndFlagsExist(t *testing.T) {
	t.Parallel()
	inventions := []string{
		"command cairn invented", "command cairn volume invented", "command cairn status invented",
		"command cairn status: --invented", "command cairn status: -Z",
		"command cairn volume create: --size", "command cairn volume create: --encrypted=",
	}
	requireKept(t, readSurface(t, previous).only("command"), inventions, func(want surface) []string {
		return want.missingFrom(probeCommands(t, cli{binary: today, dir: t.TempDir()}, want))
	})
}

func TestSettingsExist(t *testing.T) {
	inventions := []string{
		"settings file: invented", "settings file: s3_tls.invented", "settings file: disks[].invented",
		"settings environment: CAIRN_INVENTED",
	}
	requireKept(t, readSurface(t, previous).only("settings"), inventions, func(want surface) []string {
		return want.missingFrom(probeSettings(t, cli{binary: today, dir: t.TempDir()}, want))
	})
}

// TestJSONStructsExist covers the fields that a session does not bring out: those of requests,
// and those that appear only during a repair or a failure.
func TestJSONStructsExist(t *testing.T) {
	t.Parallel()
	src := parseSource(t, repository)
	inventions := []string{"struct health.Status: invented"}
	requireKept(t, readSurface(t, previous).only("struct"), inventions, func(want surface) []string {
		return want.missingFrom(src.closestStructs(want))
	})
}

// TestSession checks exit codes, JSON output, admin routes and their replies, and metrics.
func TestSession(t *testing.T) {
	t.Parallel()
	recorded := readSurface(t, previous)
	s := newSession(t, today, today, recorded)
	s.run(readSteps(t, previous))
	inventions := []string{
		"output cairn volume show: .invented:string", "output cairn volume show: .size_gib:string",
		"reply GET /v1/status: .space.invented:number",
		"route GET /v1/invented", "route PUT /v1/volumes/{volume}",
		"metric cairn_invented_total", "metric cairn_files_call_seconds: invented=",
	}
	requireKept(t, recorded.only(append(sessionKinds(), "route")...), inventions, func(want surface) []string {
		s.admin.probeRoutes(t, s.seen, want.names("route"))
		return want.missingFrom(s.seen)
	})
}
