package machine

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

// Owner returns whom blobs with a file's data are written for.
func (c *Client) Owner(n Ino) store.Owner { return store.Owner{NS: c.fs, Key: n.Key()} }

// Write puts new bytes into a file.
func (c *Client) Write(ctx context.Context, x *Write) (*Written, error) {
	var w Written
	return &w, c.Do(ctx, x.Route(), OpWrite, x, &w, x.Blobs...)
}

// WriteAttr puts new bytes into a file, and then sets attributes, but not its size.
func (c *Client) WriteAttr(ctx context.Context, x *WriteAttr) (*Written, error) {
	var w Written
	return &w, c.Do(ctx, x.Route(), OpWriteAttr, x, &w, x.Blobs...)
}

// Punch makes a stretch of a file a hole. One with more than 16 GiB of data is
// punched step by step.
func (c *Client) Punch(ctx context.Context, x *Punch) (*Attr, error) {
	step, end := *x, x.Off+x.Len
	for {
		var r Reached
		if err := c.Do(ctx, x.Ino, OpPunch, &step, &r); err != nil || r.Off >= end {
			return &r.Attr, err
		}
		step.Off, step.Len = r.Off, end-r.Off
	}
}

// Shift takes a stretch out of a file, or makes room for one.
func (c *Client) Shift(ctx context.Context, x *Shift) (*Attr, error) {
	var a Attr
	return &a, c.Do(ctx, x.Ino, OpShift, x, &a)
}

// Copy copies a stretch of a file by reference.
func (c *Client) Copy(ctx context.Context, x *Copy) (*Copied, error) {
	var r Copied
	return &r, c.Do(ctx, x.To, OpCopy, x, &r)
}

// Compact replaces where a chunk's bytes are.
func (c *Client) Compact(ctx context.Context, x *Compact) error {
	return c.Do(ctx, x.Ino, OpCompact, x, nil, x.Blobs...)
}

// Map returns where the bytes of a stretch of a file are. Hold a
// [store.Blobs.Reading] from before the call until the last use of what it returns;
// if a blob is gone nevertheless, ask again.
func (c *Client) Map(ctx context.Context, n Ino, off, length uint64) (*Map, error) {
	var m Map
	return &m, c.ask(ctx, n, QueryMap, &AskMap{n, off, length}, &m)
}

// Seek returns the first data at or behind off, or the first hole; a file ends in
// one.
func (c *Client) Seek(ctx context.Context, n Ino, off uint64, hole bool) (uint64, error) {
	for {
		var f Found
		if err := c.ask(ctx, n, QuerySeek, &AskSeek{n, off, hole}, &f); err != nil || !f.More {
			return f.Off, err
		}
		off = f.Off
	}
}
