package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/internal/wire/wiretest"
	"github.com/cairn-storage/cairn/store"
)

func testRef(n uint32) store.Ref {
	return store.Ref{Blob: store.MakeBlobID(n%3, 1000+n, 5, n), Len: n * 1000, CRC: 0xC0FFEE00 + n}
}

var (
	testWho    = machine.Caller{Session: 1, UID: 2, GID: 3, Groups: []uint32{4, 500}}
	testLock   = machine.Lock{Session: 1, Owner: 2, Kind: machine.LockPOSIX, Write: true, Start: 3, End: 4000, PID: 5}
	testBy     = machine.By{UID: 1, GID: 70_000}
	testPath   = machine.Path{Dir: machine.Root, Names: []string{"a", "b"}}
	testStage  = machine.StageID{End: 1_772_600_767_000, Dir: machine.Root + 1}
	testHealth = machine.Health{Version: "1.0", Cached: 300, Unwritten: 400, Stalled: 5, Longest: 60}
	testPlaced = []store.Placed{{Ref: testRef(9)}, {Ref: testRef(8)}}
	testRules  = machine.Rules{IA: 30, Archive: 90, Back: true, Day: 86_400_000}
	testCopy   = machine.ChunkCopy{Ino: machine.Root + 1, Chunk: 2, Version: 3, Slices: testSlices, Blobs: testPlaced, Home: machine.Root + 4}
	testKey    = machine.BlobKey{Home: machine.Root + 1, Blob: testRef(7).Blob}
	testSlices = []machine.Slice{{Off: 1, Data: []byte("data")}, {Off: 2, Data: []byte("sealed"), Len: 3}, {Off: 1 << 30, Len: 4000, Blob: 1, At: 5}}
)

func testInode(t machine.Type) *machine.InodeRec {
	r := &machine.InodeRec{Flags: machine.FlagACL | machine.FlagXattr, Attr: machine.Attr{
		Type: t, Mode: 0o4755, UID: 1, GID: 70_000, Links: 3, Size: 1 << 33, Mapped: 4096,
		Mtime: 1_772_600_767_000_000_000, Ctime: 1_772_600_768_000_000_000, Atime: -1, Btime: 1_772_600_767_000_000_000,
		Version: 8, Data: 7, Parent: machine.Root,
	}}
	switch t {
	case machine.TypeDir:
		r.DirRec = machine.DirRec{Next: machine.Root + 5, Cookie: 9, Below: machine.Usage{Bytes: 10, Inodes: 11}, Limit: machine.Usage{Bytes: 12, Inodes: 13}}
	case machine.TypeSymlink:
		r.Target = "to/there"
	case machine.TypeChar:
		r.Device = 0x103
	}
	return r
}

func taggedInode() *machine.InodeRec {
	r := testInode(machine.TypeFile)
	r.SetTag("tag")
	return r
}

func tieredInode() *machine.InodeRec {
	r := testInode(machine.TypeFile)
	r.Flags, r.TierRec = r.Flags|machine.FlagTier, machine.TierRec{Tier: machine.TierIA, Settled: 7, Used: 300, Back: true}
	return r
}

func testChunk() *chunkRec {
	r := &chunkRec{version: 300}
	b := r.blob(testRef(9), 0)
	r.lay(0, 9000, b, 0)
	r.lay(100, 200, r.bytes(make([]byte, 100), 100), 0)
	r.lay(300, 350, r.bytes(make([]byte, 100), 70), 10)
	r.lay(machine.ChunkSize-10, machine.ChunkSize, r.blob(testRef(8), machine.Root+1), 7)
	r.cut(5000, 6000)
	return r
}

func testReplica() *machine.Replica {
	return &machine.Replica{Of: store.MakeNS(store.KindFile, 7), Copied: 1, Taken: 2, Round: 3, RoundAt: 4, Next: []byte("next"), Complete: true, Bytes: 6, Releases: true, Worker: 7, Until: 8, Trouble: "no space"}
}

