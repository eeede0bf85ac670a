package machine

import (
	"bytes"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/internal/wire"
)

// Opcode numbers commands and queries. Numbers are stored in logs.
type Opcode uint8

// The commands.
const (
	OpFormat       Opcode = 1
	OpSetLimit     Opcode = 2
	OpSetUserLimit Opcode = 3
	OpEnd          Opcode = 4
	OpErase        Opcode = 5

	OpTakeSnapshot   Opcode = 6
	OpDeleteSnapshot Opcode = 7

	OpSetTrash   Opcode = 8
	OpEmptyTrash Opcode = 9
	OpRestore    Opcode = 10

	OpSpend     Opcode = 12
	OpSetRules  Opcode = 13
	OpPass      Opcode = 14
	OpMoveChunk Opcode = 15

	OpMake     Opcode = 16
	OpLink     Opcode = 17
	OpRemove   Opcode = 18
	OpRename   Opcode = 19
	OpSetAttr  Opcode = 20
	OpSetXattr Opcode = 21
	OpCreate   Opcode = 22
	OpBatch    Opcode = 23

	OpFollow      Opcode = 24
	OpNext        Opcode = 25
	OpMakeReplica Opcode = 26
	OpAttend      Opcode = 27
	OpReceive     Opcode = 28
	OpReveal      Opcode = 29
	OpRelease     Opcode = 30

	OpWrite     Opcode = 32
	OpPunch     Opcode = 33
	OpShift     Opcode = 34
	OpCopy      Opcode = 35
	OpCompact   Opcode = 36
	OpWriteAttr Opcode = 37

	OpMakeUnnamed Opcode = 40
	OpLinkUnnamed Opcode = 41
	OpKeepAlive   Opcode = 42
	OpProtect     Opcode = 43
	OpTouch       Opcode = 44

	OpOpenSession  Opcode = 48
	OpRenew        Opcode = 49
	OpCloseSession Opcode = 50
	OpAnnounce     Opcode = 51
	OpReap         Opcode = 52
	OpSetLock      Opcode = 53
	OpLease        Opcode = 54
	OpYield        Opcode = 55
	OpReport       Opcode = 56
	OpUsed         Opcode = 57
	OpSettle       Opcode = 58
	OpReclaim      Opcode = 59
	OpReserve      Opcode = 60
	OpDelegate     Opcode = 61
	OpReserveFiles Opcode = 62
	OpCommit       Opcode = 63

	OpPut     Opcode = 64
	OpDrop    Opcode = 65
	OpStage   Opcode = 66
	OpUnstage Opcode = 67
	OpGather  Opcode = 68

	OpClaimCompaction Opcode = 80
	OpIndexBlobs      Opcode = 81
	OpSweep           Opcode = 82
	OpDropCandidates  Opcode = 83
	OpRelocate        Opcode = 84
	OpDiscard         Opcode = 85

	OpDivide    Opcode = 86
	OpReserveIn Opcode = 87
	OpSurvey    Opcode = 88
	OpTidy      Opcode = 89
	OpConclude  Opcode = 90

	OpUpgradeRemovals Opcode = 100
	OpRestoreName     Opcode = 101
	OpCopyDirectory   Opcode = 102

	OpNFS Opcode = 110
)

// The queries.
const (
	QueryLookup  Opcode = 128
	QueryAttr    Opcode = 129
	QueryEntries Opcode = 130
	QueryXattrs  Opcode = 131
	QueryMap     Opcode = 132
	QuerySeek    Opcode = 133
	// 134 is reserved: it listed fragmented chunks, and no release sent it.
	QueryLock     Opcode = 135
	QueryNotices  Opcode = 136
	QuerySessions Opcode = 137
	QuerySpace    Opcode = 138
	QueryUsers    Opcode = 139
	QueryStatus   Opcode = 140
	QueryHoldings Opcode = 141
	QueryBelow    Opcode = 142
	QuerySpaceAt  Opcode = 154

	QuerySnapshots Opcode = 143
	// 144 is reserved: it listed the trash for nodes before 0.3.0.

	QueryFile   Opcode = 145
	QueryPaths  Opcode = 146
	QueryStages Opcode = 147

	QueryChanges Opcode = 148
	QueryReplica Opcode = 149
	QueryLeft    Opcode = 150

	QueryAwait     Opcode = 151
	QueryFirstMaps Opcode = 152
	QueryAwaitLong Opcode = 153

	QueryLoad        Opcode = 160
	QueryLifecycle   Opcode = 161
	QueryTransitions Opcode = 162

	QueryBacklog    Opcode = 170
	QueryCandidates Opcode = 171
	QueryBlobUse    Opcode = 172

	QueryLayout Opcode = 180

	QueryUpgraded Opcode = 190
	QueryRemovals Opcode = 191
	QueryLent     Opcode = 192
	QueryReapDue  Opcode = 193

	QueryNFSMap Opcode = 200
)

