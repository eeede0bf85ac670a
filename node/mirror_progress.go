package node

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/raftgroup"
)

// A sole voter has no peer that would recognize an old copy of its directory. So it notes the length
// of its Raft log on every disk. A length is durable in the directory and the mirror before it is
// noted, so no crash leaves a disk ahead of either.

// progressInterval is how often the length is noted while the log grows.
const progressInterval = time.Second

func progressName(of raftgroup.Incarnation) string { return fmt.Sprintf("progress-%x", of[:]) }

// encodeProgress has a fixed size, so that the file is overwritten in place, also on a full disk.
func encodeProgress(length uint64) []byte {
	b := fmt.Appendf(nil, "%020d", length)
	return fmt.Appendf(b, " %08x\n", crc32.ChecksumIEEE(b))
}

// readProgress returns 0 for a file that is absent or damaged.
func readProgress(path string) (length uint64, err error) {
	b, err := os.ReadFile(path)
	if diskfs.Transient(err) {
		return 0, err
	}
	_, err = fmt.Sscanf(string(b), "%d", &length)
	if err != nil || string(b) != string(encodeProgress(length)) {
		return 0, nil
	}
	return length, nil
}

func writeProgress(dir diskfs.FS, name string, length uint64) error {
	f, err := dir.Open(name)
	isNew := errors.Is(err, fs.ErrNotExist)
	if isNew {
		f, err = dir.Create(name)
	}
	if err != nil {
		return err
	}
	err = errors.Join(f.WriteVec([][]byte{encodeProgress(length)}, 0), f.Sync(), f.Close())
	if err != nil || !isNew {
		return err
	}
	return dir.SyncDir()
}

// progressNote is the progress file of one open disk.
type progressNote struct {
	length uint64        // that it has; read it only after done
	done   chan struct{} // closed when the write has returned
}

// keepProgress notes the length of the log until ctx ends, and once more then.
func (m *metaMirror) keepProgress(ctx context.Context) {
	var notes map[*disk.Disk]*progressNote
	for ; ctx.Err() == nil; retry.Sleep(ctx, progressInterval) {
		notes = m.noteProgress(notes)
	}
	awaitNotes(notes)
	if !m.killed.Load() {
		awaitNotes(m.noteProgress(notes))
	}
}

func awaitNotes(notes map[*disk.Disk]*progressNote) {
	var waits sync.WaitGroup
	for _, note := range notes {
		waits.Go(func() { responds(note.done) })
	}
	waits.Wait()
}

// noteProgress begins a write on each disk that is behind and has none under way.
func (m *metaMirror) noteProgress(before map[*disk.Disk]*progressNote) map[*disk.Disk]*progressNote {
	length := m.replicas.host.LogLength()
	disks := m.disks.data.Disks() // before the record is saved, so that it lists them all
	wanted := m.soleVoter() && !m.isOldCluster()
	if err := m.admissions.save(wanted); err != nil || !wanted {
		return before // the probes report a directory that takes no writes
	}
	name := progressName(m.admissions.incarnation)
	notes := map[*disk.Disk]*progressNote{}
	for _, d := range disks {
		if last := before[d]; last != nil && (!isClosed(last.done) || last.length >= length) {
			notes[d] = last
			continue
		}
		if d.Failed() != nil || length == 0 {
			continue
		}
		note := &progressNote{done: make(chan struct{})}
		notes[d] = note
		go func() {
			defer close(note.done)
			if writeProgress(d.FS(), name, length) == nil { // otherwise the next round repeats it
				note.length = length
			}
		}()
	}
	return notes
}
