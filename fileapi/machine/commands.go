package machine

import (
	"bytes"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/internal/wire"
)

// opcode numbers commands and queries. Numbers are stored in logs.
type opcode uint8

// The commands.
const (
	opFormat       opcode = 1
	opSetLimit     opcode = 2
	opSetUserLimit opcode = 3
	opEnd          opcode = 4
	opErase        opcode = 5

	opTakeSnapshot   opcode = 6
	opDeleteSnapshot opcode = 7

	opSetTrash   opcode = 8
	opEmptyTrash opcode = 9
	opRestore    opcode = 10

	opSpend     opcode = 12
	opSetRules  opcode = 13
	opPass      opcode = 14
	opMoveChunk opcode = 15

	opMake     opcode = 16
	opLink     opcode = 17
	opRemove   opcode = 18
	opRename   opcode = 19
	opSetAttr  opcode = 20
	opSetXattr opcode = 21
	opCreate   opcode = 22
	opBatch    opcode = 23

	opFollow      opcode = 24
	opNext        opcode = 25
	opMakeReplica opcode = 26
	opAttend      opcode = 27
	opReceive     opcode = 28
	opReveal      opcode = 29
	opRelease     opcode = 30

	opWrite     opcode = 32
	opPunch     opcode = 33
	opShift     opcode = 34
	opCopy      opcode = 35
	opCompact   opcode = 36
	opWriteAttr opcode = 37

	opMakeUnnamed opcode = 40
	opLinkUnnamed opcode = 41
	opKeepAlive   opcode = 42
	opProtect     opcode = 43
	opTouch       opcode = 44

	opOpenSession  opcode = 48
	opRenew        opcode = 49
	opCloseSession opcode = 50
	opAnnounce     opcode = 51
	opReap         opcode = 52
	opSetLock      opcode = 53
	opLease        opcode = 54
	opYield        opcode = 55
	opReport       opcode = 56
	opUsed         opcode = 57
	opSettle       opcode = 58
	opReclaim      opcode = 59
	opReserve      opcode = 60
	opDelegate     opcode = 61
	opReserveFiles opcode = 62
	opCommit       opcode = 63

	opPut     opcode = 64
	opDrop    opcode = 65
	opStage   opcode = 66
	opUnstage opcode = 67
	opGather  opcode = 68

	opClaimCompaction opcode = 80
	opIndexBlobs      opcode = 81
	opSweep           opcode = 82
	opDropCandidates  opcode = 83
	opRelocate        opcode = 84
	opDiscard         opcode = 85

	opDivide    opcode = 86
	opReserveIn opcode = 87
	opSurvey    opcode = 88
	opTidy      opcode = 89
	opConclude  opcode = 90

	opUpgradeRemovals opcode = 100
	opRestoreName     opcode = 101
	opCopyDirectory   opcode = 102
)

// The queries.
const (
	queryLookup   opcode = 128
	queryAttr     opcode = 129
	queryEntries  opcode = 130
	queryXattrs   opcode = 131
	queryMap      opcode = 132
	querySeek     opcode = 133
	queryRagged   opcode = 134
	queryLock     opcode = 135
	queryNotices  opcode = 136
	querySessions opcode = 137
	querySpace    opcode = 138
	queryUsers    opcode = 139
	queryStatus   opcode = 140
	queryHoldings opcode = 141
	queryBelow    opcode = 142
	querySpaceAt  opcode = 154

	querySnapshots opcode = 143
	queryTrash     opcode = 144

	queryFile   opcode = 145
	queryPaths  opcode = 146
	queryStages opcode = 147

	queryChanges opcode = 148
	queryReplica opcode = 149
	queryLeft    opcode = 150

	queryAwait     opcode = 151
	queryFirstMaps opcode = 152
	queryAwaitLong opcode = 153

	queryLoad        opcode = 160
	queryLifecycle   opcode = 161
	queryTransitions opcode = 162

	queryBacklog    opcode = 170
	queryCandidates opcode = 171
	queryBlobUse    opcode = 172

	queryLayout opcode = 180

	queryUpgraded opcode = 190
	queryRemovals opcode = 191
	queryLent     opcode = 192
	queryReapDue  opcode = 193
)

