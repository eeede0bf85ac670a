package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/internal/wire/wiretest"
	"github.com/cairn-storage/cairn/store"
)

func testRef(n uint32) store.Ref {
	return store.Ref{Blob: store.MakeBlobID(n%3, 1000+n, 5, n), Len: n * 1000, CRC: 0xC0FFEE00 + n}
}

var (
	testWho    = Caller{1, 2, 3, []uint32{4, 500}}
	testLock   = Lock{1, 2, LockPOSIX, true, 3, 4000, 5}
	testBy     = By{1, 70_000}
	testPath   = Path{Root, []string{"a", "b"}}
	testStage  = StageID{1_772_600_767_000, Root + 1}
	testHealth = Health{"1.0", 300, 400, 5, 60}
	testPlaced = []store.Placed{{Ref: testRef(9)}, {Ref: testRef(8)}}
	testRules  = Rules{30, 90, true, 86_400_000}
	testCopy   = ChunkCopy{Root + 1, 2, 3, testSlices, testPlaced, Root + 4}
	testKey    = BlobKey{Root + 1, testRef(7).Blob}
	testSlices = []Slice{{Off: 1, Data: []byte("data")}, {Off: 2, Data: []byte("sealed"), Len: 3}, {Off: 1 << 30, Len: 4000, Blob: 1, At: 5}}
)

func testInode(t Type) *inodeRec {
	r := &inodeRec{flags: flagACL | flagXattr, Attr: Attr{
		Type: t, Mode: 0o4755, UID: 1, GID: 70_000, Links: 3, Size: 1 << 33, Mapped: 4096,
		Mtime: 1_772_600_767_000_000_000, Ctime: 1_772_600_768_000_000_000, Atime: -1, Btime: 1_772_600_767_000_000_000,
		Version: 8, Data: 7, Parent: Root,
	}}
	switch t {
	case TypeDir:
		r.dirRec = dirRec{Root + 5, 9, Usage{10, 11}, Usage{12, 13}}
	case TypeSymlink:
		r.Target = "to/there"
	case TypeChar:
		r.Device = 0x103
	}
	return r
}

func taggedInode() *inodeRec {
	r := testInode(TypeFile)
	r.setTag("tag")
	return r
}

func tieredInode() *inodeRec {
	r := testInode(TypeFile)
	r.flags, r.tierRec = r.flags|flagTier, tierRec{TierIA, 7, 300, true}
	return r
}

func testChunk() *chunkRec {
	r := &chunkRec{version: 300}
	b := r.blob(testRef(9), 0)
	r.lay(0, 9000, b, 0)
	r.lay(100, 200, r.bytes(make([]byte, 100), 100), 0)
	r.lay(300, 350, r.bytes(make([]byte, 100), 70), 10)
	r.lay(ChunkSize-10, ChunkSize, r.blob(testRef(8), Root+1), 7)
	r.cut(5000, 6000)
	return r
}

func testReplica() *Replica {
	return &Replica{store.MakeNS(store.KindFile, 7), 1, 2, 3, 4, []byte("next"), true, 6, true, 7, 8, "no space"}
}

func testChanges() *Changes {
	return &Changes{
		rows: []changedRow{
			{rowPlace{colInode, Root, nil}, testInode(TypeDir)}, {rowPlace{colEntry, Root, []byte("a")}, &entryRec{Root + 1, TypeFile, 3}},
			{rowPlace{colOrder, Root, be64(3)}, &orderRec{Root + 1, TypeFile, "a"}}, {rowPlace{colXattr, Root, []byte("user.a")}, nil},
			{rowPlace{colXattr, Root, []byte("user.b")}, &valueRec{[]byte("b")}}, {rowPlace{colParent, Root + 1, Root.Key()}, &countRec{2}},
		},
		Chunks: []ChangedChunk{{Root + 1, ChunkMap{1, 2, []Extent{
			{Off: ChunkSize, Len: 4, Data: []byte("data")}, {Off: ChunkSize + 9, Len: 5, Blob: testRef(9), At: 6},
		}}}},
		Next: []byte("next"), block: 3, data: 5,
	}
}

func rowFormat(name string, v wirer) wiretest.Format { return wiretest.Row(name, v, encode, readRow) }

func readRow(b []byte, v wirer, _ store.ErrKind, what string) error { return decodeRow(b, v, what) }

