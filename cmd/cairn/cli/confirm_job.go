package cli

import (
	"bytes"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// launchers run one command in place of the user's shell, and wait for it.
var launchers = []string{"sudo", "sudo-rs", "doas", "runuser", "su", "time"}

// processStat is what /proc/PID/stat says of a process.
type processStat struct {
	pid, parent, group int
	name               string
}

func readProcess(pid int) (processStat, error) {
	p := processStat{pid: pid}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return p, err
	}
	start := bytes.IndexByte(stat, '(')
	end := bytes.LastIndexByte(stat, ')')
	if start < 0 || end < start {
		return p, fmt.Errorf("process %d has no name", pid)
	}
	p.name = string(stat[start+1 : end])
	var state string
	_, err = fmt.Sscan(string(stat[end+1:]), &state, &p.parent, &p.group)
	return p, err
}

// typedAtPrompt reports whether this command is a job of its own. An interactive shell makes each
// command the leader of a process group, while the commands of a script stay in the script's group.
// Under sudo, which may make a group and a terminal of its own, the test applies to sudo.
func typedAtPrompt() bool {
	p, err := readProcess(os.Getpid())
	if err != nil {
		return os.Getpid() == unix.Getpgrp()
	}
	for {
		parent, err := readProcess(p.parent)
		if err != nil || !slices.Contains(launchers, parent.name) {
			return p.pid == p.group
		}
		p = parent
	}
}
