package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/wire/wiretest"
	"github.com/cairn-storage/cairn/store"
)

func testRef(n uint32) store.Ref {
	return store.Ref{Blob: store.MakeBlobID(n%3, 1000+n, 5, n), Len: n * PageSize, CRC: 0xC0FFEE00 + n}
}

var (
	testTags = []Tag{{"Name", "database"}, {"empty", ""}}
	testSpec = Spec{Size: 100, Type: TypeIO2, IOPS: 5000, MultiAttach: true}
	testKey  = Encryption{KeyID: "key-1", Wrapped: []byte{1, 2, 3}, Default: true}
	testAttr = Attributes{User: "owner", Spec: testSpec, Zone: "zone-a", Encryption: testKey, Tags: testTags}
	testHash = tokenHash{1, 15: 16}
	testCopy = Copy{Family: 1 << 63, Source: 1, Held: 2, Into: 3, Size: 4, Pages: 5, Class: store.ClassEconomy, Failed: "why"}
	testSnap = SnapshotAttributes{Description: "nightly", Owner: "owner", Tags: testTags}
	yes      = true
)

func testContent() *content {
	c := &content{}
	c.set(0, 3, testRef(9), 5)
	c.set(7, 1, testRef(2), 0)
	c.set(254, 2, testRef(9), 1)
	return c
}

func row(name string, v wirer) wiretest.Format { return wiretest.Row(name, v, encode, decode) }

func rowFormats() []wiretest.Format {
	return []wiretest.Format{
		row("family", &familyRec{3, 4, 5, 6, 7}),
		row("branch", &branchRec{
			state: VolumeRecoverable, parent: 1, parentSeq: 2, seq: 3, flushed: 4, epoch: 5, owner: "gw", lease: 6, segment: 7,
			sealed: 8, mapped: 9, stored: 10, snapshots: 11, pending: []Pending{{12, 13}}, flatten: 14,
		}),
		row("branch filling", &branchRec{state: VolumeFilling, seq: 1, lease: 2, snapshots: 1, wait: 60}),
		row("branch reverted", &branchRec{seq: 5, epoch: 6, reverted: 6, reversions: []reversion{{4, layer{1, 2}, 3}}}),
		row("volume", &volumeRec{
			Attributes: testAttr, created: 1, source: 2, attachments: []Attachment{{"host", "/dev/sdf", 3, true}},
			modification: Modification{ModificationOptimizing, testSpec, testSpec, 4, 5}, modified: []store.Time{6, 7},
			autoEnableIO: true, impaired: true, until: 8, token: testHash,
		}),
		row("volume plain", &volumeRec{}),
		row("volume reserved", &volumeRec{Attributes: testAttr, created: 1, reservations: Reservations{
			Generation: 2, Type: ReservedWriteRegistrants, Holder: "one", Hosts: []Registrant{{"one", 3}, {"two", 1 << 60}},
		}}),
		row("volume after pods", &volumeRec{reservations: Reservations{Generation: 3, LastPod: 2}}),
		row("snapshot", &Snapshot{
			Branch: 1, Seq: 2, LSN: 3, State: SnapshotCompleted, Started: 4, Completed: 5, Size: 6, Mapped: 7,
			Description: "d", Owner: "o", Tags: testTags, Source: 8, Encryption: testKey, Public: true, Users: []string{"a", "b"},
			Lock: Lock{LockCompliance, 9, 10, 11}, Tier: Tier{TemporaryCompleted, 12, 13, 14, 15}, Until: 16, token: testHash,
		}),
		row("snapshot plain", &Snapshot{}),
		row("snapshot failed", &Snapshot{State: SnapshotFailed, Started: 1, Completed: 2, Size: 3, Owner: "o"}),
		row("chunk", testContent()),
		row("chunk of zeroes", &content{}),
		row("live", &liveRec{len: 5 * PageSize, crc: 7, counts: []uint32{0, 0, 1, 1 << 20, 0}}),
		row("home", &homeRec{[]home{{1, 2, 3, 4}, {1 << 20, 255, 0, 511}}}),
		row("segment", &Segment{Epoch: 1, Holders: []uint32{2, 3, 4}, Sealed: true, End: 5}),
		row("direct", &directRec{1}),
		row("point", &pointRec{3}),
		row("sweep", &sweepRec{1, 2}),
		row("token", &tokenRec{testHash, 1, 2}),
		row("copy", &testCopy),
		row("place", &placeRec{layer{1, 2}, layer{3, 4}, 5}),
	}
}

