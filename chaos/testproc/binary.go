package testproc

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Build compiles the product as it is shipped, without cgo, and returns the path
// of the binary, which is in dir. If $TEST_CAIRN_BINARY is set, it returns that path instead,
// so that several test processes share one build.
func Build(ctx context.Context, dir string) (string, error) {
	if bin := os.Getenv("TEST_CAIRN_BINARY"); bin != "" {
		return bin, nil
	}
	bin := filepath.Join(dir, "cairn")
	cmd := exec.CommandContext(ctx, "go", "build", "-pgo=off", "-ldflags=-w", "-o", bin, "github.com/cairn-storage/cairn/cmd/cairn")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build cairn: %w\n%s", err, out)
	}
	return bin, nil
}
