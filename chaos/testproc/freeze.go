package testproc

import (
	"bufio"
	"bytes"
	"fmt"
	"os/exec"
	"syscall"
)

// Freeze makes every write to the filesystem that is mounted at dir hang, until thaw is called.
//
// A process that waits for a frozen filesystem cannot be killed. So the thawing is left to a
// child that outlives this process and acts when its input closes: also after a SIGKILL.
func Freeze(dir string) (thaw func() error, err error) {
	// fsfreeze accepts any directory of a filesystem, so without the test it could freeze the host's.
	const script = `trap "" HUP INT TERM PIPE
mountpoint "$0" >&2 && fsfreeze --freeze "$0" || exit
echo frozen; read -r _; exec fsfreeze --unfreeze "$0" 2>/dev/null`
	var stderr bytes.Buffer
	cmd := exec.Command("sh", "-c", script, dir)
	cmd.Stderr = &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	thaw = func() error {
		_ = in.Close() // Wait reports what matters
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("freeze and thaw %s: %w: %s", dir, err, bytes.TrimSpace(stderr.Bytes()))
		}
		return nil
	}
	if !bufio.NewScanner(out).Scan() {
		return nil, thaw()
	}
	return thaw, nil
}
