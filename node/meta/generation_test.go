package meta

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Renumber appends the generation to the pinned row of "g".
func (oneRef) Renumber(tx store.Txn, e store.Era) error {
	v, _, err := tx.Get(pinCol, []byte("g"), nil)
	tx.Put(pinCol, []byte("g"), nil, fmt.Appendf(nil, "%s+%d", v, e))
	return err
}

func TestRangeThatArrivesAfterAGenerationIsRenumbered(t *testing.T) {
	from := newBench(t)
	require.NoError(t, from.run(opPin, "g", []byte("old")))
	m := beginMove(t, from)
	_, err := m.to.do(&pb.MetaCommand{Cmd: &pb.MetaCommand_BeginGeneration{BeginGeneration: 1}})
	require.NoError(t, err)
	m.finish()
	require.Equal(t, "old+1", m.to.pinned("g"))
}
