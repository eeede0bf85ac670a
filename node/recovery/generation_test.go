package recovery

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// The intact group may have the frozen rows of a range that the other has served in its lost entries.
func TestIntactGroupsAreRenumberedWithAShortenedOne(t *testing.T) {
	f := fabric.NewNetwork().Join(1)
	defer f.Close()
	client := root.StartClient(root.ClientConfig{
		Fabric: f, Logger: slog.New(slog.DiscardHandler), Seeds: []placement.NodeID{1}, Beat: func() *pb.HeartbeatRequest { return nil },
	})
	defer client.Close()
	r := &run{Cluster: Cluster{Root: client}, survivors: []uint32{1}, reports: []*pb.SurvivorReport{{}}}
	intact, shortened := Group{id: 1, Action: Keep}, Group{id: 2, Action: Salvage}

	var err error
	r.gen, err = r.planGeneration([]Group{intact, shortened})
	require.NoError(t, err)
	command, err := r.command(t.Context(), intact)
	require.NoError(t, err)
	require.NotEmpty(t, command)
}
