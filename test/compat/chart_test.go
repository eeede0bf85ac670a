package compat

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// schema is the part of JSON Schema that the chart's values.schema.json uses.
type schema struct {
	Ref         string `json:"$ref"`
	Type        any    // a name, or a list of them
	Enum        []any
	Properties  map[string]*schema
	Items       *schema
	Definitions map[string]*schema
}

// chartValues returns the values that the Helm chart accepts. Its schema rejects all others.
func chartValues(t *testing.T, root string) surface {
	top := readJSON[schema](t, filepath.Join(root, "deploy", "helm", "cairn", "values.schema.json"))
	values := surface{}
	var walk func(at string, s *schema)
	walk = func(at string, s *schema) {
		if s.Ref != "" {
			s = top.Definitions[path.Base(s.Ref)]
		}
		subject := "chart " + strings.TrimPrefix(at, ".")
		if s.Type != nil {
			values.add(subject, strings.Fields(strings.Trim(fmt.Sprint(s.Type), "[]"))...)
		}
		for _, choice := range s.Enum {
			values.add(subject, fmt.Sprint("=", choice))
		}
		for name, property := range s.Properties {
			walk(at+"."+name, property)
		}
		if s.Items != nil {
			walk(at+"[]", s.Items)
		}
	}
	for name, property := range top.Properties {
		walk(name, property)
	}
	return values
}

func TestChartValuesExist(t *testing.T) {
	recorded := readSurface(t, previous).only("chart")
	require.NotEmpty(t, recorded)
	inventions := []string{"chart cluster.invented", "chart cluster.replicas: string", "chart image.pullPolicy: =Sometimes"}
	requireKept(t, recorded, inventions, func(want surface) []string { return want.missingFrom(chartValues(t, repository)) })
}
