package fusefs

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// vetted is who asks in queries: the kernel has checked what the caller may see, with
// all his groups and privileges, and we ask in its name. What a mount is not granted, the
// kernel does not know.
func (b *bridge) vetted(h *fuse.InHeader) *machine.Caller {
	if b.grant.Free() {
		return &machine.Caller{}
	}
	c := b.caller(h)
	return &c
}

// caller is who asks in commands, which the machine checks: the same as the nodes will say.
func (b *bridge) caller(h *fuse.InHeader) machine.Caller {
	c := machine.Caller{}
	if b.grant.User == nil {
		c = local(h)
	}
	b.grant.Name(&c)
	return c
}

// local is who asks on this machine. The kernel does not tell all his groups.
func local(h *fuse.InHeader) machine.Caller {
	c := machine.Caller{UID: h.Uid, GID: h.Gid}
	if c.UID == 0 {
		return c
	}
	for _, f := range bytes.Fields(ofThread(h.Pid, "Groups:")) {
		if g, err := strconv.ParseUint(string(f), 10, 32); err == nil && len(c.Groups) < machine.MaxGroups {
			c.Groups = append(c.Groups, uint32(g))
		}
	}
	return c
}

// dying reports whether a thread is being killed, or is not to be seen.
func dying(pid uint32) bool {
	pending, err := strconv.ParseUint(string(bytes.TrimSpace(ofThread(pid, "SigPnd:"))), 16, 64)
	return err != nil || pending&(1<<(syscall.SIGKILL-1)) != 0
}

// ofThread returns what /proc says of a thread under a title. It waits for a request
// of ours, so it is still the same. Of threads in other containers we know nothing.
func ofThread(pid uint32, title string) []byte {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return nil
	}
	_, b, _ = bytes.Cut(b, []byte("\n"+title))
	b, _, _ = bytes.Cut(b, []byte("\n"))
	return b
}