func testChanges() *machine.Changes {
	return &machine.Changes{
		Rows: []machine.ChangedRow{
			{RowPlace: machine.RowPlace{Col: machine.ColInode, Ino: machine.Root, Suffix: nil}, Value: testInode(machine.TypeDir)}, {RowPlace: machine.RowPlace{Col: machine.ColEntry, Ino: machine.Root, Suffix: []byte("a")}, Value: &machine.EntryRec{Ino: machine.Root + 1, Typ: machine.TypeFile, Cookie: 3}},
			{RowPlace: machine.RowPlace{Col: machine.ColOrder, Ino: machine.Root, Suffix: machine.BE64(3)}, Value: &machine.OrderRec{Ino: machine.Root + 1, Typ: machine.TypeFile, Name: "a"}}, {RowPlace: machine.RowPlace{Col: machine.ColXattr, Ino: machine.Root, Suffix: []byte("user.a")}, Value: nil},
			{RowPlace: machine.RowPlace{Col: machine.ColXattr, Ino: machine.Root, Suffix: []byte("user.b")}, Value: &machine.ValueRec{Value: []byte("b")}}, {RowPlace: machine.RowPlace{Col: machine.ColParent, Ino: machine.Root + 1, Suffix: machine.Root.Key()}, Value: &machine.CountRec{Names: 2}},
		},
		Chunks: []machine.ChangedChunk{{Ino: machine.Root + 1, ChunkMap: machine.ChunkMap{Chunk: 1, Version: 2, Extents: []machine.Extent{
			{Off: machine.ChunkSize, Len: 4, Data: []byte("data")}, {Off: machine.ChunkSize + 9, Len: 5, Blob: testRef(9), At: 6},
		}}}},
		Next: []byte("next"), Block: 3, Data: 5,
	}
}

func rowFormat(name string, v machine.Wirer) wiretest.Format {
	return wiretest.Row(name, v, machine.Encode, readRow)
}

func readRow(b []byte, v machine.Wirer, _ store.ErrKind, what string) error {
	return machine.DecodeRow(b, v, what)
}

// bornFormat is a row that is younger than a snapshot.
func bornFormat(name string, v machine.Wirer, born machine.SnapshotID) wiretest.Format {
	return wiretest.Row(name, v, func(v machine.Wirer) []byte {
		c := wire.NewWriter(machine.FormatV2)
		wire.Uvarint(c, &born)
		v.Wire(c)
		return c.B
	}, readRow)
}