// bornFormat is a row that is younger than a snapshot.
func bornFormat(name string, v wirer, born SnapshotID) wiretest.Format {
	return wiretest.Row(name, v, func(v wirer) []byte {
		c := wire.NewWriter(formatV2)
		wire.Uvarint(c, &born)
		v.wire(c)
		return c.B
	}, readRow)
}

func rowFormats() []wiretest.Format {
	return []wiretest.Format{
		rowFormat("file", testInode(TypeFile)), rowFormat("directory", testInode(TypeDir)),
		rowFormat("file with a tag", taggedInode()), rowFormat("file in a tier", tieredInode()),
		rowFormat("symbolic link", testInode(TypeSymlink)), rowFormat("device", testInode(TypeChar)),
		rowFormat("entry", &entryRec{Root + 1, TypeFile, 3}), rowFormat("order", &orderRec{Root + 1, TypeFile, "name"}),
		rowFormat("parent", &countRec{2}), rowFormat("chunk", testChunk()), rowFormat("blob", &blobRec{1, 2, 3, 4}),
		rowFormat("value", &valueRec{[]byte("value")}), rowFormat("mark", &mark{}),
		rowFormat("locks", &lockRec{[]Lock{testLock}, []Lock{testLock, testLock}}),
		rowFormat("leases", &leaseRec{[]lease{{1, true, 0}, {2, false, 3}}}),
		rowFormat("session", &sessionRec{"host", "peer", 15_000, 1, 2, 3, 4, true, Health{}, 0, false}),
		rowFormat("session that has reported", &sessionRec{"host", "peer", 15_000, 1, 2, 3, 4, false, testHealth, 0, false}),
		rowFormat("session at rest", &sessionRec{"host", "peer", 15_000, 1, 2, 3, 4, false, testHealth, 30_000, false}),
		rowFormat("protected session", &sessionRec{"host", "peer", 15_000, 1, 2, 3, 4, false, Health{}, 0, true}),
		rowFormat("user", &userRec{Usage{1, 2}, Usage{3, 4}}),
		rowFormat("filesystem", &fsRec{block: 1, session: 2, sessions: 3, reaped: 4, ended: true}),
		rowFormat("newest snapshot", &newestRec{300, 2, 3, 0, false}), rowFormat("newest snapshot of a replica", &newestRec{300, 2, 3, 4, true}),
		rowFormat("snapshot", &snapshotRec{300, 2, 1, 4, "name", true}),
		rowFormat("trash time", &trashTimeRec{1, 2, false}), rowFormat("removed", &trashRec{Root, "name", nil}),
		rowFormat("upgraded trash time", &trashTimeRec{1, 2, true}),
		rowFormat("removed after the upgrade", &trashRec{Root, "name", &Circumstances{1, Remover{2, 300, 299, true}, 4, -5, true, false}}),
		rowFormat("removed under the lock of its database", &trashRec{Root, "db-wal", &Circumstances{Session: 1, Locked: true}}),
		rowFormat("replica", testReplica()), rowFormat("meter", &Meter{1, -2, -3, -4, 5}),
		rowFormat("lifecycle", &Lifecycle{testRules, 1, 2, Tiers{3, 4, 5}, 6, Tiers{7, 8, 9}, 10, 11, "no space"}),
		bornFormat("entry behind a snapshot", &entryRec{Root + 1, TypeFile, 3}, 300),
		rowFormat("compaction", &Compaction{1, 300, 2, true, Place{Root + 1, 3}}), rowFormat("candidate", &candidateRec{300, 50}),
		rowFormat("layout", &Layout{First: regionSize, Split: true}), rowFormat("allocator", &allocatorRec{2 * Root, regionSize}),
		rowFormat("copies", &copiesRec{[]Ino{regionSize, 2 * regionSize}}), rowFormat("horizon", &horizonRec{300, 2}),
		rowFormat("ledger", &ledgerRec{debts: []*debt{{debtee{dir: Root}, -300, 1, Usage{400, 0}, true}, {debtee: debtee{uid: 7}, bytes: 300}}}),
	}
}

