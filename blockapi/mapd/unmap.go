package mapd

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/blockapi/blockdev"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// NotMapped is the error for a name that has no device.
func NotMapped(name string) error {
	return &store.Error{Op: "unmap", Resource: name, Kind: store.KindNotFound, Hint: "`cairn volume mapped` lists the volumes that are mapped on this host"}
}

// Unmap removes a device and waits until its processes have ended.
func Unmap(ctx context.Context, name string, force bool) error {
	d, exists := blockdev.Find(name)
	pid, running := mappingOwner(name)
	if !exists && !running {
		return errors.Join(NotMapped(name), forgetMapping(name))
	}
	signal := syscall.SIGKILL // fails the requests of a loop device
	if !force {
		signal = syscall.SIGTERM
	}
	if exists && !force {
		if err := awaitUnused(ctx, d); err != nil {
			return err
		}
	}
	if pid > 0 { // 0: it is in another PID namespace, and ends with its device
		_ = syscall.Kill(pid, signal) // it may just have ended
	}
	if exists && (force || pid == 0) {
		if err := d.Remove(); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for ; running; _, running = mappingOwner(name) {
		if retry.Sleep(ctx, 20*time.Millisecond) != nil {
			return &store.Error{Op: "unmap", Resource: name, Kind: store.KindTimeout, Hint: "the device is still busy, and is unmapped once it is not; --force unmaps it now"}
		}
	}
	return forgetMapping(name)
}

// awaitUnused gives udev, which opens a device after each change, a moment to close it.
func awaitUnused(ctx context.Context, d blockdev.Device) error {
	for end := time.Now().Add(2 * time.Second); ; {
		user := d.User()
		if user == "" {
			return nil
		}
		if time.Now().After(end) || retry.Sleep(ctx, 100*time.Millisecond) != nil {
			return &store.Error{Op: "unmap", Resource: d.Name, Kind: store.KindConflict, Err: fmt.Errorf("%s is in use: %s", d.Path, user), Hint: "unmount or close it first"}
		}
	}
}
