package s3api

import (
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// standard is the storage class of objects that name none.
const standard = class.Standard

// storageClass returns the name to keep, empty for STANDARD, and the class to
// place an object of the named storage class in.
func storageClass(name string) (kept string, placement store.Class, err error) {
	c, ok := class.Of(name)
	if !ok {
		return "", 0, s3err.New(s3err.InvalidStorageClass).With("StorageClassRequested", name)
	}
	if c.Name == standard {
		return "", c.Placement, nil
	}
	return c.Name, c.Placement, nil
}

// shownClass returns the storage class as listings show it.
func shownClass(kept string) string {
	if kept == "" {
		return standard
	}
	return kept
}
