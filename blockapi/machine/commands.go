package machine

import "github.com/cairn-storage/cairn/internal/wire"

// opcode numbers commands and queries. Numbers are stored in logs.
type opcode uint8

// The commands.
const (
	opCreateVolume        opcode = 1
	opDeleteVolume        opcode = 2
	opModify              opcode = 3
	opAdvanceModification opcode = 4
	opSetVolume           opcode = 5
	opAttach              opcode = 6
	opDetach              opcode = 7
	opReserve             opcode = 8
	opRevert              opcode = 9
	opDriverReserve       opcode = 10

	opClaim     opcode = 16
	opRenew     opcode = 17
	opRecovered opcode = 18
	opRegister  opcode = 19
	opSeal      opcode = 20
	opTrim      opcode = 21
	opFlush     opcode = 22
	opDirect    opcode = 23
	opSkipEra   opcode = 24

	opDropJournal opcode = 28

	opCreateSnapshot   opcode = 32
	opStartSnapshot    opcode = 33
	opCompleteSnapshot opcode = 34
	opCopySnapshot     opcode = 35
	opDeleteSnapshot   opcode = 36
	opShareSnapshot    opcode = 37
	opLockSnapshot     opcode = 38
	opUnlockSnapshot   opcode = 39
	opSetTier          opcode = 40
	opFailSnapshot     opcode = 41
	opStartCopy        opcode = 42
	opFailCopy         opcode = 43

	opRetag   opcode = 48
	opRestore opcode = 49
	opPurge   opcode = 50

	opSweep   opcode = 64
	opFlatten opcode = 65
	opCompact opcode = 66
)

// The queries.
const (
	queryVolumes   opcode = 128
	querySnapshots opcode = 129
	querySnapshot  opcode = 130
	queryTakeover  opcode = 131
	queryMap       opcode = 132
	queryBlocks    opcode = 133
	// 134 is reserved: it added up the pages of one snapshot alone, and no release sent it.
	querySparse     opcode = 135
	queryFragmented opcode = 136
	queryFamily     opcode = 137
	querySegments   opcode = 138
	queryToken      opcode = 139
	queryUnowned    opcode = 140
	queryUnownedMap opcode = 141
)

