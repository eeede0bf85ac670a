package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

const (
	prometheusDir = "../../deploy/prometheus/"
	alertRules    = prometheusDir + "cairn.rules.yml"
)

type alertRule struct {
	Alert, Expr         string
	Labels, Annotations map[string]string
}

func textOf(t *testing.T, patterns ...string) string {
	var text strings.Builder
	for _, pattern := range patterns {
		names, err := filepath.Glob(pattern)
		require.NoError(t, err)
		require.NotEmpty(t, names, pattern)
		for _, name := range names {
			if !strings.HasSuffix(name, "_test.go") {
				b, err := os.ReadFile(name)
				require.NoError(t, err)
				text.Write(b)
			}
		}
	}
	return text.String()
}

func readRules(t *testing.T) (rules []alertRule) {
	var file struct{ Groups []struct{ Rules []alertRule } }
	require.NoError(t, yaml.Unmarshal([]byte(textOf(t, alertRules)), &file))
	for _, g := range file.Groups {
		rules = append(rules, g.Rules...)
	}
	require.NotEmpty(t, rules)
	return rules
}

// dashboardQueries returns the queries of all dashboards, by the title of their panel.
func dashboardQueries(t *testing.T) map[string][]string {
	names, err := filepath.Glob("../../deploy/grafana/*.json")
	require.NoError(t, err)
	queries := map[string][]string{}
	for _, name := range names {
		var dashboard struct {
			Panels []struct {
				Type, Title string
				Targets     []struct{ Expr string }
				Panels      []any
			}
		}
		require.NoError(t, json.Unmarshal([]byte(textOf(t, name)), &dashboard), name)
		for _, p := range dashboard.Panels {
			require.Empty(t, p.Panels, "expand the row %s, or its queries are not tested", p.Title)
			require.Equal(t, p.Type == "row", len(p.Targets) == 0, p.Title)
			for _, target := range p.Targets {
				queries[p.Title] = append(queries[p.Title], target.Expr)
			}
		}
	}
	require.NotEmpty(t, queries)
	return queries
}

// Every alert has a case in which it fires, one in which it does not, and a section in the manual.
func TestAlertRules(t *testing.T) {
	files, err := filepath.Glob(prometheusDir + "*.test.yml")
	require.NoError(t, err)
	t.Setenv("GOGC", "800")
	program(t, "promtool", append([]string{"test", "rules"}, files...)...)
	program(t, "promtool", "check", "rules", "--lint-fatal", alertRules)

	fires, quiet := map[string]bool{}, map[string]bool{}
	for _, name := range files {
		var file struct {
			Tests []struct {
				Cases []struct {
					Alertname string
					Expected  []any `yaml:"exp_alerts"`
				} `yaml:"alert_rule_test"`
			}
		}
		require.NoError(t, yaml.Unmarshal([]byte(textOf(t, name)), &file))
		for _, test := range file.Tests {
			for _, c := range test.Cases {
				fires[c.Alertname] = fires[c.Alertname] || len(c.Expected) > 0
				quiet[c.Alertname] = quiet[c.Alertname] || len(c.Expected) == 0
			}
		}
	}
	manual, alerts := textOf(t, "../../docs/operate/alerts.md"), 0
	for _, r := range readRules(t) {
		if r.Alert == "" {
			continue
		}
		alerts++
		assert.True(t, fires[r.Alert], "no test makes %s fire", r.Alert)
		assert.True(t, quiet[r.Alert], "no test keeps %s quiet", r.Alert)
		assert.Regexp(t, `/docs/operate/alerts\.md#`+strings.ToLower(r.Alert)+`$`, r.Annotations["runbook_url"])
		assert.True(t, strings.Contains(strings.ToLower(manual), strings.ToLower("\n### "+r.Alert+"\n\n**"+r.Labels["severity"])),
			"the manual has no section for %s that begins with its severity", r.Alert)
	}
	assert.Equal(t, alerts, strings.Count(manual, "\n### "), "the manual describes an alert that does not exist")
}

// Rules and dashboards use only metrics and conditions that exist, and never add up what
// every node reports.
func TestAlertNames(t *testing.T) {
	reference := textOf(t, "../../docs/reference/metrics.md")
	source := textOf(t, "../../node/health/*.go", "../../server/admin/*.go", "../../objectapi/notify/*.go", "../../objectapi/replication/*.go")
	clusterWide := strings.Join(regexp.MustCompile("(?s)\n## (?:Cluster|Filesystems)\n.*?\n\\|.*?\n\n").FindAllString(reference, -1), "")
	require.Contains(t, clusterWide, "`cairn_filesystem_mounts`")
	metric := regexp.MustCompile(`(?:(\w+)(?: by \([^)]*\) )?\((?:predict_linear\()?)?(?:^|\b)([\w:]*cairn_[\w:]+)`)
	matcher := regexp.MustCompile(`condition(=|=~|!~)"([^"]+)"`)

	var exprs, own, excluded []string
	for _, r := range readRules(t) {
		exprs = append(exprs, r.Expr)
	}
	for _, queries := range dashboardQueries(t) {
		exprs = append(exprs, queries...)
	}
	for _, expr := range exprs {
		for _, m := range metric.FindAllStringSubmatch(expr, -1) {
			name := regexp.MustCompile(`_(bucket|count)$`).ReplaceAllString(m[2], "")
			switch {
			case strings.Contains(name, ":"): // promtool has tested it
			case strings.Contains(clusterWide, "`"+name+"`"):
				assert.Contains(t, []string{"max", "min", "avg", "group"}, m[1], "every node reports %s, in %s", name, expr)
			case !strings.Contains(reference, "| `"+name+"` |"): // the tables are checked against a scrape
				assert.True(t, strings.Contains(reference, "`"+name+"`") && strings.Contains(source, `"`+name+`"`), "there is no metric %s", name)
			}
		}
		for _, m := range matcher.FindAllStringSubmatch(expr, -1) {
			for name := range strings.SplitSeq(m[2], "|") {
				assert.True(t, strings.Contains(source, `"`+name+`"`), "there is no condition %s", name)
				if m[1] == "!~" {
					excluded = append(excluded, name)
				} else if strings.Contains(expr, ":agreed") && !slices.Contains(own, name) {
					own = append(own, name)
				}
			}
		}
	}
	byOtherMetrics := []string{"node-down", "node-suspect", "node-unknown", "zone-down", "no-quorum", "no-root-quorum", "certificate-expiring", "certificate-expired"}
	assert.ElementsMatch(t, append(own, byOtherMetrics...), excluded, "CairnOtherCondition must exclude exactly the conditions that have an alert")
}
