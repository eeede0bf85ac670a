package mirror

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// treeCopy copies some files and folders of one directory durably into another.
type treeCopy struct {
	from  string
	to    *os.Root
	names []string
	// earlier is an older copy on the same filesystem, whose tables are linked if they are equal.
	earlier string
	// visited is called after each entry, if it is set.
	visited func()
}

func isTable(name string) bool { return filepath.Ext(name) == ".sst" }

func (t treeCopy) walk(visit func(name string, d fs.DirEntry) error) error {
	for _, top := range t.names {
		err := fs.WalkDir(os.DirFS(t.from), top, func(name string, d fs.DirEntry, err error) error {
			if err == nil {
				err = visit(name, d)
			}
			if t.visited != nil {
				t.visited()
			}
			if _, gone := os.Lstat(filepath.Join(t.from, name)); err != nil && errors.Is(gone, fs.ErrNotExist) {
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// tables copies the tables, which only grow and are most of the bytes. The source may change.
func (t treeCopy) tables() error {
	return t.walk(func(name string, d fs.DirEntry) error {
		switch {
		case d.IsDir():
			return t.to.MkdirAll(name, 0o700)
		case !isTable(name):
			return nil
		case t.earlier != "" && sameTable(filepath.Join(t.from, name), filepath.Join(t.earlier, name)):
			return os.Link(filepath.Join(t.earlier, name), filepath.Join(t.to.Name(), name))
		}
		return t.file(name)
	})
}

// all makes the copy equal to the source, which must not change.
func (t treeCopy) all() error {
	err := t.walk(func(name string, d fs.DirEntry) error {
		switch {
		case d.IsDir():
			return t.to.MkdirAll(name, 0o700)
		case isTable(name) && sameTable(filepath.Join(t.from, name), filepath.Join(t.to.Name(), name)):
			return nil
		}
		return t.file(name)
	})
	if err != nil {
		return err
	}
	for _, top := range t.names {
		if err := ignoreMissing(fs.WalkDir(t.to.FS(), top, t.settle)); err != nil {
			return err
		}
	}
	return syncPath(t.to, ".")
}

// settle removes an entry of the copy that the source no longer has, and syncs a folder.
func (t treeCopy) settle(name string, d fs.DirEntry, err error) error {
	if err != nil {
		return err
	}
	if _, err := os.Lstat(filepath.Join(t.from, name)); errors.Is(err, fs.ErrNotExist) && !d.IsDir() {
		return t.to.Remove(name)
	}
	if d.IsDir() {
		return syncPath(t.to, name)
	}
	return nil
}

func (t treeCopy) file(name string) error {
	from, err := os.Open(filepath.Join(t.from, name))
	if err != nil {
		return err
	}
	defer from.Close()
	if err := ignoreMissing(t.to.Remove(name)); err != nil { // it may be linked
		return err
	}
	to, err := t.to.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Sync(), to.Close())
}

// tableTail covers a table's footer, its properties and their checksums.
const tableTail = 16 << 10

// sameTable reports whether two tables of one name have the same size and end.
func sameTable(a, b string) bool {
	sizeA, tailA := tailOf(a)
	sizeB, tailB := tailOf(b)
	return sizeA > 0 && sizeA == sizeB && bytes.Equal(tailA, tailB)
}

func tailOf(path string) (size int64, tail []byte) {
	f, err := os.Open(path)
	if err != nil {
		return 0, nil
	}
	defer f.Close()
	size, err = f.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, nil
	}
	tail = make([]byte, min(size, tableTail))
	if _, err := f.ReadAt(tail, size-int64(len(tail))); err != nil {
		return 0, nil
	}
	return size, tail
}

func syncPath(root *os.Root, name string) error {
	f, err := root.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// syncParents syncs the two folders above a path.
func syncParents(path string) error {
	root, err := os.OpenRoot(filepath.Dir(filepath.Dir(path)))
	if err != nil {
		return err
	}
	defer root.Close()
	return errors.Join(syncPath(root, filepath.Base(filepath.Dir(path))), syncPath(root, "."))
}