func rowFormats() []wiretest.Format {
	return []wiretest.Format{
		rowFormat("file", testInode(machine.TypeFile)), rowFormat("directory", testInode(machine.TypeDir)),
		rowFormat("file with a tag", taggedInode()), rowFormat("file in a tier", tieredInode()),
		rowFormat("symbolic link", testInode(machine.TypeSymlink)), rowFormat("device", testInode(machine.TypeChar)),
		rowFormat("entry", &machine.EntryRec{Ino: machine.Root + 1, Typ: machine.TypeFile, Cookie: 3}), rowFormat("order", &machine.OrderRec{Ino: machine.Root + 1, Typ: machine.TypeFile, Name: "name"}),
		rowFormat("parent", &machine.CountRec{Names: 2}), rowFormat("chunk", testChunk()), rowFormat("blob", &blobRec{1, 2, 3, 4}),
		rowFormat("value", &machine.ValueRec{Value: []byte("value")}), rowFormat("mark", &mark{}),
		rowFormat("NFS states", &statesRec{removed: true, list: []state{
			{StateID: machine.StateID{Number: 1, Seq: 2}, owner: 3, access: machine.MayRead, verifier: 5}, {StateID: machine.StateID{Number: 6, Seq: 7}, owner: 8, parent: 1},
		}}),
		rowFormat("locks", &lockRec{[]machine.Lock{testLock}, []machine.Lock{testLock, testLock}}),
		rowFormat("leases", &leaseRec{[]lease{{1, true, 0}, {2, false, 3}}}),
		rowFormat("session", &sessionRec{"host", "peer", 15_000, 1, 2, 3, 4, true, machine.Health{}, 0, false}),
		rowFormat("session that has reported", &sessionRec{"host", "peer", 15_000, 1, 2, 3, 4, false, testHealth, 0, false}),
		rowFormat("session at rest", &sessionRec{"host", "peer", 15_000, 1, 2, 3, 4, false, testHealth, 30_000, false}),
		rowFormat("protected session", &sessionRec{"host", "peer", 15_000, 1, 2, 3, 4, false, machine.Health{}, 0, true}),
		rowFormat("user", &userRec{machine.Usage{Bytes: 1, Inodes: 2}, machine.Usage{Bytes: 3, Inodes: 4}}),
		rowFormat("filesystem", &fsRec{block: 1, session: 2, sessions: 3, reaped: 4, ended: true}),
		rowFormat("newest snapshot", &newestRec{300, 2, 3, 0, false}), rowFormat("newest snapshot of a replica", &newestRec{300, 2, 3, 4, true}),
		rowFormat("snapshot", &snapshotRec{300, 2, 1, 4, "name", true}),
		rowFormat("trash time", &trashTimeRec{1, 2, false}), rowFormat("removed", &trashRec{machine.Root, "name", nil}),
		rowFormat("upgraded trash time", &trashTimeRec{1, 2, true}),
		rowFormat("removed after the upgrade", &trashRec{machine.Root, "name", &machine.Circumstances{Session: 1, Remover: machine.Remover{Process: 2, Step: 300, Listed: 299, Creates: true}, Delay: 4, DirMtime: -5, Replaced: true, Locked: false}}),
		rowFormat("removed under the lock of its database", &trashRec{machine.Root, "db-wal", &machine.Circumstances{Session: 1, Locked: true}}),
		rowFormat("replica", testReplica()), rowFormat("meter", &machine.Meter{At: 1, Level: -2, Small: -3, Credits: -4, Spent: 5}),
		rowFormat("lifecycle", &machine.Lifecycle{Rules: testRules, Since: 1, Next: 2, Counted: machine.Tiers{3, 4, 5}, Ended: 6, Held: machine.Tiers{7, 8, 9}, Worker: 10, At: 11, Trouble: "no space"}),
		bornFormat("entry behind a snapshot", &machine.EntryRec{Ino: machine.Root + 1, Typ: machine.TypeFile, Cookie: 3}, 300),
		rowFormat("compaction", &machine.Compaction{Worker: 1, Round: 300, Touched: 2, Indexed: true, Next: machine.Place{Ino: machine.Root + 1, Chunk: 3}}), rowFormat("candidate", &candidateRec{300, 50}),
		rowFormat("layout", &machine.Layout{First: machine.RegionSize, Split: true}), rowFormat("allocator", &allocatorRec{2 * machine.Root, machine.RegionSize}),
		rowFormat("copies", &copiesRec{[]machine.Ino{machine.RegionSize, 2 * machine.RegionSize}}), rowFormat("horizon", &orphanEpochRec{300, 2}),
		rowFormat("ledger", &pendingUsageRec{deltas: []*usageDelta{{usageScope{dir: machine.Root}, -300, 1, machine.Usage{Bytes: 400, Inodes: 0}, true}, {usageScope: usageScope{uid: 7}, bytes: 300}}}),
	}
}