// Commands are all commands by their number. Those that only let go of something
// run while the disks are full. So does Renew, or full disks would end sessions.
var Commands = wire.Table[Opcode, Command]{
	Formats: &Formats, Name: "command", Fields: Command.Wire,
	Kinds: map[Opcode]wire.Kind[Command]{
		OpFormat:       {Name: "make filesystem", Make: func() Command { return &Format{} }},
		OpSetLimit:     {Name: "set limit", Make: func() Command { return &SetLimit{} }},
		OpSetUserLimit: {Name: "set user's limit", Make: func() Command { return &SetUserLimit{} }},
		OpEnd:          {Name: "end filesystem", Frees: true, Make: func() Command { return &End{} }},
		OpErase:        {Name: "erase filesystem", Frees: true, Make: func() Command { return &Erase{} }},

		OpTakeSnapshot:   {Name: "take snapshot", Make: func() Command { return &TakeSnapshot{} }},
		OpDeleteSnapshot: {Name: "delete snapshot", Frees: true, Make: func() Command { return &DeleteSnapshot{} }},

		OpSetTrash:   {Name: "set trash", Frees: true, Make: func() Command { return &SetTrash{} }},
		OpEmptyTrash: {Name: "empty trash", Frees: true, Make: func() Command { return &EmptyTrash{} }},
		OpRestore:    {Name: "restore", Make: func() Command { return &Restore{} }},

		OpUpgradeRemovals: {Name: "upgrade removals", Frees: true, Make: func() Command { return &UpgradeRemovals{} }},
		OpRestoreName:     {Name: "restore name", Make: func() Command { return &RestoreName{} }},
		OpCopyDirectory:   {Name: "copy directory", Make: func() Command { return &CopyDirectory{} }},

		OpSpend:     {Name: "spend throughput", Frees: true, Make: func() Command { return &Spend{} }},
		OpSetRules:  {Name: "set lifecycle", Make: func() Command { return &SetRules{} }},
		OpPass:      {Name: "look for files to move", Frees: true, Make: func() Command { return &Pass{} }},
		OpMoveChunk: {Name: "move chunk", Make: func() Command { return &MoveChunk{} }},
		OpSettle:    {Name: "settle file", Frees: true, Make: func() Command { return &Settle{} }},

		OpMake:     {Name: "make inode", Make: func() Command { return &Make{} }},
		OpLink:     {Name: "link", Make: func() Command { return &Link{} }},
		OpRemove:   {Name: "remove name", Frees: true, Make: func() Command { return &Remove{} }},
		OpRename:   {Name: "rename", Make: func() Command { return &Rename{} }},
		OpSetAttr:  {Name: "set attributes", Make: func() Command { return &SetAttr{} }},
		OpSetXattr: {Name: "set extended attribute", Make: func() Command { return &SetXattr{} }},
		OpCreate:   {Name: "make and lease inode", Make: func() Command { return &Create{} }},

		OpMakeUnnamed: {Name: "make unnamed file", Make: func() Command { return &MakeUnnamed{} }},
		OpLinkUnnamed: {Name: "link unnamed file", Make: func() Command { return &LinkUnnamed{} }},

		OpBatch: {Name: "catch up", Make: func() Command { return &Batch{} }},

		OpDelegate:     {Name: "delegate directory", Make: func() Command { return &Delegate{} }},
		OpReserveFiles: {Name: "reserve file numbers", Make: func() Command { return &ReserveFiles{} }},
		OpCommit:       {Name: "commit", Make: func() Command { return &Commit{} }},

		OpFollow:      {Name: "follow filesystem", Frees: true, Make: func() Command { return &Follow{} }},
		OpNext:        {Name: "take what is copied next", Make: func() Command { return &Next{} }},
		OpMakeReplica: {Name: "make replica", Make: func() Command { return &MakeReplica{} }},
		OpAttend:      {Name: "attend replica", Frees: true, Make: func() Command { return &Attend{} }},
		OpReceive:     {Name: "receive changes", Make: func() Command { return &Receive{} }},
		OpReveal:      {Name: "reveal changes", Frees: true, Make: func() Command { return &Reveal{} }},
		OpRelease:     {Name: "release replica", Frees: true, Make: func() Command { return &Release{} }},

		OpWrite:     {Name: "write", Make: func() Command { return &Write{} }},
		OpPunch:     {Name: "punch hole", Frees: true, Make: func() Command { return &Punch{} }},
		OpShift:     {Name: "shift range", Make: func() Command { return &Shift{} }},
		OpCopy:      {Name: "copy range", Make: func() Command { return &Copy{} }},
		OpCompact:   {Name: "compact chunk", Make: func() Command { return &Compact{} }},
		OpWriteAttr: {Name: "write and set attributes", Make: func() Command { return &WriteAttr{} }},

		OpOpenSession:  {Name: "open session", Make: func() Command { return &OpenSession{} }},
		OpRenew:        {Name: "renew session", Frees: true, Make: func() Command { return &Renew{} }},
		OpKeepAlive:    {Name: "renew session", Frees: true, Make: func() Command { return &KeepAlive{} }},
		OpProtect:      {Name: "renew session", Frees: true, Make: func() Command { return &Protect{} }},
		OpTouch:        {Name: "touch session", Frees: true, Make: func() Command { return &Touch{} }},
		OpCloseSession: {Name: "close session", Frees: true, Make: func() Command { return &CloseSession{} }},
		OpAnnounce:     {Name: "announce open files", Frees: true, Make: func() Command { return &Announce{} }},
		OpReap:         {Name: "reap", Frees: true, Make: func() Command { return &Reap{} }},
		OpSetLock:      {Name: "lock", Frees: true, Make: func() Command { return &SetLock{} }},
		OpLease:        {Name: "lease", Make: func() Command { return &Lease{} }},
		OpYield:        {Name: "yield leases", Frees: true, Make: func() Command { return &Yield{} }},
		OpReport:       {Name: "report on session", Frees: true, Make: func() Command { return &Report{} }},
		OpUsed:         {Name: "tell of uses", Frees: true, Make: func() Command { return &Used{} }},

		OpReclaim: {Name: "reclaim lease", Frees: true, Make: func() Command { return &Reclaim{} }},
		OpReserve: {Name: "reserve numbers", Make: func() Command { return &Reserve{} }},

		OpPut:     {Name: "put", Make: func() Command { return &Put{} }},
		OpDrop:    {Name: "drop", Frees: true, Make: func() Command { return &Drop{} }},
		OpStage:   {Name: "stage", Make: func() Command { return &Stage{} }},
		OpUnstage: {Name: "end stage", Frees: true, Make: func() Command { return &Unstage{} }},
		OpGather:  {Name: "gather", Make: func() Command { return &Gather{} }},

		OpClaimCompaction: {Name: "claim compaction", Frees: true, Make: func() Command { return &ClaimCompaction{} }},
		OpIndexBlobs:      {Name: "index blobs", Make: func() Command { return &IndexBlobs{} }},
		OpSweep:           {Name: "sweep", Frees: true, Make: func() Command { return &Sweep{} }},
		OpDropCandidates:  {Name: "drop candidates", Frees: true, Make: func() Command { return &DropCandidates{} }},
		OpRelocate:        {Name: "relocate extents", Frees: true, Make: func() Command { return &Relocate{} }},
		OpDiscard:         {Name: "discard blobs", Frees: true, Make: func() Command { return &Discard{} }},

		OpDivide:    {Name: "make regions", Make: func() Command { return &Divide{} }},
		OpReserveIn: {Name: "reserve numbers in a region", Make: func() Command { return &ReserveIn{} }},
		OpSurvey:    {Name: "begin to reap", Frees: true, Make: func() Command { return &Survey{} }},
		OpTidy:      {Name: "reap a range", Frees: true, Make: func() Command { return &Tidy{} }},
		OpConclude:  {Name: "finish reaping", Frees: true, Make: func() Command { return &Conclude{} }},

		OpNFS: {Name: "run NFS operation", Make: func() Command { return &NFS{} }},
	},
}