// commands are all commands by their number. Those that only let go of something
// run while the disks are full. So does Renew, or full disks would end sessions.
var commands = wire.Table[opcode, command]{
	Formats: &formats, Name: "command", Fields: command.wire,
	Kinds: map[opcode]wire.Kind[command]{
		opFormat:       {Name: "make filesystem", Make: func() command { return &Format{} }},
		opSetLimit:     {Name: "set limit", Make: func() command { return &SetLimit{} }},
		opSetUserLimit: {Name: "set user's limit", Make: func() command { return &SetUserLimit{} }},
		opEnd:          {Name: "end filesystem", Frees: true, Make: func() command { return &End{} }},
		opErase:        {Name: "erase filesystem", Frees: true, Make: func() command { return &erase{} }},

		opTakeSnapshot:   {Name: "take snapshot", Make: func() command { return &TakeSnapshot{} }},
		opDeleteSnapshot: {Name: "delete snapshot", Frees: true, Make: func() command { return &DeleteSnapshot{} }},

		opSetTrash:   {Name: "set trash", Frees: true, Make: func() command { return &SetTrash{} }},
		opEmptyTrash: {Name: "empty trash", Frees: true, Make: func() command { return &EmptyTrash{} }},
		opRestore:    {Name: "restore", Make: func() command { return &Restore{} }},

		opUpgradeRemovals: {Name: "upgrade removals", Frees: true, Make: func() command { return &upgradeRemovals{} }},
		opRestoreName:     {Name: "restore name", Make: func() command { return &RestoreName{} }},
		opCopyDirectory:   {Name: "copy directory", Make: func() command { return &CopyDirectory{} }},

		opSpend:     {Name: "spend throughput", Frees: true, Make: func() command { return &Spend{} }},
		opSetRules:  {Name: "set lifecycle", Make: func() command { return &SetRules{} }},
		opPass:      {Name: "look for files to move", Frees: true, Make: func() command { return &Pass{} }},
		opMoveChunk: {Name: "move chunk", Make: func() command { return &MoveChunk{} }},
		opSettle:    {Name: "settle file", Frees: true, Make: func() command { return &Settle{} }},

		opMake:     {Name: "make inode", Make: func() command { return &Make{} }},
		opLink:     {Name: "link", Make: func() command { return &Link{} }},
		opRemove:   {Name: "remove name", Frees: true, Make: func() command { return &Remove{} }},
		opRename:   {Name: "rename", Make: func() command { return &Rename{} }},
		opSetAttr:  {Name: "set attributes", Make: func() command { return &SetAttr{} }},
		opSetXattr: {Name: "set extended attribute", Make: func() command { return &SetXattr{} }},
		opCreate:   {Name: "make and lease inode", Make: func() command { return &Create{} }},

		opMakeUnnamed: {Name: "make unnamed file", Make: func() command { return &MakeUnnamed{} }},
		opLinkUnnamed: {Name: "link unnamed file", Make: func() command { return &LinkUnnamed{} }},

		opBatch: {Name: "catch up", Make: func() command { return &Batch{} }},

		opDelegate:     {Name: "delegate directory", Make: func() command { return &Delegate{} }},
		opReserveFiles: {Name: "reserve file numbers", Make: func() command { return &ReserveFiles{} }},
		opCommit:       {Name: "commit", Make: func() command { return &Commit{} }},

		opFollow:      {Name: "follow filesystem", Frees: true, Make: func() command { return &Follow{} }},
		opNext:        {Name: "take what is copied next", Make: func() command { return &Next{} }},
		opMakeReplica: {Name: "make replica", Make: func() command { return &MakeReplica{} }},
		opAttend:      {Name: "attend replica", Frees: true, Make: func() command { return &Attend{} }},
		opReceive:     {Name: "receive changes", Make: func() command { return &Receive{} }},
		opReveal:      {Name: "reveal changes", Frees: true, Make: func() command { return &Reveal{} }},
		opRelease:     {Name: "release replica", Frees: true, Make: func() command { return &Release{} }},

		opWrite:     {Name: "write", Make: func() command { return &Write{} }},
		opPunch:     {Name: "punch hole", Frees: true, Make: func() command { return &Punch{} }},
		opShift:     {Name: "shift range", Make: func() command { return &Shift{} }},
		opCopy:      {Name: "copy range", Make: func() command { return &Copy{} }},
		opCompact:   {Name: "compact chunk", Make: func() command { return &Compact{} }},
		opWriteAttr: {Name: "write and set attributes", Make: func() command { return &WriteAttr{} }},

		opOpenSession:  {Name: "open session", Make: func() command { return &OpenSession{} }},
		opRenew:        {Name: "renew session", Frees: true, Make: func() command { return &Renew{} }},
		opKeepAlive:    {Name: "renew session", Frees: true, Make: func() command { return &KeepAlive{} }},
		opProtect:      {Name: "renew session", Frees: true, Make: func() command { return &Protect{} }},
		opTouch:        {Name: "touch session", Frees: true, Make: func() command { return &touch{} }},
		opCloseSession: {Name: "close session", Frees: true, Make: func() command { return &CloseSession{} }},
		opAnnounce:     {Name: "announce open files", Frees: true, Make: func() command { return &Announce{} }},
		opReap:         {Name: "reap", Frees: true, Make: func() command { return &reap{} }},
		opSetLock:      {Name: "lock", Frees: true, Make: func() command { return &SetLock{} }},
		opLease:        {Name: "lease", Make: func() command { return &Lease{} }},
		opYield:        {Name: "yield leases", Frees: true, Make: func() command { return &Yield{} }},
		opReport:       {Name: "report on session", Frees: true, Make: func() command { return &Report{} }},
		opUsed:         {Name: "tell of uses", Frees: true, Make: func() command { return &Used{} }},

		opReclaim: {Name: "reclaim lease", Frees: true, Make: func() command { return &reclaim{} }},
		opReserve: {Name: "reserve numbers", Make: func() command { return &Reserve{} }},

		opPut:     {Name: "put", Make: func() command { return &Put{} }},
		opDrop:    {Name: "drop", Frees: true, Make: func() command { return &Drop{} }},
		opStage:   {Name: "stage", Make: func() command { return &Stage{} }},
		opUnstage: {Name: "end stage", Frees: true, Make: func() command { return &Unstage{} }},
		opGather:  {Name: "gather", Make: func() command { return &Gather{} }},

		opClaimCompaction: {Name: "claim compaction", Frees: true, Make: func() command { return &ClaimCompaction{} }},
		opIndexBlobs:      {Name: "index blobs", Make: func() command { return &indexBlobs{} }},
		opSweep:           {Name: "sweep", Frees: true, Make: func() command { return &sweep{} }},
		opDropCandidates:  {Name: "drop candidates", Frees: true, Make: func() command { return &DropCandidates{} }},
		opRelocate:        {Name: "relocate extents", Frees: true, Make: func() command { return &Relocate{} }},
		opDiscard:         {Name: "discard blobs", Frees: true, Make: func() command { return &Discard{} }},

		opDivide:    {Name: "make regions", Make: func() command { return &divide{} }},
		opReserveIn: {Name: "reserve numbers in a region", Make: func() command { return &ReserveIn{} }},
		opSurvey:    {Name: "begin to reap", Frees: true, Make: func() command { return &survey{} }},
		opTidy:      {Name: "reap a range", Frees: true, Make: func() command { return &tidy{} }},
		opConclude:  {Name: "finish reaping", Frees: true, Make: func() command { return &conclude{} }},
	},
}