// samples are a command and a query of each number, with every field set.
var samples = map[machine.Opcode]machine.Wirer{
	machine.OpFormat: &machine.Format{Mode: 0o755, UID: 1, GID: 2}, machine.OpSetLimit: &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 1, Inodes: 2}}, machine.OpSetUserLimit: &machine.SetUserLimit{UID: 1, Limit: machine.Usage{Bytes: 2, Inodes: 3}},
	machine.OpEnd: &machine.End{Force: true}, machine.OpErase: &machine.Erase{From: machine.RowPlace{Col: machine.ColEntry, Ino: machine.Root, Suffix: []byte("name")}, Max: 5},
	machine.OpTakeSnapshot: &machine.TakeSnapshot{Name: "name"}, machine.OpDeleteSnapshot: &machine.DeleteSnapshot{Name: "name"}, machine.QuerySnapshots: &machine.AskSnapshots{},
	machine.OpSetTrash: &machine.SetTrash{Keep: 300}, machine.OpEmptyTrash: &machine.EmptyTrash{}, machine.OpRestore: &machine.Restore{Removed: 1, Ino: machine.Root + 1},
	machine.OpUpgradeRemovals: &machine.UpgradeRemovals{}, machine.OpRestoreName: &machine.RestoreName{TrashKey: machine.TrashKey{Removed: 1, Ino: machine.Root + 1, Dir: machine.Root, Name: "name"}, Last: 2, ToDir: 2 * machine.Root, ToName: "new", Mtime: -3},
	machine.OpCopyDirectory: &machine.CopyDirectory{From: 2 * machine.Root, Dir: machine.Root, Name: "name"},
	machine.QueryUpgraded:   &machine.AskUpgraded{}, machine.QueryRemovals: &machine.AskRemovals{Start: machine.Root, From: []byte("after"), Max: 2}, machine.QueryLent: &machine.AskLent{From: machine.Root}, machine.QueryReapDue: &machine.AskReapDue{},
	machine.OpFollow: &machine.Follow{Stop: true}, machine.OpNext: &machine.Next{Copied: 1}, machine.OpMakeReplica: &machine.MakeReplica{Of: store.MakeNS(store.KindFile, 7)}, machine.OpAttend: &machine.Attend{Worker: 1, Trouble: "no space"},
	machine.OpReceive: &machine.Receive{Round: 1, Taken: 2, From: []byte("from"), Page: testChanges(), Blobs: testPlaced}, machine.OpReveal: &machine.Reveal{Round: 1}, machine.OpRelease: &machine.Release{},
	machine.OpSpend: &machine.Spend{Large: 300, Small: 2, Provisioned: 1 << 20}, machine.QueryLoad: &machine.AskLoad{},
	machine.OpSetRules: &machine.SetRules{Rules: testRules}, machine.OpUsed: &machine.Used{Inos: []machine.Ino{machine.Root + 1, machine.Root + 2}}, machine.OpPass: &machine.Pass{Worker: 1, From: machine.Root, To: machine.Root + 2, Counted: machine.Tiers{3, 4, 5}, Trouble: "no space"},
	machine.OpMoveChunk: &machine.MoveChunk{ChunkCopy: testCopy}, machine.OpSettle: &machine.Settle{Ino: machine.Root + 1, Tier: machine.TierIA, Data: 2}, machine.QueryLifecycle: &machine.AskLifecycle{}, machine.QueryTransitions: &machine.AskTransitions{From: machine.Root},
	machine.QueryChanges: &machine.AskChanges{At: 1, Since: 2, From: []byte("from"), Max: 3}, machine.QueryReplica: &machine.AskReplica{}, machine.QueryLeft: &machine.AskLeft{From: []byte("from")},
	machine.OpMake:      &machine.Make{Caller: testWho, Dir: machine.Root, Name: "name", Type: machine.TypeSymlink, Mode: 0o644, Umask: 0o022, Device: 1, Target: "target", Exclusive: true, Promised: 0},
	machine.OpCreate:    &machine.Create{Make: machine.Make{Caller: testWho, Dir: machine.Root, Name: "name", Type: machine.TypeFile, Mode: 0o644, Umask: 0o022, Device: 0, Target: "", Exclusive: true, Promised: 0}},
	machine.OpLink:      &machine.Link{Caller: testWho, Ino: machine.Root + 1, Dir: machine.Root, Name: "name"},
	machine.OpRemove:    &machine.Remove{Caller: testWho, Dir: machine.Root, Name: "name", Directory: true, Open: true, Remover: machine.Remover{}},
	machine.OpRename:    &machine.Rename{Caller: testWho, Dir: machine.Root, Name: "name", ToDir: machine.Root + 1, ToName: "new", NoReplace: true, Exchange: true, Open: true},
	machine.OpSetAttr:   &machine.SetAttr{Caller: testWho, Ino: machine.Root, Set: machine.SetAll, Mode: 0o644, UID: 1, GID: 2, Size: 3, Opened: true, Atime: -4, Mtime: 5},
	machine.OpSetXattr:  &machine.SetXattr{Caller: testWho, Ino: machine.Root, Name: "user.a", Value: []byte("value"), Remove: true, Create: true, Replace: true},
	machine.OpWrite:     &machine.Write{Caller: testWho, Ino: machine.Root + 1, Append: true, Slices: testSlices, Blobs: testPlaced, Home: machine.Root + 2, Size: 3, Mtime: 4},
	machine.OpWriteAttr: &machine.WriteAttr{Write: machine.Write{Caller: testWho, Ino: machine.Root + 1, Append: true, Slices: testSlices, Blobs: testPlaced, Home: machine.Root + 2, Size: 3, Mtime: 4}, Then: machine.SetAttr{Caller: testWho, Ino: machine.Root + 1, Set: machine.SetAll, Mode: 0o644, UID: 1, GID: 2, Size: 3, Opened: true, Atime: -4, Mtime: 5}},
	machine.OpPunch:     &machine.Punch{Caller: testWho, Ino: machine.Root + 1, Off: 2, Len: 3, Extend: true}, machine.OpShift: &machine.Shift{Caller: testWho, Ino: machine.Root + 1, Off: 4096, Len: 8192, Insert: true},
	machine.OpCopy: &machine.Copy{Caller: testWho, From: machine.Root + 1, FromOff: 2, To: machine.Root + 3, ToOff: 4, Len: 5}, machine.OpCompact: &machine.Compact{Caller: testWho, ChunkCopy: testCopy},
	machine.OpOpenSession: &machine.OpenSession{Host: "host", Peer: "peer", Lease: 15_000}, machine.OpRenew: &machine.Renew{Session: 1, Announced: 2}, machine.OpCloseSession: &machine.CloseSession{Session: 1},
	machine.OpKeepAlive: &machine.KeepAlive{Renew: machine.Renew{Session: 1, Announced: 2}, Idle: true},
	machine.OpTouch:     &machine.Touch{Session: 2},
	machine.OpProtect:   &machine.Protect{KeepAlive: machine.KeepAlive{Renew: machine.Renew{Session: 2, Announced: 3}, Idle: true}, Replaces: 1},
	machine.OpAnnounce:  &machine.Announce{Session: 1, Open: []machine.Ino{machine.Root}, Closed: []machine.Ino{machine.Root + 1, machine.Root + 2}}, machine.OpReap: &machine.Reap{},
	machine.OpSetLock: &machine.SetLock{Ino: machine.Root + 1, Lock: testLock, Unlock: true, Wait: true}, machine.OpLease: &machine.Lease{Caller: testWho, Inos: []machine.Ino{machine.Root, machine.Root + 1}, Write: true}, machine.OpYield: &machine.Yield{Session: 1, Inos: []machine.Ino{machine.Root}},
	machine.OpReport: &machine.Report{Session: 1, Health: testHealth}, machine.OpReclaim: &machine.Reclaim{Ino: machine.Root}, machine.OpReserve: &machine.Reserve{Session: 1},
	machine.OpDelegate: &machine.Delegate{Caller: testWho, Dir: machine.Root}, machine.OpReserveFiles: &machine.ReserveFiles{Caller: testWho, Dir: machine.Root, Count: 300},
	machine.OpCommit: &machine.Commit{Batch: machine.Batch{Session: 1, Parts: []machine.Part{{At: -1, Ino: machine.Root + 1, Command: &machine.Make{Caller: testWho, Dir: machine.Root, Name: "name", Type: machine.TypeFile, Mode: 0o644, Umask: 0o022, Device: 1, Target: "target", Exclusive: true, Promised: 0}}}}, Acknowledged: true, Quota: true},
	machine.OpBatch: &machine.Batch{Session: 1, Parts: []machine.Part{
		{At: -1, Ino: machine.Root + 1, Command: &machine.Make{Caller: testWho, Dir: machine.Root, Name: "name", Type: machine.TypeFile, Mode: 0o644, Umask: 0o022, Device: 1, Target: "target", Exclusive: true, Promised: 0}}, {At: 2, Ino: 0, Command: &machine.Write{Caller: testWho, Ino: machine.Root + 1, Slices: testSlices, Blobs: testPlaced}},
		{At: 3, Ino: 0, Command: &machine.SetAttr{Caller: testWho, Ino: machine.Root, Set: machine.SetMode, Mode: 0o644}}, {At: 4, Ino: 0, Command: &machine.Remove{Caller: testWho, Dir: machine.Root, Name: "name", Directory: true, Open: true, Remover: machine.Remover{}}}, {At: 5, Ino: 0, Command: &machine.Rename{Caller: testWho, Dir: machine.Root, Name: "name", ToDir: machine.Root + 1, ToName: "new", NoReplace: true, Exchange: true, Open: true}},
	}},

	machine.OpMakeUnnamed: &machine.MakeUnnamed{Caller: testWho, Dir: machine.Root, Mode: 0o644, Umask: 0o022}, machine.OpLinkUnnamed: &machine.LinkUnnamed{Link: machine.Link{Caller: testWho, Ino: machine.Root + 1, Dir: machine.Root, Name: "name"}},

	machine.QueryLookup: &machine.AskLookup{Caller: testWho, Dir: machine.Root, Name: "name"}, machine.QueryAttr: &machine.AskAttr{Caller: testWho, Ino: machine.Root, Want: machine.MayRead},
	machine.QueryEntries: &machine.AskEntries{Dir: machine.Root, After: 1, Max: 2, Attrs: true, Session: 3}, machine.QueryXattrs: &machine.AskXattrs{Caller: testWho, Ino: machine.Root, Name: "user.a"},
	machine.QueryMap: &machine.AskMap{Ino: machine.Root + 1, Off: 2, Len: 3}, machine.QuerySeek: &machine.AskSeek{Ino: machine.Root + 1, Off: 2, Hole: true},
	machine.QueryLock: &machine.AskLock{Ino: machine.Root + 1, Lock: testLock}, machine.QueryNotices: &machine.AskNotices{Session: 1}, machine.QueryAwait: &machine.AwaitNotices{AskNotices: machine.AskNotices{Session: 1}},
	machine.QueryAwaitLong: &machine.AwaitLong{AwaitNotices: machine.AwaitNotices{AskNotices: machine.AskNotices{Session: 1}}, Patience: 3750}, machine.QuerySessions: &machine.AskSessions{After: 1, Max: 2},
	machine.QuerySpaceAt: &machine.AskSpaceAt{Dir: machine.Root + 1, Top: machine.Root}, machine.QuerySpace: &machine.AskSpace{Dir: machine.Root}, machine.QueryUsers: &machine.AskUsers{From: 1, Max: 2}, machine.QueryStatus: &machine.AskStatus{}, machine.QueryHoldings: &machine.AskHoldings{Session: 1},
	machine.QueryBelow: &machine.AskBelow{Dir: machine.Root, Inos: []machine.Ino{machine.Root + 1}}, machine.QueryFirstMaps: &machine.AskFirstMaps{Inos: []machine.Ino{machine.Root + 1, machine.Root + 2}},

	machine.OpPut: &machine.Put{
		By: testBy, Path: testPath, Expected: machine.Expected{State: &machine.State{Ino: machine.Root + 1, Data: 2}}, Directory: true, Data: []byte("data"), Blobs: testPlaced, Home: machine.Root + 2,
		From: "name", Stage: testStage, Tag: "tag", Xattrs: []machine.Xattr{{Name: "user.a", Value: []byte("value")}},
	},
	machine.OpDrop: &machine.Drop{By: testBy, Path: testPath, Expected: machine.Expected{}, Directory: true}, machine.OpStage: &machine.Stage{By: testBy, Keep: 300, Note: []byte("note")}, machine.OpUnstage: &machine.Unstage{StageID: testStage},
	machine.OpGather:  &machine.Gather{Stage: testStage, To: machine.Root + 1, Off: 300, From: []machine.Ino{machine.Root + 2, machine.Root + 3}},
	machine.QueryFile: &machine.AskFile{OpenPath: machine.OpenPath{By: testBy, Path: testPath, Off: 1, Len: 2, Suffix: 3}}, machine.QueryPaths: &machine.AskPaths{ListPaths: machine.ListPaths{By: testBy, Dir: machine.Root, From: "from", Prefix: "prefix", Delimiter: "/", Max: 300}},
	machine.QueryStages: &machine.AskStages{From: testStage, Max: 300},

	machine.OpClaimCompaction: &machine.ClaimCompaction{Worker: 1, Stalled: 300, Release: true}, machine.OpIndexBlobs: &machine.IndexBlobs{}, machine.OpSweep: &machine.Sweep{}, machine.OpDiscard: &machine.Discard{Home: machine.Root + 1, Blobs: testPlaced},
	machine.OpDropCandidates: &machine.DropCandidates{Before: 300, List: []machine.BlobKey{testKey}}, machine.QueryBacklog: &machine.AskBacklog{},
	machine.OpRelocate:      &machine.Relocate{To: testPlaced[0], Home: machine.Root + 2, Moves: []machine.Move{{From: testKey, Live: machine.Spans{{At: 1, Len: 2}, {At: 300, Len: 4}}}}, At: machine.RelocateCursor{Move: 1, Place: machine.Place{Ino: machine.Root + 1, Chunk: 2}}},
	machine.QueryCandidates: &machine.ListCandidates{From: testKey, Before: 300, Percent: 50}, machine.QueryBlobUse: &machine.AskBlobUse{BlobKey: testKey, From: machine.Place{Ino: machine.Root + 1, Chunk: 2}},

	machine.OpNFS: &machine.NFS{State: machine.StateID{Number: 1, Seq: 2}, Op: &machine.NFSCreate{
		Make: machine.Make{Caller: testWho, Dir: machine.Root, Name: "name", Type: machine.TypeFile, Mode: 0o644},
		Then: machine.SetAttr{Caller: testWho, Set: machine.SetSize, Size: 3}, Open: machine.Opening{Owner: 4, Access: machine.MayRead, Number: 5, Verifier: 6, Tiered: true},
	}},
	machine.QueryNFSMap: &machine.AskNFSMap{Caller: testWho, State: machine.StateID{Number: 1, Seq: 2}, Ino: machine.Root + 1, Stretches: []machine.Stretch{{Off: 2, Len: 3}}},

	machine.OpDivide: &machine.Divide{}, machine.OpReserveIn: &machine.ReserveIn{Session: 1, Region: machine.RegionSize, Count: 32}, machine.QueryLayout: &machine.AskLayout{},
	machine.OpSurvey: &machine.Survey{Sweep: true}, machine.OpTidy: &machine.Tidy{ReapPlan: machine.ReapPlan{Session: 1, Before: 2, Snapshot: 3, Now: 300}}, machine.OpConclude: &machine.Conclude{ReapPlan: machine.ReapPlan{Session: 1, Before: 2, Snapshot: 3, Now: 300}, Waiting: true},
}

func messageFormats(t require.TestingT) []wiretest.Format {
	require.Len(t, samples, len(machine.Commands.Kinds)+len(machine.Queries.Kinds), "a sample of each")
	return append(wiretest.Messages(&machine.Commands, samples, machine.OpenMessage, machine.Message), wiretest.Messages(&machine.Queries, samples, machine.OpenMessage, machine.Message)...)
}

func TestGolden(t *testing.T) {
	wiretest.Golden(t, "../../../proto/testdata/file/formats.txt", append(rowFormats(), messageFormats(t)...))
}

func TestUnknownFormat(t *testing.T) {
	wiretest.Refusals(t, New(), machine.Formats.Newest, messageFormats(t))
	wiretest.Refusals(t, New(), machine.FormatsOfRows.Newest, rowFormats())
}

func TestInspect(t *testing.T) {
	for op, want := range map[machine.Opcode]bool{machine.OpRemove: true, machine.OpRenew: true, machine.OpWrite: false} {
		frees, err := New().Inspect(machine.Message(op, samples[op]))
		require.NoError(t, err)
		require.Equal(t, want, frees, machine.Commands.Kinds[op].Name)
	}
}
