package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/server/console/ui"
)

// sh returns a command line for bash or zsh. program is written as it is, and each argument is
// quoted. An argument is a string, or a []string of several.
func sh(program string, args ...any) string {
	words := []string{program}
	for _, arg := range args {
		several, ok := arg.([]string)
		if !ok {
			several = []string{fmt.Sprint(arg)}
		}
		for _, word := range several {
			words = append(words, quote(word))
		}
	}
	return strings.Join(words, " ")
}

// script joins the commands that are not empty.
func script(commands ...string) string { return joined(commands, "\n") }

// allOf is [script] for commands each of which runs only if the one before has succeeded.
func allOf(commands ...string) string { return joined(commands, " &&\n") }

func joined(commands []string, separator string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(commands), func(c string) bool { return c == "" }), separator)
}

// ifAny runs one command if a probe succeeds, and otherwise another. Probes print nothing.
func ifAny(probes []string, then, otherwise string) string {
	const silent = " >/dev/null 2>&1"
	return "if " + strings.Join(probes, silent+" ||\n") + silent + "; then " + then + "; else\n" + otherwise + "; fi"
}

// unlessTaken fails in place of a command if a probe finds that a name exists.
func unlessTaken(command string, probes ...string) string {
	if len(probes) == 0 {
		return command
	}
	return ifAny(probes, "echo 'Nothing was changed: the name is taken.' >&2; false", command)
}

// flag returns a flag with its value, or nothing for a zero value. true is a flag without a value.
func flag[T comparable](name string, value T) []string {
	var zero T
	switch text := fmt.Sprint(value); {
	case value == zero:
		return nil
	case any(value) == true:
		return []string{name}
	case strings.HasPrefix(text, "-"):
		return []string{name + "=" + text}
	default:
		return []string{name, text}
	}
}

var plainWord = regexp.MustCompile(`^[\w/.:@%+,-][\w/.:@%+,=-]*$`)

func quote(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	if ui.Visible(word) == word {
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	var b strings.Builder
	for _, c := range []byte(word) {
		if c < ' ' || c > '~' || c == '\'' || c == '\\' {
			fmt.Fprintf(&b, `\x%02x`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return "$'" + b.String() + "'"
}

// compact returns a JSON document on one line, or the text unchanged if it is none.
func compact(document string) string {
	var b bytes.Buffer
	if json.Compact(&b, []byte(document)) != nil {
		return document
	}
	return b.String()
}

// indented is the opposite of compact.
func indented(document string) string {
	var b bytes.Buffer
	if json.Indent(&b, []byte(document), "", "  ") != nil {
		return document
	}
	return b.String()
}

// cliJSON returns one of the SDK's structures as the AWS CLI reads it: without its unset fields.
func cliJSON(value any) string {
	var tree any
	encoded, _ := json.Marshal(value) // they have only plain fields
	_ = json.Unmarshal(encoded, &tree)
	var prune func(any)
	prune = func(node any) {
		switch n := node.(type) {
		case []any:
			for _, child := range n {
				prune(child)
			}
		case map[string]any:
			for name, child := range n {
				if prune(child); child == nil || child == "" && name != "Prefix" && name != "Value" {
					delete(n, name)
				}
			}
		}
	}
	prune(tree)
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(tree)
	return strings.TrimSpace(b.String())
}
