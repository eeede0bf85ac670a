package diskfs

import (
	"os"
	"path/filepath"
	"strings"
	"unicode"
)

// Hardware names a drive for the person who has to find it.
type Hardware struct {
	// Device is such as /dev/sdb, or the pool of a filesystem that spans drives. It is empty if the
	// filesystem has no block device.
	Device string
	Serial string // empty if the kernel does not know it
}

// Hardware describes the location's drive. It reads only what the kernel has in memory.
func (l Location) Hardware() Hardware { return hostTables.hardware(l) }

func (k kernelTables) hardware(l Location) Hardware {
	dir, err := filepath.EvalSymlinks(filepath.Join(k.sys, "dev/block", l.Drive))
	if err != nil || l.Drive == "" {
		return Hardware{Device: l.Pool}
	}
	// sysfs spells a slash in a device's name as "!".
	device := "/dev/" + strings.ReplaceAll(filepath.Base(dir), "!", "/")
	return Hardware{Device: device, Serial: serialOf(dir)}
}

// serialOf reads the serial number of a virtio, NVMe, MMC, SCSI or SATA drive from its sysfs directory.
func serialOf(dir string) string {
	const vpdHeader = 4
	sources := []struct {
		file string
		skip int
	}{{"serial", 0}, {"device/serial", 0}, {"device/vpd_pg80", vpdHeader}}
	for _, source := range sources {
		b, _ := os.ReadFile(filepath.Join(dir, source.file)) // each driver has one of them at most
		serial := printable(string(b[min(source.skip, len(b)):]))
		if serial != "" {
			return serial
		}
	}
	return ""
}

// printable drops the padding of a drive's text, and all that is not printable ASCII.
func printable(s string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII || !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, s))
}
