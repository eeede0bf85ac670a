package config

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const referenceHead = `<!-- Generated from node/config by "make generate". Do not edit. -->

# Configuration

'cairn server', 'cairn join', 'cairn restore' and 'cairn dev' read the same settings. A flag overrides an
environment variable, which overrides the YAML file named by '--config'.
[node.example.yaml](../../deploy/node.example.yaml) is a starting point, and
[Deploying a cluster](../operate/deploy.md) shows it in use.

- 'cairn config check FILE' reports every mistake with its line.
- Settings are read at start. Restart the node to change one; a reload only adds disks and rereads certificates.
- An unknown key in the file stops the start with exit code 2. An unknown 'CAIRN_*' variable is a warning.
- A dotted key is nested in the file: 's3_tls.cert' is 'cert' under 's3_tls'.
- Write sizes and durations [as in flags](cli.md#sizes-and-durations): '10GiB', '10 min', '14d'.
- A list is a YAML sequence in the file, and comma-separated in a variable or flag. A flag can also be repeated.
- Give all nodes the same values, except for names, paths and addresses.
- The client commands also read 'CAIRN_ADMIN', as the node to contact. Do not export it where you start a node.

## Settings

| Key | Variable | Flag | Type | Default | Meaning |
|---|---|---|---|---|---|
`

const referenceDisks = `
## Disks

In the file, each item of 'disks' is a path, or a section with these keys:

| Key | Type | Default | Meaning |
|---|---|---|---|
| 'path' | string | required | Directory of the disk, normally the mount point of its own filesystem. |
| 'bytes' | size | '0' | Capacity to use, such as '500GiB'. 0 means the size of the filesystem. |
| 'class' | string | 'ssd' | 'ssd', 'hdd' or 'archive'. Archive disks hold only the [archive classes](../objects/classes.md). Whether a disk is an archive disk is fixed when the cluster first sees it. |

## Root keys in the environment

'` + RootKeyEnv + `' holds [root keys](../operate/security.md#root-keys) in the format of 'encryption.key_file'.
It has no flag, because other users of a host can read a command line.
`

// reference renders docs/reference/config.md. The constants above use ' for a backtick.
func reference() string {
	ticks := strings.NewReplacer("'", "`")
	var b strings.Builder
	b.WriteString(ticks.Replace(referenceHead))
	for _, k := range Keys() {
		meaning := strings.TrimSpace(strings.ToUpper(k.Summary[:1]) + k.Summary[1:] + ". " + k.Details)
		fmt.Fprintf(&b, "| `%s` | `%s` | `--%s` | %s | %s | %s |\n", k.Path, k.Env, k.Flag, k.Type, k.Default, meaning)
	}
	b.WriteString(ticks.Replace(referenceDisks))
	return b.String()
}

func TestConfigReference(t *testing.T) {
	path := filepath.Join("..", "..", "docs", "reference", "config.md")
	if os.Getenv("UPDATE_DOCS") == "1" {
		require.NoError(t, os.WriteFile(path, []byte(reference()), 0o644))
	}
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, reference(), string(page), "docs/reference/config.md is stale: run `make generate`")
}

func TestEverySettingIsDescribed(t *testing.T) {
	for _, k := range Keys() {
		require.NotEmpty(t, k.Summary, "%s has no entry in descriptions.go", k.Path)
		require.NotContains(t, k.Help(), "`", "pflag would take the quoted word for the flag's type")
	}
	require.Len(t, descriptions, len(Keys()), "descriptions.go describes a setting that does not exist")
	for field := range reflect.TypeFor[Disk]().Fields() {
		require.Contains(t, referenceDisks, "| '"+field.Tag.Get("koanf")+"' |")
	}
}

func TestHelpStatesTheDefault(t *testing.T) {
	for path, want := range map[string]string{
		"dir":                "(required)",
		"advertise":          "(default the host of listen, or else",
		"down_out":           "(default 10m)",
		"scrub_interval":     "(default 14d)",
		"meta_groups":        "(default 3)",
		"encryption.default": "sse-s3 or none (default sse-s3)",
		"domains":            "(default none)",
		"bootstrap":          "(default false)",
	} {
		require.Contains(t, Lookup(path).Help(), want, path)
	}
}
