package client

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Ranges returns the ranges into which metadata is divided, by name and key. A non-empty name selects
// those of one bucket, or of "fs:NAME" or "volume:NAME".
func (c *Client) Ranges(ctx context.Context, name string) (*RangeList, error) {
	return fetch[RangeList](ctx, c, newRequest("GET /v1/ranges").param("name", name))
}

// RangesWithDirectories returns the ranges, with the directories of filesystems that are split. It
// lists their top two levels, so use [Client.Ranges] to poll.
func (c *Client) RangesWithDirectories(ctx context.Context, name string) (*RangeList, error) {
	return fetch[RangeList](ctx, c, newRequest("GET /v1/ranges").param("name", name).param("directories", true))
}

// SplitRange makes a range of a bucket begin at a key, or gives the region of a filesystem's directory a range
// of its own. The balancer does not undo it. It is safe to repeat.
func (c *Client) SplitRange(ctx context.Context, req RangeRequest) (*RangeList, error) {
	return fetch[RangeList](ctx, c, newRequest("POST /v1/ranges/split").json(req))
}

// MergeRanges adds the range that begins at a key to the one before it. It fails with [KindConflict]
// unless both are in one group.
func (c *Client) MergeRanges(ctx context.Context, req RangeRequest) (*RangeList, error) {
	return fetch[RangeList](ctx, c, newRequest("POST /v1/ranges/merge").json(req))
}

// MoveRange begins to move the range that has a key to another metadata group, and is safe to repeat.
// The move has ended when [Range.MovingTo] is 0, and has failed if the group is then the old one.
func (c *Client) MoveRange(ctx context.Context, req RangeRequest) (*RangeList, error) {
	return fetch[RangeList](ctx, c, newRequest("POST /v1/ranges/move").json(req))
}

// RangeRequest names a range and a change of it.
type RangeRequest struct {
	Name  string `json:"name"`            // as for [Client.Ranges]
	Key   string `json:"key,omitempty"`   // of a filesystem: a directory's path, or a range's start
	Group uint32 `json:"group,omitempty"` // the target of a move
}

// RangeList is a list of ranges.
type RangeList struct {
	Ranges []Range `json:"ranges"`
	// Key is, in the reply to a change, the request's key in the form of [Range.Start].
	Key string `json:"key,omitempty"`
}

// HiddenKey replaces the non-empty bounds of a range for a caller who may not list the names in it.
const HiddenKey = "(hidden)"

// BoundsHidden reports whether a bound is [HiddenKey], which must not be compared with keys.
func (r Range) BoundsHidden() bool { return r.Start == HiddenKey || r.End == HiddenKey }

// DirectorySummary returns the first few of [Range.Directories] on one line.
func (r Range) DirectorySummary() string {
	const most = 4
	shown := slices.Clone(r.Directories[:min(len(r.Directories), most)])
	if rest := len(r.Directories) - len(shown); rest > 0 {
		shown = append(shown, fmt.Sprintf("%d more", rest))
	}
	if r.DirectoriesIncomplete {
		shown = append(shown, "(incomplete)")
	}
	return strings.Join(shown, ", ")
}

// Range is an interval of keys whose metadata is in one Raft group.
type Range struct {
	Name     string `json:"name"`  // a bucket, or "fs:", "volume:" or "table:" and a name
	Start    string `json:"start"` // the first key; empty for the first range
	End      string `json:"end"`   // the start of the next; empty for the last
	Group    uint32 `json:"group"`
	MovingTo uint32 `json:"moving_to,omitempty"`
	Manual   bool   `json:"manual,omitempty"` // an operator chose Start
	// Measured says that the group's leader has reported Bytes and Writes.
	Measured bool    `json:"measured"`
	Bytes    int64   `json:"bytes"`
	Writes   float64 `json:"writes_per_second"`
	// Directories are the paths of the top two levels whose metadata is in the range, in order. A
	// directory that is in the same range as its parent is left out.
	Directories []string `json:"directories,omitempty"`
	// DirectoriesIncomplete says that the filesystem was too large or too slow to list them all.
	DirectoriesIncomplete bool `json:"directories_incomplete,omitempty"`
}
