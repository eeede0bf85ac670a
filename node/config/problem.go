package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Problem is one mistake in a configuration. It is also the JSON of `cairn config check`.
type Problem struct {
	Setting string `json:"setting,omitempty"` // its path, such as "disks[1].class"
	// Source is the file, variable or flag that has the mistake. It is empty for a missing setting.
	Source  string `json:"source,omitempty"`
	Line    int    `json:"line,omitempty"` // in the file
	Message string `json:"message"`
	Warning bool   `json:"warning"` // the node starts in spite of it

	cause error
}

// Error returns the problem as compilers print theirs.
func (p Problem) Error() string {
	text := p.Message
	if p.Warning {
		text = "warning: " + text
	}
	switch {
	case p.Line > 0:
		return fmt.Sprintf("%s:%d: %s", p.Source, p.Line, text)
	case p.Source != "":
		return p.Source + ": " + text
	}
	return text
}

// Unwrap returns the error of the operating system, if the file could not be read.
func (p Problem) Unwrap() error { return p.cause }

// Problems are all mistakes in a configuration.
type Problems []Problem

func (ps *Problems) addf(setting, format string, args ...any) {
	*ps = append(*ps, Problem{Setting: setting, Message: fmt.Sprintf(format, args...)})
}

// Err joins the problems that are not warnings.
func (ps Problems) Err() error {
	var errs []error
	for _, p := range ps {
		if !p.Warning {
			errs = append(errs, p)
		}
	}
	return errors.Join(errs...)
}

// Warnings returns the others.
func (ps Problems) Warnings() Problems {
	return slices.DeleteFunc(slices.Clone(ps), func(p Problem) bool { return !p.Warning })
}

// origin is where a value came from.
type origin struct {
	source string
	line   int
}

// origins has the origin of each setting, section and list item that was given, by its path.
type origins map[string]origin

// addYAML records the lines of everything below a node.
func (o origins) addYAML(file, path string, n *yaml.Node) {
	for i, child := range n.Content {
		switch {
		case n.Kind == yaml.DocumentNode:
			o.addYAML(file, path, child)
		case n.Kind == yaml.SequenceNode:
			item := fmt.Sprintf("%s[%d]", path, i)
			o[item] = origin{file, child.Line}
			o.addYAML(file, item, child)
		case i%2 == 0:
			key := strings.TrimPrefix(path+"."+child.Value, ".")
			o[key] = origin{file, child.Line}
			o.addYAML(file, key, n.Content[i+1])
		}
	}
}

// override records a value that replaces the file's, with all its items.
func (o origins) override(path, source string) {
	for p := range o {
		if strings.HasPrefix(p, path+"[") {
			delete(o, p)
		}
	}
	o[path] = origin{source: source}
}

// locate gives each problem the origin of its setting, or of the nearest section around it, and
// sorts the problems by line.
func (o origins) locate(ps Problems) {
	for i := range ps {
		p := &ps[i]
		for path := p.Setting; path != "" && p.Source == ""; path = path[:max(strings.LastIndexAny(path, ".["), 0)] {
			p.Source, p.Line = o[path].source, o[path].line
		}
	}
	slices.SortStableFunc(ps, func(a, b Problem) int { return cmp.Compare(uint(a.Line-1), uint(b.Line-1)) })
}
