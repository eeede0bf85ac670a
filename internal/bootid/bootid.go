// Package bootid reads the id that the kernel makes at each boot. A journal replica uses it
// to tell a restart of its process, which loses nothing, from a power loss.
package bootid

import (
	"encoding/hex"
	"fmt"
	"os"
	"strings"
)

const path = "/proc/sys/kernel/random/boot_id"

// Advice tells an operator what to do when [Read] fails.
const Advice = "let the node read " + path + " and restart it: remove ProcSubset=pid from its systemd unit, or unmask the file in its container"

// Read returns the boot id, a UUID.
func Read() (string, error) { return read(path) }

func read(file string) (string, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	id := strings.TrimSpace(string(b))
	if raw, err := hex.DecodeString(strings.ReplaceAll(id, "-", "")); err != nil || len(raw) != 16 {
		return "", fmt.Errorf("%s does not hold a UUID", file) // masked with /dev/null, for example
	}
	return id, nil
}
