package store

import (
	"context"
	"time"
)

// Relay is a [Store] that can be handed on to other processes. Beyond a store it
// runs commands that were named elsewhere, so that they take effect once though
// they come by several ways, and tells whose a blob is.
type Relay interface {
	Names
	NamedRows
	OwnedBlobs
	Jobs
}

// CommandName names a command for ever. Two commands of one name are one command.
type CommandName struct {
	Client uint64 // nobody else's
	Seq    uint64 // counts the client's commands, from 1
	Low    uint64 // the client waits for no command below it any more
}

// CommandMemory is how long the names of a client's commands are remembered after the last
// one that took effect. Who sends a command again for less than that gets through any
// outage, and it takes effect once.
const CommandMemory = 24 * time.Hour

// NamedRows are [Rows] that take a command's name from its sender.
type NamedRows interface {
	Rows

	// DoNamed is [Rows.Do] of a command that may have been sent before, here or
	// at another node. If it took effect, the reply is that of the first time. Who
	// sends a command again after [CommandMemory] runs another one.
	DoNamed(ctx context.Context, name CommandName, ns NS, key, cmd []byte, placed ...Placed) (reply []byte, err error)
}

// OwnedBlobs are [Blobs] of which it can be told whose they are.
type OwnedBlobs interface {
	Blobs

	// Owner returns the key that a blob was written for. A blob that is not there
	// gives [KindNotFound].
	Owner(ctx context.Context, blob BlobID) (Owner, error)

	// ReadingSince is [Blobs.Reading] of a read that began some time ago. What was
	// deleted meanwhile stays so: nothing is within 15 minutes.
	ReadingSince(ago time.Duration) (done func())
}