// commands are all commands by their number. Frees marks those that run while the metadata
// disks are full: what deletes, and what it takes to open, read and trim a volume. Flush is
// not among them, as copies use it too; a volume's owner sends it with the use of the reserve.
var commands = wire.Table[opcode, command]{
	Formats: &formats, Name: "command", Fields: command.wire,
	Kinds: map[opcode]wire.Kind[command]{
		opCreateVolume:        {Name: "create volume", Make: func() command { return &CreateVolume{} }},
		opDeleteVolume:        {Name: "delete volume", Frees: true, Make: func() command { return &DeleteVolume{} }},
		opModify:              {Name: "modify volume", Make: func() command { return &Modify{} }},
		opAdvanceModification: {Name: "advance modification", Frees: true, Make: func() command { return &AdvanceModification{} }},
		opSetVolume:           {Name: "set volume", Frees: true, Make: func() command { return &SetVolume{} }},
		opAttach:              {Name: "attach volume", Frees: true, Make: func() command { return &Attach{} }},
		opDetach:              {Name: "detach volume", Frees: true, Make: func() command { return &Detach{} }},
		opReserve:             {Name: "reserve volume", Frees: true, Make: func() command { return &Reserve{} }},
		opRevert:              {Name: "revert volume", Make: func() command { return &Revert{} }},
		opDriverReserve:       {Name: "reserve volume for pods", Frees: true, Make: func() command { return &driverReserve{} }},

		opClaim:     {Name: "claim volume", Frees: true, Make: func() command { return &Claim{} }},
		opRenew:     {Name: "renew claim", Frees: true, Make: func() command { return &Renew{} }},
		opRecovered: {Name: "end recovery", Frees: true, Make: func() command { return &Recovered{} }},
		opRegister:  {Name: "register segments", Frees: true, Make: func() command { return &Register{} }},
		opSeal:      {Name: "seal segment", Frees: true, Make: func() command { return &Seal{} }},
		opTrim:      {Name: "trim journal", Frees: true, Make: func() command { return &Trim{} }},
		opFlush:     {Name: "flush journal", Make: func() command { return &Flush{} }},
		opDirect:    {Name: "announce direct writes", Frees: true, Make: func() command { return &Direct{} }},
		opSkipEra:   {Name: "skip generation", Frees: true, Make: func() command { return &SkipEra{} }},

		opDropJournal: {Name: "drop journal", Make: func() command { return &DropJournal{} }},

		opCreateSnapshot:   {Name: "create snapshot", Make: func() command { return &CreateSnapshot{} }},
		opStartSnapshot:    {Name: "start snapshot", Make: func() command { return &StartSnapshot{} }},
		opCompleteSnapshot: {Name: "complete snapshot", Make: func() command { return &CompleteSnapshot{} }},
		opCopySnapshot:     {Name: "copy snapshot", Make: func() command { return &CopySnapshot{} }},
		opDeleteSnapshot:   {Name: "delete snapshot", Frees: true, Make: func() command { return &DeleteSnapshot{} }},
		opShareSnapshot:    {Name: "share snapshot", Make: func() command { return &ShareSnapshot{} }},
		opLockSnapshot:     {Name: "lock snapshot", Make: func() command { return &LockSnapshot{} }},
		opUnlockSnapshot:   {Name: "unlock snapshot", Frees: true, Make: func() command { return &UnlockSnapshot{} }},
		opSetTier:          {Name: "set snapshot tier", Make: func() command { return &SetTier{} }},
		opStartCopy:        {Name: "start copy", Make: func() command { return &StartCopy{} }},
		opFailCopy:         {Name: "end copy", Frees: true, Make: func() command { return &FailCopy{} }},

		opFailSnapshot: {Name: "give snapshot up", Frees: true, Make: func() command { return &FailSnapshot{} }},

		opRetag:   {Name: "tag", Make: func() command { return &Retag{} }},
		opRestore: {Name: "restore", Make: func() command { return &Restore{} }},
		opPurge:   {Name: "purge", Frees: true, Make: func() command { return &Purge{} }},

		opSweep:   {Name: "sweep", Frees: true, Make: func() command { return &sweep{} }},
		opFlatten: {Name: "flatten volume", Make: func() command { return &Flatten{} }},
		opCompact: {Name: "compact", Frees: true, Make: func() command { return &Compact{} }},
	},
}

// queries are all queries by their number.
var queries = wire.Table[opcode, query]{
	Formats: &formats, Name: "query", Fields: query.wire,
	Kinds: map[opcode]wire.Kind[query]{
		queryVolumes:    {Name: "list volumes", Make: func() query { return &askVolumes{} }},
		querySnapshots:  {Name: "list snapshots", Make: func() query { return &askSnapshots{} }},
		querySnapshot:   {Name: "read snapshot", Make: func() query { return &askSnapshot{} }},
		queryTakeover:   {Name: "read takeover", Make: func() query { return &askTakeover{} }},
		queryMap:        {Name: "read page map", Make: func() query { return &askMap{} }},
		queryBlocks:     {Name: "list blocks", Make: func() query { return &askBlocks{} }},
		querySparse:     {Name: "list sparse blobs", Make: func() query { return &askSparse{} }},
		queryFragmented: {Name: "list fragmented chunks", Make: func() query { return &askFragmented{} }},
		queryFamily:     {Name: "read family", Make: func() query { return &askFamily{} }},
		querySegments:   {Name: "list segments", Make: func() query { return &askSegments{} }},
		queryToken:      {Name: "read token", Make: func() query { return &askToken{} }},
		queryUnowned:    {Name: "read unowned volume", Make: func() query { return &askUnowned{} }},
		queryUnownedMap: {Name: "read unowned page map", Make: func() query { return &askMap{} }},
	},
}