// Queries are all queries by their number.
var Queries = wire.Table[Opcode, Query]{
	Formats: &Formats, Name: "query", Fields: Query.Wire,
	Kinds: map[Opcode]wire.Kind[Query]{
		QueryLookup:    {Name: "look up", Make: func() Query { return &AskLookup{} }},
		QueryAttr:      {Name: "read attributes", Make: func() Query { return &AskAttr{} }},
		QueryEntries:   {Name: "list directory", Make: func() Query { return &AskEntries{} }},
		QueryXattrs:    {Name: "read extended attributes", Make: func() Query { return &AskXattrs{} }},
		QueryMap:       {Name: "read map", Make: func() Query { return &AskMap{} }},
		QueryFirstMaps: {Name: "read first maps", Make: func() Query { return &AskFirstMaps{} }},
		QuerySeek:      {Name: "seek", Make: func() Query { return &AskSeek{} }},
		QueryLock:      {Name: "test lock", Make: func() Query { return &AskLock{} }},
		QueryNotices:   {Name: "read notices", Make: func() Query { return &AskNotices{} }},
		QueryAwait:     {Name: "wait for notices", Make: func() Query { return &AwaitNotices{} }},
		QueryAwaitLong: {Name: "wait long for notices", Make: func() Query { return &AwaitLong{} }},
		QuerySessions:  {Name: "list sessions", Make: func() Query { return &AskSessions{} }},
		QuerySpace:     {Name: "read usage", Make: func() Query { return &AskSpace{} }},
		QuerySpaceAt:   {Name: "read usage at a directory", Make: func() Query { return &AskSpaceAt{} }},
		QueryUsers:     {Name: "list users", Make: func() Query { return &AskUsers{} }},
		QueryStatus:    {Name: "read status", Make: func() Query { return &AskStatus{} }},
		QueryHoldings:  {Name: "count what a session holds", Make: func() Query { return &AskHoldings{} }},
		QueryBelow:     {Name: "look whether inodes are below a directory", Make: func() Query { return &AskBelow{} }},

		QuerySnapshots: {Name: "list snapshots", Make: func() Query { return &AskSnapshots{} }},

		QueryUpgraded: {Name: "read whether removals are upgraded", Make: func() Query { return &AskUpgraded{} }},
		QueryRemovals: {Name: "list removed names", Make: func() Query { return &AskRemovals{} }},
		QueryLent:     {Name: "list delegated directories", Make: func() Query { return &AskLent{} }},
		QueryReapDue:  {Name: "read next housekeeping", Make: func() Query { return &AskReapDue{} }},

		QueryFile:   {Name: "open path", Make: func() Query { return &AskFile{} }},
		QueryPaths:  {Name: "list paths", Make: func() Query { return &AskPaths{} }},
		QueryStages: {Name: "list stages", Make: func() Query { return &AskStages{} }},

		QueryChanges: {Name: "list changes", Make: func() Query { return &AskChanges{} }},
		QueryReplica: {Name: "read replica", Make: func() Query { return &AskReplica{} }},
		QueryLeft:    {Name: "count changes", Make: func() Query { return &AskLeft{} }},

		QueryLoad:        {Name: "read load", Make: func() Query { return &AskLoad{} }},
		QueryLifecycle:   {Name: "read lifecycle", Make: func() Query { return &AskLifecycle{} }},
		QueryTransitions: {Name: "list files to move", Make: func() Query { return &AskTransitions{} }},

		QueryBacklog:    {Name: "read compaction backlog", Make: func() Query { return &AskBacklog{} }},
		QueryCandidates: {Name: "list blobs to compact", Make: func() Query { return &ListCandidates{} }},
		QueryBlobUse:    {Name: "examine blob", Make: func() Query { return &AskBlobUse{} }},

		QueryLayout: {Name: "read layout", Make: func() Query { return &AskLayout{} }},

		QueryNFSMap: {Name: "read map for NFS", Make: func() Query { return &AskNFSMap{} }},
	},
}

