package root

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

var _ store.Names = (*Client)(nil)

// CreateName implements [store.Names].
func (c *Client) CreateName(ctx context.Context, n store.Name) (store.Name, error) {
	var row pb.NameRow
	err := c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_CreateName{CreateName: &pb.CreateName{Name: RowOfName(n)}}}, &row)
	if store.Is(err, store.KindExists) {
		if has, rerr := c.ReadName(ctx, n.Kind, n.Name); rerr == nil {
			return has, err
		}
	}
	if store.Is(err, store.KindNoSpace) || store.NoQuorum(err) { // nodes make sure of their names at every start
		if has, rerr := c.ReadName(ctx, n.Kind, n.Name); rerr == nil {
			return has, &store.Error{Op: "create name", Kind: store.KindExists, Resource: n.Name}
		}
	}
	if err != nil {
		return store.Name{}, err
	}
	return NameOf(&row), nil
}

// Lookup implements [store.Names].
func (c *Client) Lookup(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	if n, ok := c.view.Name(kind, name); ok {
		return n, nil
	}
	if err := c.Sync(ctx); err != nil {
		return store.Name{}, err
	}
	if n, ok := c.view.Name(kind, name); ok {
		return n, nil
	}
	return store.Name{}, noName(name)
}

func noName(name string) error {
	return &store.Error{Op: "look up name", Kind: store.KindNotFound, Resource: fmt.Sprintf("%q", name)}
}

// ReadName implements [store.Names].
func (c *Client) ReadName(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	if name == "" {
		return store.Name{}, noName(name)
	}
	reply, err := atLeader(ctx, c, rpc.RootReadNames, &pb.ReadNamesRequest{Kind: uint32(kind), Name: name})
	if err != nil {
		return store.Name{}, err
	}
	if len(reply.Names) == 0 {
		return store.Name{}, noName(name)
	}
	return NameOf(reply.Names[0]), nil
}

// ListNames implements [store.Names]. Large entries are fetched in several calls, for one
// answer holds only so much.
func (c *Client) ListNames(ctx context.Context, kind store.NameKind, owner, after string, limit int) ([]store.Name, error) {
	if owner != "" && c.viewIsCurrent(ctx) { // the root would read the entries of all owners
		return c.view.namesOf(kind, owner, after, limit), nil
	}
	out := []store.Name{}
	for {
		reply, err := atLeader(ctx, c, rpc.RootReadNames, &pb.ReadNamesRequest{
			Kind: uint32(kind), Owner: owner, After: after, Limit: uint32(max(limit-len(out), 0)), MaxBytes: namesBytes,
		})
		if err != nil {
			return nil, err
		}
		for _, r := range reply.Names {
			out, after = append(out, NameOf(r)), r.Name
		}
		if !reply.More {
			return out, nil
		}
	}
}

// UpdateName implements [store.Names].
func (c *Client) UpdateName(ctx context.Context, n store.Name) (store.Name, error) {
	var row pb.NameRow
	err := c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_UpdateName{UpdateName: RowOfName(n)}}, &row)
	if err != nil {
		return store.Name{}, err
	}
	return NameOf(&row), nil
}

// DeleteName implements [store.Names].
func (c *Client) DeleteName(ctx context.Context, kind store.NameKind, name string, gen uint64) error {
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_DeleteName{DeleteName: &pb.DeleteName{
		Kind: uint32(kind), Name: name, Gen: gen,
	}}}, nil)
}

// CommitNames implements [store.Names].
func (c *Client) CommitNames(ctx context.Context, changes ...store.NameChange) error {
	if err := store.CheckNameChanges(changes); err != nil {
		return err
	}
	commit := &pb.CommitNames{}
	for _, change := range changes {
		n := change.Name
		if change.Op != store.NamePut {
			n = store.Name{Kind: n.Kind, Name: n.Name, ID: n.ID, Gen: n.Gen}
		}
		commit.Changes = append(commit.Changes, &pb.NameChange{Op: uint32(change.Op), Name: RowOfName(n)})
	}
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_CommitNames{CommitNames: commit}}, nil)
}

// PutName creates an entry or replaces its attributes, and so raises its generation.
func (c *Client) PutName(ctx context.Context, kind store.NameKind, name string, attrs []byte) error {
	for {
		n, err := c.CreateName(ctx, store.Name{Kind: kind, Name: name, Attrs: attrs})
		if store.Is(err, store.KindExists) {
			n.Attrs = attrs
			_, err = c.UpdateName(ctx, n)
		}
		if !store.Is(err, store.KindConflict) {
			return err
		}
	}
}
