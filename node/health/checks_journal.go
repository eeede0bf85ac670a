package health

import (
	"fmt"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// journalWords are what a disk's journal may be.
const (
	journalOK      = "ok"
	journalFull    = "full"
	journalMissing = "missing"
)

func journalWord(b *pb.JournalBeat) string {
	switch {
	case b == nil:
		return journalMissing
	case b.Full:
		return journalFull
	}
	return journalOK
}

// JournalBytes returns the size of all journals' files, and what is live in them.
func (f *Facts) JournalBytes() (size, live uint64) {
	for _, b := range f.Beats {
		size, live = size+b.Journal.GetSize(), live+b.Journal.GetLive()
	}
	return size, live
}

func okJournals(v *view) string {
	_, live := v.Facts.JournalBytes()
	return fmt.Sprintf("the journals hold %d MiB of unflushed volume writes, counting all replicas", live>>20)
}

func findJournals(v *view) (out []Condition) {
	out = append(findVolumeLosses(v), findWeakJournals(v)...)
	v.eachDisk(func(n Node, d Disk) {
		c := Condition{Severity: Warning, Affected: []string{diskName(n, d)}}
		switch {
		case d.State != placement.DiskIn.String() || d.Health == data.Failed.String():
			return // that is told as it is
		case d.Journal == journalMissing && d.Class != placement.DiskArchive.String():
			c.Name = "journal-missing"
			c.What, c.detail = fmt.Sprintf("the journal of %s is not open", diskName(n, d)), "volumes journal their writes on other disks only"
			c.Next = "the node's log says why; if the journal is damaged, the shards on the disk are still in use: drain the disk, and replace it once that has finished"
		case d.Journal == journalFull && d.Health != data.Full.String():
			c.Name = "journal-full"
			c.What = fmt.Sprintf("the journal of %s is full and accepts no more volume writes", diskName(n, d))
			c.Next = "no action is needed if volumes are being flushed; otherwise check `cairn status` for what blocks writes"
		default:
			return
		}
		out = append(out, c)
	})
	return out
}
