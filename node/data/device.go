package data

import (
	"fmt"
	"hash/fnv"
	"os"
	"syscall"
)

// deviceOf returns a number that is the same for all directories of one filesystem of one
// running kernel, in whichever container; 0 if that cannot be told.
func deviceOf(path string) uint64 {
	var st syscall.Stat_t
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || syscall.Stat(path, &st) != nil {
		return 0
	}
	h := fnv.New64a()
	fmt.Fprintf(h, "%s%d", boot, st.Dev)
	return h.Sum64()
}
