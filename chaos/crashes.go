package chaos

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

var (
	raceLine  = regexp.MustCompile(`(?m)^WARNING: DATA RACE`)
	panicLine = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)
)

// checkLogs finds the crashes that a restart or a later error has hidden. A node may panic when its
// disk fails, so panics are reported only as the possible cause of another failure.
func (r *run) checkLogs() {
	r.report.fail(findInLogs(r.Dir, raceLine))
	if len(r.report.Failures) > 0 {
		r.report.fail(findInLogs(r.Dir, panicLine))
	}
}

// findInLogs returns an error for each log in dir that has such a line.
func findInLogs(dir string, line *regexp.Regexp) error {
	entries, found := os.ReadDir(dir)
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".log" {
			continue
		}
		path := filepath.Join(dir, entry.Name())
		text, err := os.ReadFile(path)
		if match := line.Find(text); match != nil {
			err = fmt.Errorf("a process reported %.200q: see %s", match, path)
		}
		found = errors.Join(found, err)
	}
	return found
}