// samples are a command and a query of each number, with every field set.
var samples = map[opcode]wirer{
	opFormat: &Format{0o755, 1, 2}, opSetLimit: &SetLimit{Root, Usage{1, 2}}, opSetUserLimit: &SetUserLimit{1, Usage{2, 3}},
	opEnd: &End{true}, opErase: &erase{rowPlace{colEntry, Root, []byte("name")}, 5},
	opTakeSnapshot: &TakeSnapshot{"name"}, opDeleteSnapshot: &DeleteSnapshot{"name"}, querySnapshots: &askSnapshots{},
	opSetTrash: &SetTrash{300}, opEmptyTrash: &EmptyTrash{}, opRestore: &Restore{1, Root + 1}, queryTrash: &askTrash{1, Root, 2},
	opUpgradeRemovals: &upgradeRemovals{}, opRestoreName: &RestoreName{TrashKey{1, Root + 1, Root, "name"}, 2, 2 * Root, "new", -3},
	opCopyDirectory: &CopyDirectory{2 * Root, Root, "name"},
	queryUpgraded:   &askUpgraded{}, queryRemovals: &askRemovals{[]byte("after"), 2}, queryLent: &askLent{Root}, queryReapDue: &askReapDue{},
	opFollow: &Follow{true}, opNext: &Next{1}, opMakeReplica: &MakeReplica{store.MakeNS(store.KindFile, 7)}, opAttend: &Attend{1, "no space"},
	opReceive: &Receive{1, 2, []byte("from"), testChanges(), testPlaced}, opReveal: &Reveal{1}, opRelease: &Release{},
	opSpend: &Spend{300, 2, 1 << 20}, queryLoad: &askLoad{},
	opSetRules: &SetRules{testRules}, opUsed: &Used{[]Ino{Root + 1, Root + 2}}, opPass: &Pass{1, Root, Root + 2, Tiers{3, 4, 5}, "no space"},
	opMoveChunk: &MoveChunk{testCopy}, opSettle: &Settle{Root + 1, TierIA, 2}, queryLifecycle: &askLifecycle{}, queryTransitions: &askTransitions{Root},
	queryChanges: &askChanges{1, 2, []byte("from"), 3}, queryReplica: &askReplica{}, queryLeft: &askLeft{[]byte("from")},
	opMake:      &Make{testWho, Root, "name", TypeSymlink, 0o644, 0o022, 1, "target", true, 0},
	opCreate:    &Create{Make{testWho, Root, "name", TypeFile, 0o644, 0o022, 0, "", true, 0}},
	opLink:      &Link{testWho, Root + 1, Root, "name"},
	opRemove:    &Remove{testWho, Root, "name", true, true, Remover{}},
	opRename:    &Rename{testWho, Root, "name", Root + 1, "new", true, true, true},
	opSetAttr:   &SetAttr{testWho, Root, setAll, 0o644, 1, 2, 3, true, -4, 5},
	opSetXattr:  &SetXattr{testWho, Root, "user.a", []byte("value"), true, true, true},
	opWrite:     &Write{testWho, Root + 1, true, testSlices, testPlaced, Root + 2, 3, 4},
	opWriteAttr: &WriteAttr{Write{testWho, Root + 1, true, testSlices, testPlaced, Root + 2, 3, 4}, SetAttr{testWho, Root + 1, setAll, 0o644, 1, 2, 3, true, -4, 5}},
	opPunch:     &Punch{testWho, Root + 1, 2, 3, true}, opShift: &Shift{testWho, Root + 1, 4096, 8192, true},
	opCopy: &Copy{testWho, Root + 1, 2, Root + 3, 4, 5}, opCompact: &Compact{testWho, testCopy},
	opOpenSession: &OpenSession{"host", "peer", 15_000}, opRenew: &Renew{1, 2}, opCloseSession: &CloseSession{1},
	opKeepAlive: &KeepAlive{Renew{1, 2}, true},
	opTouch:     &touch{2},
	opProtect:   &Protect{KeepAlive{Renew{2, 3}, true}, 1},
	opAnnounce:  &Announce{1, []Ino{Root}, []Ino{Root + 1, Root + 2}}, opReap: &reap{},
	opSetLock: &SetLock{Root + 1, testLock, true, true}, opLease: &Lease{testWho, []Ino{Root, Root + 1}, true}, opYield: &Yield{1, []Ino{Root}},
	opReport: &Report{1, testHealth}, opReclaim: &reclaim{Root}, opReserve: &Reserve{1},
	opDelegate: &Delegate{testWho, Root}, opReserveFiles: &ReserveFiles{testWho, Root, 300},
	opCommit: &Commit{Batch{1, []Part{{-1, Root + 1, &Make{testWho, Root, "name", TypeFile, 0o644, 0o022, 1, "target", true, 0}}}}, true, true},
	opBatch: &Batch{1, []Part{
		{-1, Root + 1, &Make{testWho, Root, "name", TypeFile, 0o644, 0o022, 1, "target", true, 0}}, {2, 0, &Write{Caller: testWho, Ino: Root + 1, Slices: testSlices, Blobs: testPlaced}},
		{3, 0, &SetAttr{Caller: testWho, Ino: Root, Set: SetMode, Mode: 0o644}}, {4, 0, &Remove{testWho, Root, "name", true, true, Remover{}}}, {5, 0, &Rename{testWho, Root, "name", Root + 1, "new", true, true, true}},
	}},

	opMakeUnnamed: &MakeUnnamed{testWho, Root, 0o644, 0o022}, opLinkUnnamed: &LinkUnnamed{Link{testWho, Root + 1, Root, "name"}},

	queryLookup: &askLookup{testWho, Root, "name"}, queryAttr: &askAttr{testWho, Root, MayRead},
	queryEntries: &askEntries{Root, 1, 2, true, 3}, queryXattrs: &askXattrs{testWho, Root, "user.a"},
	queryMap: &askMap{Root + 1, 2, 3}, querySeek: &askSeek{Root + 1, 2, true}, queryRagged: &askRagged{Place{Root + 1, 2}, true},
	queryLock: &askLock{Root + 1, testLock}, queryNotices: &askNotices{1}, queryAwait: &awaitNotices{askNotices{1}},
	queryAwaitLong: &awaitLong{awaitNotices{askNotices{1}}, 3750}, querySessions: &askSessions{1, 2},
	querySpaceAt: &askSpaceAt{Root + 1, Root}, querySpace: &askSpace{Root}, queryUsers: &askUsers{1, 2}, queryStatus: &askStatus{}, queryHoldings: &askHoldings{1},
	queryBelow: &askBelow{Root, []Ino{Root + 1}}, queryFirstMaps: &askFirstMaps{[]Ino{Root + 1, Root + 2}},

	opPut: &Put{
		testBy, testPath, Expected{&State{Root + 1, 2}}, true, []byte("data"), testPlaced, Root + 2,
		"name", testStage, "tag", []Xattr{{"user.a", []byte("value")}},
	},
	opDrop: &Drop{testBy, testPath, Expected{}, true}, opStage: &Stage{testBy, 300, []byte("note")}, opUnstage: &Unstage{testStage},
	opGather:  &Gather{testStage, Root + 1, 300, []Ino{Root + 2, Root + 3}},
	queryFile: &askFile{OpenPath{testBy, testPath, 1, 2, 3}}, queryPaths: &askPaths{ListPaths{testBy, Root, "from", "prefix", "/", 300}},
	queryStages: &askStages{testStage, 300},

	opClaimCompaction: &ClaimCompaction{1, 300, true}, opIndexBlobs: &indexBlobs{}, opSweep: &sweep{}, opDiscard: &Discard{Root + 1, testPlaced},
	opDropCandidates: &DropCandidates{300, []BlobKey{testKey}}, queryBacklog: &askBacklog{},
	opRelocate:      &Relocate{testPlaced[0], Root + 2, []Move{{testKey, Spans{{1, 2}, {300, 4}}}}, relocateCursor{1, Place{Root + 1, 2}}},
	queryCandidates: &ListCandidates{testKey, 300, 50}, queryBlobUse: &askBlobUse{testKey, Place{Root + 1, 2}},

	opDivide: &divide{}, opReserveIn: &ReserveIn{1, regionSize, 32}, queryLayout: &askLayout{},
	opSurvey: &survey{true}, opTidy: &tidy{chores{1, 2, 3, 300}}, opConclude: &conclude{chores{1, 2, 3, 300}, true},
}

func messageFormats(t require.TestingT) []wiretest.Format {
	require.Len(t, samples, len(commands.Kinds)+len(queries.Kinds), "a sample of each")
	return append(wiretest.Messages(&commands, samples, open, message), wiretest.Messages(&queries, samples, open, message)...)
}

func TestGolden(t *testing.T) {
	wiretest.Golden(t, "../../proto/testdata/file/formats.txt", append(rowFormats(), messageFormats(t)...))
}

func TestUnknownFormat(t *testing.T) {
	wiretest.Refusals(t, New(), formats.Newest, messageFormats(t))
	wiretest.Refusals(t, New(), formatsOfRows.Newest, rowFormats())
}

func TestInspect(t *testing.T) {
	for op, want := range map[opcode]bool{opRemove: true, opRenew: true, opWrite: false} {
		frees, err := New().Inspect(message(op, samples[op]))
		require.NoError(t, err)
		require.Equal(t, want, frees, commands.Kinds[op].Name)
	}
}
