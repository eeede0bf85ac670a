package diskfs

import (
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// Location says what a directory shares with others of the same running kernel.
type Location struct {
	// Device is the directory's st_dev. Each btrfs subvolume and each ZFS dataset has its own.
	Device uint64
	// Pool names the btrfs filesystem or the ZFS pool whose space the directory shares; empty on
	// other filesystems.
	Pool string
	// PartOfPool says that the filesystem reports only its own data and the pool's free space as
	// its size, as a ZFS dataset does.
	PartOfPool bool
	// Drive is equal for directories that fail together.
	Drive string
}

// Filesystem is equal for directories that share their free space.
func (l Location) Filesystem() string {
	if l.Pool != "" {
		return l.Pool
	}
	return deviceName(l.Device)
}

func deviceName(dev uint64) string { return fmt.Sprintf("%d:%d", unix.Major(dev), unix.Minor(dev)) }

const (
	zfsMagic = 0x2fc12fc1
	// locateTimeout is how long [Locate] waits for a descriptor.
	locateTimeout = 5 * time.Second
)

// Locate returns the location of a directory. It asks the filesystem itself, so symbolic links,
// bind mounts and mount namespaces make no difference.
func Locate(dir string) (l Location, err error) {
	err = Retry(locateTimeout, func() error {
		l, err = hostTables.locate(dir)
		return err
	})
	return l, err
}

// kernelTables are the paths under which the kernel describes mounts and devices.
type kernelTables struct{ sys, zvols, mounts string }

var hostTables = kernelTables{sys: "/sys", zvols: "/dev/zvol", mounts: "/proc/self/mountinfo"}

func (k kernelTables) locate(dir string) (Location, error) {
	var st unix.Stat_t
	var statfs unix.Statfs_t
	if err := unix.Stat(dir, &st); err != nil {
		return Location{}, err
	}
	if err := unix.Statfs(dir, &statfs); err != nil {
		return Location{}, err
	}
	dev := uint64(st.Dev)
	switch uint32(statfs.Type) {
	case unix.BTRFS_SUPER_MAGIC:
		uuid, err := btrfsUUID(dir)
		if Exhausted(err) {
			return Location{}, err
		}
		return k.locateBtrfs(dev, uuid)
	case zfsMagic:
		return k.locateZFS(dev)
	}
	drive, err := k.driveOf(deviceName(dev))
	return Location{Device: dev, Drive: drive}, err
}

// btrfsUUID returns the UUID of the btrfs filesystem of a directory, as sysfs spells it. It needs
// no privilege.
func btrfsUUID(dir string) (string, error) {
	const fsInfo = 0x8400941f // BTRFS_IOC_FS_INFO
	f, err := os.Open(dir)
	if err != nil {
		return "", err
	}
	defer f.Close()
	var info [1024]byte // max_id u64 | num_devices u64 | fsid 16 | ...
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), fsInfo, uintptr(unsafe.Pointer(&info))); errno != 0 {
		return "", errno
	}
	id := hex.EncodeToString(info[16:32])
	return strings.Join([]string{id[:8], id[8:12], id[12:16], id[16:20], id[20:]}, "-"), nil
}

// locateBtrfs puts a filesystem on its drive. One that spans several drives stands for itself.
// Filesystems whose UUID is not known count as one.
func (k kernelTables) locateBtrfs(dev uint64, uuid string) (Location, error) {
	l := Location{Device: dev, Pool: "btrfs:" + uuid, Drive: "btrfs:" + uuid}
	dir := filepath.Join(k.sys, "fs/btrfs", uuid, "devices")
	members, err := os.ReadDir(dir)
	if err != nil {
		return l, onlyExhausted(err)
	}
	var drives []string
	for _, member := range members {
		name, err := readDeviceName(filepath.Join(dir, member.Name()))
		if err != nil {
			return l, onlyExhausted(err)
		}
		drive, err := k.driveOf(name)
		if err != nil {
			return l, err
		}
		drives = append(drives, drive)
	}
	drives = slices.Compact(drives)
	if len(drives) == 1 {
		l.Drive = drives[0]
	}
	return l, nil
}

// locateZFS finds the pool of a dataset in the source of its mount. Datasets whose pool is not
// known count as one.
func (k kernelTables) locateZFS(dev uint64) (Location, error) {
	var dataset string
	f, err := os.Open(k.mounts)
	if err == nil {
		defer f.Close()
		dataset, err = mountSource(f, dev)
	}
	pool := zfsPool(dataset)
	return Location{Device: dev, Pool: pool, PartOfPool: true, Drive: pool}, onlyExhausted(err)
}

func mountSource(table io.Reader, dev uint64) (string, error) {
	mounts, err := mountinfo.GetMountsFromReader(table, nil)
	for _, m := range mounts {
		if unix.Mkdev(uint32(m.Major), uint32(m.Minor)) == dev {
			return m.Source, nil
		}
	}
	return "", err
}

// zfsPool names the pool of POOL/DATASET@SNAPSHOT.
func zfsPool(dataset string) string {
	if end := strings.IndexAny(dataset, "/@"); end >= 0 {
		dataset = dataset[:end]
	}
	return "zfs:" + dataset
}

// driveOf follows a block device, given as major:minor, through partitions and through mappings
// of a single device (LVM, dm-crypt) down to the drive, or to the pool of a ZFS volume. A device
// that spans several, or that sysfs does not list, stands for itself.
func (k kernelTables) driveOf(dev string) (string, error) {
	for range 8 { // deeper than any real stack
		dir, err := filepath.EvalSymlinks(filepath.Join(k.sys, "dev/block", dev))
		if err != nil {
			return dev, onlyExhausted(err)
		}
		below := filepath.Dir(dir)
		if _, err := os.Stat(filepath.Join(dir, "partition")); err != nil {
			if name := filepath.Base(dir); strings.HasPrefix(name, "zd") {
				return k.poolOfVolume(name, dev)
			}
			parts, err := os.ReadDir(filepath.Join(dir, "slaves"))
			if len(parts) != 1 {
				return dev, onlyExhausted(err)
			}
			below = filepath.Join(dir, "slaves", parts[0].Name())
		}
		next, err := readDeviceName(below)
		if err != nil {
			return dev, onlyExhausted(err)
		}
		dev = next
	}
	return dev, nil
}

// poolOfVolume looks a ZFS volume such as zd16 up in the links POOL/VOLUME that udev makes.
func (k kernelTables) poolOfVolume(name, otherwise string) (string, error) {
	drive := otherwise
	err := fs.WalkDir(os.DirFS(k.zvols), ".", func(path string, _ fs.DirEntry, err error) error {
		if target, _ := os.Readlink(filepath.Join(k.zvols, path)); filepath.Base(target) == name {
			drive = zfsPool(path)
			return fs.SkipAll
		}
		return err
	})
	return drive, onlyExhausted(err)
}

func readDeviceName(sysfsDir string) (string, error) {
	b, err := os.ReadFile(filepath.Join(sysfsDir, "dev"))
	return strings.TrimSpace(string(b)), err
}

// onlyExhausted drops the errors of a table that is absent or hidden, as in some containers.
func onlyExhausted(err error) error {
	if Exhausted(err) {
		return err
	}
	return nil
}
