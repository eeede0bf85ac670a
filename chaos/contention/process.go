package contention

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// start starts a worker process, which is killed when ctx ends. Its result goes to ended.
func (r *run) start(ctx context.Context, o order, ended chan<- error) error {
	encoded, err := json.Marshal(o)
	if err != nil {
		return err
	}
	var said strings.Builder
	cmd := exec.CommandContext(ctx, "/proc/self/exe")
	cmd.Args = []string{"contention", allWork[o.Work].name, o.mount(0)} // only for ps
	cmd.Env = append(os.Environ(), orderVariable+"="+string(encoded))
	cmd.ExtraFiles = []*os.File{r.boardFile}
	cmd.Stderr = &said
	replies, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	requests, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := testproc.Spawn(cmd); err != nil {
		return fmt.Errorf("start a process: %w", err)
	}
	go func() {
		r.serveRestores(ctx, requests, replies)
		err := cmd.Wait()
		if err != nil {
			err = fmt.Errorf("%.2000s", cmp.Or(strings.TrimSpace(said.String()), "a process ended: "+err.Error()))
		}
		ended <- err
	}()
	return nil
}

// serveRestores is the other side of requestRestore. It returns when the process ends.
func (r *run) serveRestores(ctx context.Context, requests io.Reader, replies io.Writer) {
	for lines := bufio.NewScanner(requests); lines.Scan(); {
		failure := ""
		if err := r.Restore(ctx, lines.Text()); err != nil {
			failure = err.Error()
		}
		fmt.Fprintf(replies, "%q\n", failure)
	}
}