// queries are all queries by their number.
var queries = wire.Table[opcode, query]{
	Formats: &formats, Name: "query", Fields: query.wire,
	Kinds: map[opcode]wire.Kind[query]{
		queryLookup:    {Name: "look up", Make: func() query { return &askLookup{} }},
		queryAttr:      {Name: "read attributes", Make: func() query { return &askAttr{} }},
		queryEntries:   {Name: "list directory", Make: func() query { return &askEntries{} }},
		queryXattrs:    {Name: "read extended attributes", Make: func() query { return &askXattrs{} }},
		queryMap:       {Name: "read map", Make: func() query { return &askMap{} }},
		queryFirstMaps: {Name: "read first maps", Make: func() query { return &askFirstMaps{} }},
		querySeek:      {Name: "seek", Make: func() query { return &askSeek{} }},
		queryRagged:    {Name: "list chunks to compact", Make: func() query { return &askRagged{} }},
		queryLock:      {Name: "test lock", Make: func() query { return &askLock{} }},
		queryNotices:   {Name: "read notices", Make: func() query { return &askNotices{} }},
		queryAwait:     {Name: "wait for notices", Make: func() query { return &awaitNotices{} }},
		queryAwaitLong: {Name: "wait long for notices", Make: func() query { return &awaitLong{} }},
		querySessions:  {Name: "list sessions", Make: func() query { return &askSessions{} }},
		querySpace:     {Name: "read usage", Make: func() query { return &askSpace{} }},
		querySpaceAt:   {Name: "read usage at a directory", Make: func() query { return &askSpaceAt{} }},
		queryUsers:     {Name: "list users", Make: func() query { return &askUsers{} }},
		queryStatus:    {Name: "read status", Make: func() query { return &askStatus{} }},
		queryHoldings:  {Name: "count what a session holds", Make: func() query { return &askHoldings{} }},
		queryBelow:     {Name: "look whether inodes are below a directory", Make: func() query { return &askBelow{} }},

		querySnapshots: {Name: "list snapshots", Make: func() query { return &askSnapshots{} }},
		queryTrash:     {Name: "list trash", Make: func() query { return &askTrash{} }},

		queryUpgraded: {Name: "read whether removals are upgraded", Make: func() query { return &askUpgraded{} }},
		queryRemovals: {Name: "list removed names", Make: func() query { return &askRemovals{} }},
		queryLent:     {Name: "list delegated directories", Make: func() query { return &askLent{} }},
		queryReapDue:  {Name: "read next housekeeping", Make: func() query { return &askReapDue{} }},

		queryFile:   {Name: "open path", Make: func() query { return &askFile{} }},
		queryPaths:  {Name: "list paths", Make: func() query { return &askPaths{} }},
		queryStages: {Name: "list stages", Make: func() query { return &askStages{} }},

		queryChanges: {Name: "list changes", Make: func() query { return &askChanges{} }},
		queryReplica: {Name: "read replica", Make: func() query { return &askReplica{} }},
		queryLeft:    {Name: "count changes", Make: func() query { return &askLeft{} }},

		queryLoad:        {Name: "read load", Make: func() query { return &askLoad{} }},
		queryLifecycle:   {Name: "read lifecycle", Make: func() query { return &askLifecycle{} }},
		queryTransitions: {Name: "list files to move", Make: func() query { return &askTransitions{} }},

		queryBacklog:    {Name: "read compaction backlog", Make: func() query { return &askBacklog{} }},
		queryCandidates: {Name: "list blobs to compact", Make: func() query { return &ListCandidates{} }},
		queryBlobUse:    {Name: "examine blob", Make: func() query { return &askBlobUse{} }},

		queryLayout: {Name: "read layout", Make: func() query { return &askLayout{} }},
	},
}

