package machine

import "context"

// Put makes a file at a path, with all that is in it.
func (c *Client) Put(ctx context.Context, x *Put) (*Attr, error) {
	var a Attr
	home := x.Dir
	if len(x.Blobs) > 0 && x.Home != 0 {
		home = x.Home
	}
	return &a, c.Do(ctx, home, OpPut, x, &a, x.Blobs...)
}

// Drop removes what a path leads to.
func (c *Client) Drop(ctx context.Context, x *Drop) error { return c.Do(ctx, x.Dir, OpDrop, x, nil) }

// OpenPath returns what a path leads to.
func (c *Client) OpenPath(ctx context.Context, x *OpenPath) (*File, error) {
	var f File
	return &f, c.ask(ctx, x.Dir, QueryFile, &AskFile{*x}, &f)
}

// ListPaths returns a page of what is below a directory. It may be short, or empty, though
// there is more.
func (c *Client) ListPaths(ctx context.Context, x *ListPaths) (*Paths, error) {
	if err := checkPage(int(x.Max)); err != nil {
		return nil, err
	}
	var l Paths
	return &l, c.ask(ctx, x.Dir, QueryPaths, &AskPaths{*x}, &l)
}

// Stage makes a directory without a name.
func (c *Client) Stage(ctx context.Context, x *Stage) (StageID, error) {
	var id StageID
	err := c.Do(ctx, Root, OpStage, x, &id)
	return id, err
}

// Unstage ends a stage. All in it goes with [Client.Reap].
func (c *Client) Unstage(ctx context.Context, id StageID) error {
	return c.Do(ctx, id.Dir, OpUnstage, &Unstage{id}, nil)
}

// Gather puts files of a stage together.
func (c *Client) Gather(ctx context.Context, x *Gather) (*Attr, error) {
	var a Attr
	return &a, c.Do(ctx, x.To, OpGather, x, &a)
}

// Stages returns up to max stages from one on, which need not be there. A page may be short,
// or empty, though there are more.
func (c *Client) Stages(ctx context.Context, from StageID, max int) (*Stages, error) {
	if err := checkPage(max); err != nil {
		return nil, err
	}
	var l Stages
	return &l, c.ask(ctx, Root, QueryStages, &AskStages{from, uint32(max)}, &l)
}

// StageNote returns the note of a stage that has not ended; else the error is [ReasonName].
func (c *Client) StageNote(ctx context.Context, id StageID) (*Staged, error) {
	l, err := c.Stages(ctx, id, 1)
	if err == nil && (len(l.List) == 0 || l.List[0].StageID != id) {
		err = NoStage(id)
	}
	if err != nil {
		return nil, err
	}
	return &l.List[0], nil
}
