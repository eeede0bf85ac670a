package health

import (
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/store"
)

// countNames counts the entries of the registry by kind.
func countNames(v *root.View) map[string]int {
	return map[string]int{
		"buckets":     v.NameCount(store.NameBucket),
		"volumes":     v.NameCount(store.NameVolume),
		"filesystems": v.NameCount(store.NameFilesystem),
		"accounts":    v.NameCount(store.NameAccount),
		"access_keys": v.NameCount(store.NameAccessKey),
	}
}