// administrative are the commands that make and end a filesystem, limit what is in it and how
// much of that moves, and say what is kept of its past; and those by paths, which need no session.
var administrative = []Opcode{
	OpFormat, OpSetLimit, OpSetUserLimit, OpEnd, OpErase,
	OpTakeSnapshot, OpDeleteSnapshot, OpSetTrash, OpEmptyTrash, OpRestore, OpUpgradeRemovals, OpRestoreName, OpCopyDirectory,
	OpPut, OpDrop, OpStage, OpUnstage, OpGather,
	OpFollow, OpNext, OpMakeReplica, OpAttend, OpReceive, OpReveal, OpRelease, OpSpend,
	OpSetRules, OpPass, OpMoveChunk, OpSettle,
	OpClaimCompaction, OpIndexBlobs, OpSweep, OpDropCandidates, OpRelocate,
	OpDivide, OpSurvey, OpTidy, OpConclude, OpTouch, OpNFS,
}

// Administrative reports whether a command is for those who run the cluster. Whoever
// passes on commands of mounts must refuse it.
func Administrative(cmd []byte) bool {
	_, op := OpenMessage(cmd)
	return slices.Contains(administrative, op) || intent.Owns(cmd)
}

// MovesData reports whether a command, of which the first [Prefix] bytes are enough, brings what is
// in a file. All others are small, and must not wait: leases are renewed and given back by them.
func MovesData(cmd []byte) bool {
	_, op := OpenMessage(cmd)
	return op == OpWrite || op == OpWriteAttr || op == OpCompact || op == OpMoveChunk
}

// OpensSession reports whether a command is an [OpenSession].
func OpensSession(cmd []byte) bool {
	_, op := OpenMessage(cmd)
	return op == OpOpenSession
}

// Reaps reports whether a command is that of [Client.Reap]. They are all alike.
func Reaps(cmd []byte) bool { return bytes.Equal(cmd, reapCommand) }

var reapCommand = Message(OpReap, &Reap{})

// Puts reports whether a command is a [Put].
func Puts(cmd []byte) bool {
	_, op := OpenMessage(cmd)
	return op == OpPut
}

// Prefix is how many bytes of a command say what it is.
const Prefix = 2
