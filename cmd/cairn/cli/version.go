package cli

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/version"
)

// versionInfo is the JSON of `cairn version`.
type versionInfo struct {
	Version  string `json:"version"`
	Go       string `json:"go"`
	Platform string `json:"platform"`

	Min version.Cluster `json:"min_cluster_version"`
	Max version.Cluster `json:"max_cluster_version"`
}

func newVersionCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: "  cairn version --json",
		Args:    cobra.NoArgs,
		RunE:    func(*cobra.Command, []string) error { return runVersion(g) },
	}
}

func runVersion(g *global) error {
	v := versionInfo{Version: version.Build, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Min: version.Min, Max: version.Max}
	return g.result(v, fmt.Sprintf("cairn %s (%s, %s)", v.Version, v.Go, v.Platform))
}
