package store

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"
)

var somePack = MakeBlobID(7, 100, 3, PackSeq(5, 3*PackUnit))

func someDirectory() []byte {
	var d Directory
	d.Add(Owner{NS: 9, Key: []byte("dir/a")}, 5000)
	d.Add(Owner{NS: 9, Key: []byte("dir/bc")}, 64)
	d.Add(Owner{NS: 12}, 1)
	return d.Owner().Key
}

func TestDirectoryFormat(t *testing.T) {
	require.Equal(t, "01"+"0900056469722f618827"+"000402626340"+"05000001", hex.EncodeToString(someDirectory()))
	members, err := Members(somePack, someDirectory())
	require.NoError(t, err)
	require.Equal(t, []Owned{
		{Owner{NS: 9, Key: []byte("dir/a")}, somePack.Member(0), 5000},
		{Owner{NS: 9, Key: []byte("dir/bc")}, somePack.Member(5056), 64},
		{Owner{NS: 12, Key: []byte{}}, somePack.Member(5120), 1},
	}, members)

	_, err = Members(somePack, []byte{2})
	require.Equal(t, KindUnknownFormat, KindOf(err))
	_, err = Members(MakeBlobID(7, 100, 3, PackSeq(5, PackUnit)), someDirectory())
	require.Equal(t, KindCorrupt, KindOf(err), "the members do not fit")
}

func TestMemberIDs(t *testing.T) {
	pack := MakeBlobID(7, 100, 3, PackSeq(PackNumbers-1, MaxPack))
	last := pack.Member(MaxPack - MemberAlign)
	require.Equal(t, "80000007"+"00000064"+"00000003"+"ffffffff", last.String())
	require.True(t, last.IsMember() && !pack.IsMember())
	require.Equal(t, pack, last.Stored())
	require.Equal(t, pack.PG(), last.PG())
	offset, size := last.InPack()
	require.Equal(t, []int{MaxPack - MemberAlign, MaxPack}, []int{offset, size})

	refs := []Ref{{Blob: pack}, {Blob: last, Len: 1}, {Blob: pack.Member(0), Len: 2}, {Blob: pack}}
	got, _, err := DecodeRefs(AppendRefs(nil, refs))
	require.NoError(t, err)
	require.Equal(t, refs, got)
}

func FuzzMembers(f *testing.F) {
	f.Add(someDirectory())
	f.Fuzz(func(t *testing.T, directory []byte) {
		members, _ := Members(somePack, directory)
		for _, m := range members {
			offset, size := m.Blob.InPack()
			require.Equal(t, somePack, m.Blob.Stored())
			require.LessOrEqual(t, offset+int(m.Len), size)
		}
	})
}
