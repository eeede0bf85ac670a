package csi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// format is a filesystem type for block volumes.
type format struct {
	// size returns the filesystem's size from the start of its device, or 0 if it has another type.
	size    func(head []byte) int64
	mkfs    func(device string, bytes int64) []string
	grow    func(device, dir string) []string
	options []string // of mount
}

var formats = map[string]*format{
	"ext4": {
		size: func(head []byte) int64 {
			super, le := head[1024:], binary.LittleEndian
			if le.Uint16(super[0x38:]) != 0xef53 {
				return 0
			}
			return (int64(le.Uint32(super[0x150:]))<<32 | int64(le.Uint32(super[4:]))) << (10 + le.Uint32(super[0x18:]))
		},
		mkfs: func(device string, bytes int64) []string {
			return []string{"mkfs.ext4", "-q", "-F", "-m", "0", "-b", "4096", "-E", "nodiscard,lazy_journal_init", device, fmt.Sprint(bytes / 4096)}
		},
		grow: func(device, _ string) []string { return []string{"resize2fs", device} },
	},
	"xfs": {
		size: func(head []byte) int64 {
			if string(head[:4]) != "XFSB" {
				return 0
			}
			return int64(binary.BigEndian.Uint32(head[4:])) * int64(binary.BigEndian.Uint64(head[8:]))
		},
		mkfs: func(device string, bytes int64) []string {
			return []string{"mkfs.xfs", "-q", "-f", "-K", "-d", fmt.Sprint("size=", bytes), device}
		},
		grow:    func(_, dir string) []string { return []string{"xfs_growfs", "-d", dir} },
		options: []string{"nouuid"}, // a clone has the UUID of its source
	},
}

// While mkfs runs, the device carries a marker behind the end of the new filesystem. It tells the
// remains of an interrupted mkfs from a user's data, on any node. Being on the device, it is fenced
// like every other write.
const (
	marker        = "cairn csi: this volume is being formatted and holds no data\n"
	markerFromEnd = 512 << 10 // mkfs.xfs clears the last 128 KiB of a device
	markerRoom    = 1 << 20
)

// disk is what a device holds.
type disk struct {
	path       string
	bytes      int64
	fsType     string // empty: none that the driver knows
	fsBytes    int64
	unfinished bool // it has the marker
}

func inspect(path string) (*disk, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	d := &disk{path: path}
	if d.bytes, err = f.Seek(0, io.SeekEnd); err != nil {
		return nil, err
	}
	head, tail := make([]byte, 2048), make([]byte, len(marker))
	_, headErr := f.ReadAt(head, 0)
	if _, err := f.ReadAt(tail, d.bytes-markerFromEnd); cmp.Or(headErr, err) != nil {
		return nil, cmp.Or(headErr, err)
	}
	d.unfinished = bytes.Equal(tail, []byte(marker))
	for _, name := range []string{"ext4", "xfs"} {
		if size := formats[name].size(head); size > 0 {
			d.fsType, d.fsBytes = name, size
		}
	}
	return d, nil
}

// mark writes or erases the marker. The first sync commits what mkfs has written.
func (d *disk) mark(unfinished bool) error {
	f, err := os.OpenFile(d.path, os.O_WRONLY|os.O_SYNC, 0)
	if err != nil {
		return err
	}
	text := make([]byte, len(marker))
	if unfinished {
		copy(text, marker)
	}
	if err = f.Sync(); err == nil {
		_, err = f.WriteAt(text, d.bytes-markerFromEnd)
	}
	return errors.Join(err, f.Close())
}

// prepare makes sure that an unmounted device has a filesystem that can be mounted, and returns its
// type. One that exists is kept, whatever its type.
func (n *node) prepare(ctx context.Context, t *turn, volume, device, want string) (fsType string, err error) {
	d, err := inspect(device)
	if err != nil {
		return "", err
	}
	if !d.unfinished && d.fsType != "" {
		return d.fsType, t.check(ctx, d)
	}
	if !d.unfinished {
		content, err := n.api.GetVolumeContent(ctx, volume, n.ID)
		if err != nil {
			return "", err
		}
		if !content.Blank {
			return "", status.Errorf(codes.FailedPrecondition,
				"the volume %s holds data, but neither ext4 nor xfs, and is never formatted; use volumeMode Block to look at it", volume)
		}
		if err := d.mark(true); err != nil {
			return "", err
		}
	}
	mkfs := formats[want].mkfs(device, d.bytes-markerRoom)
	if _, err := t.run(ctx, nil, mkfs[0], mkfs[1:]...); err != nil {
		return "", err
	}
	return want, d.mark(false)
}

// check repairs what is safe to repair. XFS does that when it is mounted.
func (t *turn) check(ctx context.Context, d *disk) error {
	if d.fsType != "ext4" {
		return nil
	}
	_, err := t.run(ctx, nil, "e2fsck", "-p", d.path)
	if e, ok := errors.AsType[*commandError](err); ok && e.code > 0 && e.code < 4 { // errors were corrected
		return nil
	}
	return err
}

// grow makes a mounted filesystem fill its device.
func (t *turn) grow(ctx context.Context, device, dir string) error {
	const slack = 256 << 20 // mkfs leaves out a last group that would be small
	d, err := inspect(device)
	if err != nil || d.fsType == "" || d.bytes-d.fsBytes < slack {
		return err
	}
	grow := formats[d.fsType].grow(device, dir)
	_, err = t.run(ctx, nil, grow[0], grow[1:]...)
	return err
}
