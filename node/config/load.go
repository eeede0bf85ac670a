package config

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/knadh/koanf/maps"
	"github.com/knadh/koanf/v2"
	"go.yaml.in/yaml/v3"
)

// Source is where a configuration comes from; each part overrides those before
// it.
type Source struct {
	Defaults map[string]string // by Key.Path; they replace those of [Default]
	File     string            // YAML; none if empty
	Env      []string          // as os.Environ returns it
	Flags    map[string]string // values by Key.Path

	// Verify, if set, makes further checks of the completed configuration.
	Verify func(*Config) Problems
}

// foreignEnv are variables that begin like settings and belong to commands. Each may have the
// suffix _FILE.
var foreignEnv = []string{"CAIRN_ADMIN_TOKEN", "CAIRN_ADMIN_CA", "CAIRN_ADMIN_FINGERPRINT", RootKeyEnv, RootAccessKeyEnv, RootSecretKeyEnv, JoinTokenEnv}

// serviceLink matches the variables that Kubernetes and Docker set for a service named cairn or
// cairn-something.
var serviceLink = regexp.MustCompile(`^CAIRN_(\w+_)?(SERVICE_HOST|SERVICE_PORT\w*|PORT|PORT_\d+_\w+)$`)

// Load reads a configuration, completes and checks it. All problems are reported
// together.
func Load(src Source) (*Config, error) {
	cfg, problems := Check(src)
	return cfg, problems.Err()
}

// Check is [Load] with each problem by itself, and with warnings. The configuration is nil if the
// file cannot be read or is not YAML.
func Check(src Source) (*Config, Problems) {
	values, from := map[string]any{}, origins{}
	if src.File != "" {
		if problems := readYAML(src.File, values, from); problems != nil {
			return nil, problems
		}
	}
	env, problems := readEnv(src.Env, from)
	for _, key := range Keys() {
		if _, ok := src.Flags[key.Path]; ok {
			from.override(key.Path, "--"+key.Flag)
		}
	}
	k, cfg := koanf.New("."), Default()
	for _, l := range []map[string]any{values, nested(env), nested(src.Flags)} {
		problems.addDecodeErrors(k.Load(layer(l), nil))
	}
	cfg.given = k.Keys()
	for path, value := range src.Defaults {
		if !k.Exists(path) {
			problems.addDecodeErrors(k.Set(path, value))
		}
	}
	problems = append(problems, decode(k, &cfg)...)
	cfg.Complete()
	problems = append(problems, cfg.problems()...)
	if src.Verify != nil {
		problems = append(problems, src.Verify(&cfg)...)
	}
	from.locate(problems)
	return &cfg, problems
}

// Given returns the paths of the settings that the file, the environment or a flag has set.
func (c *Config) Given() []string { return c.given }

// layer is values as koanf takes them.
type layer map[string]any

// Read implements koanf.Provider.
func (l layer) Read() (map[string]any, error) { return l, nil }

// ReadBytes implements koanf.Provider; there are no bytes.
func (l layer) ReadBytes() ([]byte, error) {
	return nil, errors.New("config: a layer has values, not bytes")
}

// maxFile bounds a configuration file.
const maxFile = 1 << 20

// readYAML fills values and from.
func readYAML(path string, values map[string]any, from origins) Problems {
	b, err := readFile(path)
	if err != nil {
		return Problems{{Message: "configuration: " + err.Error(), cause: err}}
	}
	var document yaml.Node
	if err = yaml.Unmarshal(b, &document); err == nil && len(document.Content) > 0 {
		err = document.Decode(values)
	}
	if err != nil {
		return yamlProblems(path, err)
	}
	from.addYAML(path, "", &document)
	return nil
}

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(b) > maxFile {
		return nil, fmt.Errorf("%s is too large (over 1 MiB); check that --config names the right file", path)
	}
	return b, err
}

var yamlLine = regexp.MustCompile(`^(?:yaml: )?line (\d+): (.*)`)

// yamlProblems takes the line numbers out of the parser's messages.
func yamlProblems(path string, err error) (problems Problems) {
	messages := []string{err.Error()}
	if e, ok := errors.AsType[*yaml.TypeError](err); ok {
		messages = e.Errors
	}
	for _, text := range messages {
		p := Problem{Source: path, Message: text}
		if m := yamlLine.FindStringSubmatch(text); m != nil {
			p.Line, _ = strconv.Atoi(m[1])
			p.Message = m[2]
		}
		if strings.Contains(text, "cannot start any token") || strings.Contains(text, "tab character") {
			p.Message += "; indent with spaces, not tabs"
		}
		problems = append(problems, p)
	}
	return problems
}

// readEnv picks the settings out of the environment. Other programs set CAIRN_ variables too, so an
// unknown one is only a warning.
func readEnv(env []string, from origins) (values map[string]string, warnings Problems) {
	byEnv := map[string]string{}
	var names []string
	for _, k := range Keys() {
		byEnv[k.Env] = k.Path
		names = append(names, k.Env)
	}
	values = map[string]string{}
	for _, kv := range env {
		name, value, _ := strings.Cut(kv, "=")
		if path, ok := byEnv[name]; ok {
			values[path] = value
			from.override(path, name)
		} else if strings.HasPrefix(name, "CAIRN_") && !slices.Contains(foreignEnv, strings.TrimSuffix(name, fileSuffix)) && !serviceLink.MatchString(name) {
			warnings = append(warnings, Problem{Source: "environment", Message: unknown(name, names), Warning: true})
		}
	}
	return values, warnings
}

// nested turns dotted names into sections.
func nested(flat map[string]string) map[string]any {
	values := map[string]any{}
	for k, v := range flat {
		values[k] = v
	}
	return maps.Unflatten(values, ".")
}
