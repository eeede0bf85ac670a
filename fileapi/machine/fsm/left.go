package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// stepLeft is how many rows are counted.
const stepLeft = 1 << 16

func readLeft(x *machine.AskLeft, v view) (machine.Wirer, error) {
	out := &machine.Left{}
	return out, v.eachIndexed(machine.ColKept, x.From, func(suffix, _ []byte) (bool, error) {
		if out.Rows == stepLeft {
			return true, nil
		}
		out.Rows++
		if store.Col(suffix[16]) != machine.ColChunk {
			return false, nil
		}
		k, err := load[chunkRec](v, machine.ColChunk, machine.InoOf(suffix[8:]), suffix[17:], "chunk row")
		if err == nil && k != nil {
			for i := range k.extents {
				out.Bytes += uint64(k.extents[i].len)
			}
		}
		return false, err
	})
}