// administrative are the commands that make and end a filesystem, limit what is in it and how
// much of that moves, and say what is kept of its past; and those by paths, which need no session.
var administrative = []opcode{
	opFormat, opSetLimit, opSetUserLimit, opEnd, opErase,
	opTakeSnapshot, opDeleteSnapshot, opSetTrash, opEmptyTrash, opRestore, opUpgradeRemovals, opRestoreName, opCopyDirectory,
	opPut, opDrop, opStage, opUnstage, opGather,
	opFollow, opNext, opMakeReplica, opAttend, opReceive, opReveal, opRelease, opSpend,
	opSetRules, opPass, opMoveChunk, opSettle,
	opClaimCompaction, opIndexBlobs, opSweep, opDropCandidates, opRelocate,
	opDivide, opSurvey, opTidy, opConclude, opTouch,
}

// Administrative reports whether a command is for those who run the cluster. Whoever
// passes on commands of mounts must refuse it.
func Administrative(cmd []byte) bool {
	_, op := open(cmd)
	return slices.Contains(administrative, op) || intent.Owns(cmd)
}

// MovesData reports whether a command, of which the first [Prefix] bytes are enough, brings what is
// in a file. All others are small, and must not wait: leases are renewed and given back by them.
func MovesData(cmd []byte) bool {
	_, op := open(cmd)
	return op == opWrite || op == opWriteAttr || op == opCompact || op == opMoveChunk
}

var _ version.Gated = (*Machine)(nil)

// Requires implements [version.Gated].
func (*Machine) Requires(cmd []byte) version.Cluster {
	if needsUpgradedRemovals(cmd) || intent.Reserves(cmd) {
		return version.V4
	}
	if _, op := open(cmd); op == opMakeUnnamed || op == opLinkUnnamed || op == opKeepAlive || op >= opDivide || intent.Owns(cmd) {
		return version.V3
	}
	if _, op := open(cmd); op == opProtect || op == opTouch {
		return version.V4
	}
	return 0
}

// OpensSession reports whether a command is an [OpenSession].
func OpensSession(cmd []byte) bool {
	_, op := open(cmd)
	return op == opOpenSession
}

// Reaps reports whether a command is that of [Client.Reap]. They are all alike.
func Reaps(cmd []byte) bool { return bytes.Equal(cmd, reapCommand) }

var reapCommand = message(opReap, &reap{})

// Puts reports whether a command is a [Put].
func Puts(cmd []byte) bool {
	_, op := open(cmd)
	return op == opPut
}

// Prefix is how many bytes of a command say what it is.
const Prefix = 2
