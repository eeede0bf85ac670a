package csi

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/internal/retry"
)

// A read-only mount of a device's file does not stop writes to the device. So pods that may only
// read get a view: a read-only loop device on top of it. It lasts until the volume is unstaged.

// sysfsValue returns a value in sysfs, or "" if the device has none.
func sysfsValue(device, name string) string {
	text, _ := os.ReadFile(filepath.Join("/sys/block", filepath.Base(device), name))
	return strings.TrimSpace(string(text))
}

// viewsOf returns the views of a device.
func viewsOf(device string) (views []string) {
	loops, _ := filepath.Glob("/sys/block/loop*") // the pattern is valid
	for _, loop := range loops {
		if sysfsValue(loop, "loop/backing_file") != device || sysfsValue(loop, "ro") != "1" {
			continue
		}
		if sysfsValue(loop, "loop/offset") == "0" && sysfsValue(loop, "loop/sizelimit") == "0" {
			views = append(views, "/dev/"+filepath.Base(loop))
		}
	}
	return views
}

// view returns a view of a device, and creates it if there is none.
func (t *turn) view(ctx context.Context, device string) (string, error) {
	for _, view := range viewsOf(device) {
		if sysfsValue(view, "loop/autoclear") == "0" { // otherwise it is being removed
			return view, nil
		}
	}
	out, err := t.run(ctx, nil, "losetup", "--find", "--show", "--read-only", "--direct-io=on", device)
	return strings.TrimSpace(string(out)), err
}

// growViews gives the views of a device its size.
func (t *turn) growViews(ctx context.Context, device string) error {
	for _, view := range viewsOf(device) {
		if _, err := t.run(ctx, nil, "losetup", "--set-capacity", view); err != nil {
			return err
		}
	}
	return nil
}

// removeViews returns when a device has no view. The kernel keeps one for as long as it is open.
func (t *turn) removeViews(ctx context.Context, device string) error {
	for _, view := range viewsOf(device) {
		if sysfsValue(view, "loop/autoclear") != "0" { // its number may pass to another device at any time
			continue
		}
		if _, err := t.run(ctx, nil, "losetup", "--detach", view); err != nil {
			return err
		}
	}
	for end := time.Now().Add(30 * time.Second); ; {
		left := viewsOf(device)
		if len(left) == 0 {
			return nil
		}
		if time.Now().After(end) {
			return status.Errorf(codes.FailedPrecondition, "the read-only device %s is still open; stop the process that reads it", left[0])
		}
		if err := retry.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}

// rawBindsOf returns the mounts of a device's file and of those of its views.
func rawBindsOf(device string) (all []*mountinfo.Info, err error) {
	for _, file := range append(viewsOf(device), device) {
		binds, err := bindsOf(file, true)
		if err != nil {
			return nil, err
		}
		all = append(all, binds...)
	}
	return all, nil
}