// samples are a command and a query of each number, with every field set.
var samples = map[opcode]wirer{
	opCreateVolume: &CreateVolume{"token", testAttr, 1, 2, 3, 4}, opDeleteVolume: &DeleteVolume{1, 30},
	opModify:              &Modify{1, 200, TypeIO1, true, 300, 400, &yes},
	opAdvanceModification: &AdvanceModification{1, ModificationCompleted},
	opSetVolume:           &SetVolume{1, &yes, new(bool), "host", true},
	opAttach:              &Attach{1, "host", "/dev/sdf", "zone-a", true}, opDetach: &Detach{1, "host", true},
	opReserve: &Reserve{1, ReservePreempt, "host", 2, 3, ReservedAccessRegistrants},
	opRevert:  &Revert{"token", 1, 2, 3, testSnap},
	opSkipEra: &SkipEra{1, 2}, opDropJournal: &DropJournal{1, 2},
	opClaim: &Claim{1, "gw", 2, 3, true}, opRenew: &Renew{1, 2, 3}, opRecovered: &Recovered{1, 2, 3},
	opRegister: &Register{1, 2, [][]uint32{{1, 2, 3}, {4}}}, opSeal: &Seal{1, 2, 3, 4, []uint32{5, 6, 7}}, opTrim: &Trim{1, 2}, opDirect: &Direct{1, 2, 3},
	opFlush: &Flush{
		1, 2, 3, 4, true,
		[]ChunkRuns{{5, []Run{{Page: 1, Pages: 2, Blob: testRef(9), Off: 3}, {Page: 4, Pages: 200}}}}, []store.Placed{{Ref: testRef(9)}},
	},
	opCreateSnapshot: &CreateSnapshot{"token", 1, 2, 3, testSnap}, opStartSnapshot: &StartSnapshot{"token", 1, 2, testKey, testSnap, 0},
	opFailSnapshot:     &FailSnapshot{1},
	opCompleteSnapshot: &CompleteSnapshot{1}, opCopySnapshot: &CopySnapshot{"token", 1, testKey, testSnap},
	opDeleteSnapshot: &DeleteSnapshot{1, 2}, opShareSnapshot: &ShareSnapshot{1, true, []string{"a"}, []string{"b"}, &yes},
	opLockSnapshot: &LockSnapshot{1, LockGovernance, 2, 3, 4}, opUnlockSnapshot: &UnlockSnapshot{1},
	opSetTier: &SetTier{1, TemporaryInProgress, 2}, opStartCopy: &StartCopy{"token", testCopy, testAttr, true, testSnap},
	opFailCopy: &FailCopy{1, "why"}, opRetag: &Retag{1, 2, testTags, []string{"k"}},
	opRestore: &Restore{1, 2}, opPurge: &Purge{1, 2}, opSweep: &sweep{}, opFlatten: &Flatten{1},
	opCompact: &Compact{store.Placed{Ref: testRef(9)}, []Move{{1, 2, 3, testRef(8).Blob, 4, 5}}, Place{1, 2, 3}},

	opDriverReserve: &driverReserve{Reserve{1, ReservePreempt, "host", 2, 3, ReservedAccessRegistrants}},

	queryVolumes: &askVolumes{1, 2}, querySnapshots: &askSnapshots{1, 2, 3}, querySnapshot: &askSnapshot{1},
	queryTakeover: &askTakeover{1}, queryMap: &askMap{Target{1, 2}, 3, 4}, queryBlocks: &askBlocks{Target{1, 0}, Target{0, 2}, 3, 4},
	querySparse:     &askSparse{testRef(1).Blob, 40, 5},
	queryFragmented: &askFragmented{1, 2}, queryFamily: &askFamily{}, querySegments: &askSegments{1},
	queryToken: &askToken{tokenHash{1, 2}}, queryUnowned: &askUnowned{1}, queryUnownedMap: &askMap{Target{1, 0}, 3, 4},
}

func messageFormats(t require.TestingT) []wiretest.Format {
	require.Len(t, samples, len(commands.Kinds)+len(queries.Kinds), "a sample of each")
	all := append(wiretest.Messages(&commands, samples, open, message), wiretest.Messages(&queries, samples, open, message)...)
	late := map[opcode]wirer{opStartSnapshot: &StartSnapshot{"token", 1, 2, testKey, testSnap, 60}}
	for _, f := range wiretest.Messages(&commands, late, open, message) {
		f.Name += " that times out"
		all = append(all, f)
	}
	return all
}

func TestGolden(t *testing.T) {
	wiretest.Golden(t, "../../proto/testdata/block/formats.txt", append(rowFormats(), messageFormats(t)...))
}

func TestUnknownFormat(t *testing.T) {
	wiretest.Refusals(t, New(), formats.Newest, append(rowFormats(), messageFormats(t)...))
}

func TestInspect(t *testing.T) {
	for op, want := range map[opcode]bool{opSweep: true, opTrim: true, opFlush: false} {
		frees, err := New().Inspect(message(op, samples[op]))
		require.NoError(t, err)
		require.Equal(t, want, frees, commands.Kinds[op].Name)
	}
}
