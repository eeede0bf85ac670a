package s3api

import (
	"fmt"
	"os"
	"sort"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// listRoom bounds what the piece lists of a gateway hold besides their first pages.
type listRoom struct {
	memory, disk *semaphore.Weighted // bytes
	blobs        *semaphore.Weighted // ids; those of all reads must fit one message between nodes
	dir          string
}

func newListRoom(dir string) *listRoom {
	return &listRoom{memory: semaphore.NewWeighted(16 << 20), disk: semaphore.NewWeighted(1 << 30), blobs: semaphore.NewWeighted(1 << 17), dir: dir}
}

// pieceList has all pieces of a window of an object, in the pages in which they were listed. Page 0
// is the reply that had the record. Once all pages are added, it may be read concurrently.
type pieceList struct {
	room  *listRoom
	first *machine.Object
	pages []storedPage // from page 1 on

	blobs   []store.BlobID // of all pages, unless unnamed
	unnamed bool           // there was no room for them

	file                   *os.File // has no name
	inMemory, onDisk, held int64    // taken from the room; held counts ids
}

// storedPage is a page in its encoded form, which is in data or else in the list's file.
type storedPage struct {
	off      int64 // of its first byte in the object
	blob     int   // the index of its first blob
	data     []byte
	at, size int64
}

func newPieceList(room *listRoom, first *machine.Object) *pieceList {
	return &pieceList{room: room, first: first, blobs: appendBlobs(nil, first.Pieces)}
}

func appendBlobs(blobs []store.BlobID, pieces []machine.Piece) []store.BlobID {
	for i := range pieces {
		if pieces[i].Data == nil {
			blobs = append(blobs, pieces[i].Ref.Blob)
		}
	}
	return blobs
}

// add appends the page that begins at off in the object.
func (l *pieceList) add(off int64, pieces []machine.Piece) error {
	data := encodePage(pieces)
	page := storedPage{off: off, blob: len(l.blobs), at: l.onDisk, size: int64(len(data))}
	if l.room.memory.TryAcquire(page.size) {
		page.data = data
		l.inMemory += page.size
	} else if err := l.spill(data); err != nil {
		return err
	}
	l.pages = append(l.pages, page)
	l.name(appendBlobs(nil, pieces))
	return nil
}

// name adds the ids of a page's blobs, or gives up all ids if there is no room.
func (l *pieceList) name(blobs []store.BlobID) {
	if !l.unnamed && l.room.blobs.TryAcquire(int64(len(blobs))) {
		l.blobs, l.held = append(l.blobs, blobs...), l.held+int64(len(blobs))
		return
	}
	l.room.blobs.Release(l.held)
	l.blobs = nil
	l.held = 0
	l.unnamed = true
}

func (l *pieceList) spill(data []byte) (err error) {
	if !l.room.disk.TryAcquire(int64(len(data))) {
		return s3err.Msg(s3err.SlowDown, "This node serves too many very large reads. Try again later, or read the object in ranges.")
	}
	l.onDisk += int64(len(data))
	if l.file == nil {
		l.file, err = os.CreateTemp(l.room.dir, ".pieces-")
		if err == nil {
			err = os.Remove(l.file.Name())
		}
	}
	if err == nil {
		_, err = l.file.Write(data)
	}
	if err != nil {
		return &store.Error{Op: "list the blobs of a large object", Kind: store.KindUnavailable, Err: err, Hint: "use another node, or read the object in ranges"}
	}
	return nil
}

// page returns the pieces of a page.
func (l *pieceList) page(i int) ([]machine.Piece, error) {
	if i == 0 {
		return l.first.Pieces, nil
	}
	p := l.pages[i-1]
	if p.data == nil {
		p.data = make([]byte, p.size)
		if _, err := l.file.ReadAt(p.data, p.at); err != nil {
			return nil, fmt.Errorf("read the list of a large object's blobs: %w", err)
		}
	}
	return decodePage(p.data)
}

// blobsFrom returns the blobs of a page and all later ones, if the list has kept them.
func (l *pieceList) blobsFrom(page int) (blobs []store.BlobID, known bool) {
	if l.unnamed || page == 0 {
		return l.blobs, !l.unnamed
	}
	return l.blobs[l.pages[page-1].blob:], true
}

// between returns the pieces of the object's bytes [off, end), cut to size.
func (l *pieceList) between(off, end int64) (found []machine.Piece, err error) {
	i := sort.Search(len(l.pages), func(i int) bool { return l.pages[i].off > off })
	at := l.first.Off
	if i > 0 {
		at = l.pages[i-1].off
	}
	for ; at < end && i <= len(l.pages); i++ {
		pieces, err := l.page(i)
		if err != nil {
			return nil, err
		}
		for _, p := range pieces {
			from, to := max(off-at, 0), min(end-at, int64(p.Len))
			at += int64(p.Len)
			if from < to {
				p.Off, p.Len = p.Off+int(from), int(to-from)
				found = append(found, p)
			}
		}
	}
	return found, nil
}

// close gives the room back. A nil list has none.
func (l *pieceList) close() {
	if l == nil || l.inMemory+l.onDisk == 0 {
		return
	}
	if l.file != nil {
		_ = l.file.Close() // nothing in it is needed
	}
	l.room.memory.Release(l.inMemory)
	l.room.disk.Release(l.onDisk)
	l.room.blobs.Release(l.held)
}
