package fusefs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// attach puts a filesystem on a directory. The kernel asks for it through the device that is
// returned. Superusers do that themselves, for others fusermount3 does.
func attach(dir string, o *Options, super bool) (fd int, err error) {
	options := []string{fmt.Sprintf("max_read=%d", maxTransfer)}
	if o.Grant.User == nil {
		options = append(options, "default_permissions") // the kernel knows all of a caller's groups
	}
	if super {
		return mountAs(dir, o, options)
	}
	if o.readOnly() {
		options = append(options, "ro")
	}
	source := strings.NewReplacer(`\`, `\\`, ",", `\,`).Replace(o.source())
	return askToMount(dir, append(append(options, o.Flags...), "subtype="+subtype, "fsname="+source))
}

// flags are options of mount(8) as mount(2) takes them.
var flags = map[string]uintptr{
	"nosuid": unix.MS_NOSUID, "nodev": unix.MS_NODEV, "noexec": unix.MS_NOEXEC,
}

// set returns the options that are the kernel's as mount(2) takes them.
func (o *Options) set() uintptr {
	set := uintptr(unix.MS_NOSUID | unix.MS_NODEV)
	for _, f := range o.Flags {
		set = set&^flags["no"+f] | flags[f]
	}
	if o.readOnly() {
		set |= unix.MS_RDONLY
	}
	return set
}

// Remount gives what is mounted on a directory other options that are the kernel's. While a file is
// open for writing, it cannot become read-only.
func Remount(dir string, o Options) error {
	if err := unix.Mount("", dir, "", unix.MS_REMOUNT|o.set(), ""); err != nil {
		return cannot(dir, err, "")
	}
	return nil
}

func mountAs(dir string, o *Options, options []string) (int, error) {
	fd, err := unix.Open(device, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1, err
	}
	options = append(options, "allow_other", fmt.Sprintf("fd=%d,rootmode=%o,user_id=%d,group_id=%d", fd, unix.S_IFDIR, os.Geteuid(), os.Getegid()))
	if err := unix.Mount(o.source(), dir, filesystemType, o.set(), strings.Join(options, ",")); err != nil {
		_ = unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

// askToMount has fusermount3 mount. It sends the device through a socket.
func askToMount(dir string, options []string) (int, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return -1, err
	}
	here, there := os.NewFile(uintptr(pair[0]), "socket"), os.NewFile(uintptr(pair[1]), "socket")
	defer here.Close()
	defer there.Close()
	c := exec.Command("fusermount3", "-o", strings.Join(options, ","), "--", dir)
	c.ExtraFiles, c.Env = []*os.File{there}, append(os.Environ(), "_FUSE_COMMFD=3")
	if out, err := c.CombinedOutput(); err != nil {
		return -1, &helperError{err, strings.TrimSpace(string(out))}
	}
	rights := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := unix.Recvmsg(pair[0], make([]byte, 1), rights, unix.MSG_CMSG_CLOEXEC)
	if err != nil {
		return -1, err
	}
	messages, err := unix.ParseSocketControlMessage(rights[:n])
	if err != nil || len(messages) != 1 {
		return -1, errors.Join(err, errors.New("fusermount3 did not send the device"))
	}
	fds, err := unix.ParseUnixRights(&messages[0])
	if err != nil {
		return -1, err
	}
	return fds[0], nil
}

// pollHack is a file that go-fuse shows in the root of every filesystem.
const pollHack = ".go-fuse-epoll-hack"

// endPolling has the kernel ask once whether files can be polled, and learn that nothing can. Go
// asks for that when it opens a file, in a way that keeps its runtime from anything else: a
// program that opens a file of a filesystem for which it answers itself would wait for ever.
func endPolling(dir string) error {
	fd, err := unix.Open(filepath.Join(dir, pollHack), unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	return nil
}
