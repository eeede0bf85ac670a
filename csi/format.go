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
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// format is a filesystem type for block volumes.
type format struct {
	// size returns the filesystem's size from the start of its device, or 0 if it has another type.
	size    func(head []byte) int64
	mkfs    []string // without the device
	grow    func(device, dir string) []string
	options []string // of mount; those of a claim follow, and override them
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
		mkfs:    []string{"mkfs.ext4", "-q", "-F", "-m", "0", "-b", "4096", "-E", "nodiscard,lazy_journal_init"},
		grow:    func(device, _ string) []string { return []string{"resize2fs", device} },
		options: []string{"discard"},
	},
	"xfs": {
		size: func(head []byte) int64 {
			if string(head[:4]) != "XFSB" {
				return 0
			}
			return int64(binary.BigEndian.Uint32(head[4:])) * int64(binary.BigEndian.Uint64(head[8:]))
		},
		mkfs:    []string{"mkfs.xfs", "-q", "-f", "-K"},
		grow:    func(_, dir string) []string { return []string{"xfs_growfs", "-d", dir} },
		options: []string{"discard", "nouuid"}, // a clone has the UUID of its source
	},
}

// disk is what a device holds.
type disk struct {
	path    string
	bytes   int64
	fsType  string // empty: none that the driver knows
	fsBytes int64
	marked  bool // it has the marker

	needsReplay bool // it has ext4 with the flag needs_recovery
}

func inspect(path string) (*disk, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	d := &disk{path: path}
	d.bytes, err = f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	head, tail := make([]byte, 2048), make([]byte, len(marker))
	_, headErr := f.ReadAt(head, 0)
	if _, err := f.ReadAt(tail, d.bytes-markerFromEnd); cmp.Or(headErr, err) != nil {
		return nil, cmp.Or(headErr, err)
	}
	d.marked = bytes.Equal(tail, []byte(marker))
	for _, name := range []string{"ext4", "xfs"} {
		if size := formats[name].size(head); size > 0 {
			d.fsType, d.fsBytes = name, size
		}
	}
	d.needsReplay = d.fsType == "ext4" && head[1024+0x60]&4 != 0
	return d, nil
}

// change opens a device for writing, calls do, and makes all that was written to it durable.
func (d *disk) change(do func(*os.File) error) error {
	f, err := os.OpenFile(d.path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(do(f), f.Sync(), f.Close())
}

func (d *disk) sync() error { return d.change(func(*os.File) error { return nil }) }

// prepare makes sure that an unmounted device has a filesystem that can be mounted, and returns its
// type. One that exists is kept, whatever its type.
//
// While mkfs runs, the reservation has the key [keyFormatting]. Cairn lets nobody else write under
// it, so after a crash it proves, on any node, that the volume holds only what mkfs has left.
func (n *node) prepare(ctx context.Context, t *turn, volume, device, want string, unfinished bool) (fsType string, err error) {
	d, err := inspect(device)
	if err != nil {
		return "", err
	}
	if !unfinished && d.fsType != "" {
		if d.marked {
			if err := d.eraseMarker(); err != nil {
				return "", err
			}
		}
		return d.fsType, t.check(ctx, d)
	}
	if !unfinished {
		if err := n.beginFormat(ctx, volume); err != nil {
			return "", err
		}
	}
	mkfs := formats[want].mkfs
	if _, err := t.run(ctx, nil, mkfs[0], append(slices.Clone(mkfs[1:]), device)...); err != nil {
		if failed := n.undoFormat(ctx, t, volume, device); failed != nil {
			n.log.Warn("cannot discard what mkfs has left; the volume stays reserved until it is formatted", "volume", volume, "err", failed)
		}
		return "", explainIOError(err)
	}
	if err := d.sync(); err != nil {
		return "", explainIOError(err)
	}
	return want, n.setKey(ctx, volume, keyFormatting, keyInUse)
}

// checkBlank fails if a volume holds any data.
func (n *node) checkBlank(ctx context.Context, volume string) error {
	content, err := n.api.GetVolumeContent(ctx, volume, n.incarnation)
	if err != nil || content.Blank {
		return err
	}
	return status.Errorf(codes.FailedPrecondition,
		"the volume %s holds data, but neither ext4 nor xfs, and is never formatted; use volumeMode Block to look at it", volume)
}

func (n *node) beginFormat(ctx context.Context, volume string) error {
	if err := n.checkBlank(ctx, volume); err != nil {
		return err
	}
	return n.setKey(ctx, volume, keyInUse, keyFormatting)
}

// undoFormat makes a volume blank again, so that its reservation can be given up.
func (n *node) undoFormat(ctx context.Context, t *turn, volume, device string) error {
	if _, err := t.run(ctx, nil, "blkdiscard", "-f", device); err != nil {
		return err
	}
	if err := n.checkBlank(ctx, volume); err != nil {
		return err
	}
	return n.setKey(ctx, volume, keyFormatting, keyInUse)
}

// replayJournal has the kernel replay the journal of an ext4 that was not unmounted cleanly. If a
// write fails, as on a full cluster, the kernel keeps the journal for the next attempt. e2fsck would
// discard it half replayed, which damages the filesystem.
func replayJournal(device string, mountAndUnmount func() error) error {
	d, err := inspect(device)
	if err != nil || !d.needsReplay {
		return err
	}
	if err := mountAndUnmount(); err != nil {
		return fmt.Errorf("replay the journal: %w; the cluster may be full, see `cairn status`; "+
			"if it has room, stop the pods, take a snapshot, map the volume by hand and run e2fsck", err)
	}
	return nil
}

// mountAndUnmount is one command, which outlives the driver and the call's deadline. If the ext4
// stayed mounted, the next call would take it for checked.
func (t *turn) mountAndUnmount(ctx context.Context, env []string, options, device, dir string) error {
	_, err := t.run(ctx, env, "/bin/sh", "-c", `mount -t ext4 -o "$1" "$2" "$3" && umount "$3"`, "sh", options, device, dir)
	return err
}

// check repairs what is safe to repair. XFS does that when it is mounted. A journal that is still
// there, because a write failed after [replayJournal], is left to the kernel too.
func (t *turn) check(ctx context.Context, d *disk) error {
	if d.fsType != "ext4" || d.needsReplay {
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
	return explainIOError(err)
}

// explainIOError adds what the tools of a filesystem cannot know.
func explainIOError(err error) error {
	if err == nil || !strings.Contains(strings.ToLower(err.Error()), "input/output error") {
		return err
	}
	return fmt.Errorf("%w; the cluster may be full, see `cairn status`", err)
}
