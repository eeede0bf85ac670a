package root

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestARangeThatLeavesAGroupIsNotThereAlready(t *testing.T) {
	s := start(t)
	for id := range uint32(2) {
		s.must(&pb.RootCommand{Cmd: &pb.RootCommand_AddGroup{AddGroup: &pb.GroupRow{Id: id + 1}}}, nil)
	}
	var bucket pb.NameRow
	create := &pb.CreateName{Name: &pb.NameRow{Kind: uint32(store.NameBucket), Name: "photos"}}
	require.NoError(t, s.Propose(t.Context(), &pb.RootCommand{Cmd: &pb.RootCommand_CreateName{CreateName: create}}, &bucket))
	directory, err := s.Directory(t.Context(), store.MakeNS(store.KindObject, bucket.Id), 0)
	require.NoError(t, err)
	settled := directory.Ranges[0]
	_, err = s.BeginMove(t.Context(), settled, settled.Group)
	require.ErrorContains(t, err, "already")

	leaving, err := s.BeginMove(t.Context(), settled, 3-settled.Group)
	require.NoError(t, err)
	_, err = s.BeginMove(t.Context(), leaving, settled.Group)

	require.Equal(t, store.KindConflict, store.KindOf(err))
	require.ErrorContains(t, err, "the range is moving")
}
