package machine

import "github.com/cairn-storage/cairn/store"

// The columns of the object machine. Numbers are stored.
const (
	// colHead has the current object of each key: no suffix, an objRec.
	colHead store.Col = 0x10
	// colVersion has all other versions, and all markers, the newest first: suffix the
	// VersionID inverted, an objRec.
	colVersion store.Col = 0x11
	// colUpload has the multipart uploads in progress: suffix UploadID, an uploadRec.
	colUpload store.Col = 0x12
	// colPart has the parts of uploads and of the objects made of them: suffix
	// UploadID, part number u16, a partRec.
	colPart store.Col = 0x13
	// colManifest has, with suffix VersionID, page u16: the refs of a PUT that
	// does not fit its head row (page 0), or the pages of the part index of a
	// multipart object. With suffix "null": where in colVersion the null version is.
	colManifest store.Col = 0x14
	// colDead has the parts that wait for Drain: suffix UploadID, a deadRec.
	colDead store.Col = 0x15
	// colSeal has a row under the range's first key if the bucket is sealed, and
	// one with its Rules.
	colSeal store.Col = 0x16
	// colEvents and colReplication are the outbox: suffix u64 number, a Change.
	colEvents      store.Col = 0x17
	colReplication store.Col = 0x18
	// colJob has, under the empty key, the Turn of each job: suffix its name. It also has large settings.
	colJob store.Col = 0x19
	// colTally has, under the range's first key, a tallyRec if the range is counted.
	colTally store.Col = 0x1E
	// colClaim has what renamed objects left at their former keys: suffix VersionID, a claim.
	colClaim store.Col = 0x1F
	// colTicket has, under the new key, the renames between two ranges: suffix their id, a ticket.
	// colStaged has the rows that they bring: suffix the id, page u32.
	colTicket store.Col = 0x20
	colStaged store.Col = 0x21
	// colRelease has the claims in other ranges that are to be removed: suffix a hash, a release.
	colRelease store.Col = 0x22
	// colFeed has, under the empty key, each Feed: suffix its name. colNotice has what is in
	// them: suffix u8 length, name, u64 position, a Notice.
	colFeed   store.Col = 0x1C
	colNotice store.Col = 0x1D
	// colReminder has the Reminder of a version: suffix its VersionID.
	colReminder store.Col = 0x1B
	// colShipment has what the destinations of replication lack: suffix u64 destination,
	// VersionID, a Shipment.
	colShipment store.Col = 0x1A
)
