// Package blockdev presents a [Disk] as a Linux block device that this process serves.
//
// # Contract
//
//   - A device has a name, and the path /dev/disk/by-id/cairn-NAME. The kernel keeps the name, so
//     [List] and udev find devices in sysfs and never rely on a file that could be stale.
//   - The disk's changes must be durable when they return. Devices ignore flushes.
//   - An [NBD] device outlives its process. Its requests wait until another calls [Resume], and
//     those that were in flight are sent again within 30 seconds.
//   - A [Loop] device fails with its process, and must be removed.
//
// Call [Device.Remove] and [Device.User] from another process than the one that serves the
// device. They wait for I/O in the kernel, where a process that is killed could not exit.
package blockdev
