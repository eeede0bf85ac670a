package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

const moveAttempts = 5

var errMoveAborted = errors.New("the move was aborted and the range is unchanged")

// moveRange moves a range, and tries again after an abort: on a busy cluster, one slow second causes one.
func (g *global) moveRange(ctx context.Context, api *client.Client, req client.RangeRequest) (*client.RangeList, error) {
	pause := retry.Exponential(250*time.Millisecond, 2*time.Second)
	for attempt := 1; ; attempt++ {
		list, err := g.attemptMove(ctx, api, req)
		if !errors.Is(err, errMoveAborted) {
			return list, err
		}
		if attempt == moveAttempts {
			return nil, fmt.Errorf("%w; the log of its group's leader says why, and `cairn status` whether group %d is healthy", err, req.Group)
		}
		fmt.Fprintf(g.err, "the move was aborted; starting attempt %d of %d\n", attempt+1, moveAttempts)
		err = pause.Wait(ctx)
		if err != nil {
			return nil, err
		}
	}
}

// attemptMove begins a move and waits for its end.
func (g *global) attemptMove(ctx context.Context, api *client.Client, req client.RangeRequest) (*client.RangeList, error) {
	const tellEvery = 5 * time.Second
	list, err := api.MoveRange(ctx, req)
	if err != nil {
		return nil, err
	}
	reply := list
	key := list.Key
	source := rangeWith(list, key).Group
	pause := retry.Exponential(20*time.Millisecond, time.Second)
	for began, told := time.Now(), time.Now(); err == nil; list, err = api.Ranges(ctx, req.Name) {
		r := rangeWith(list, key)
		switch {
		case r.BoundsHidden() && list != reply:
			// A policy has changed or could not be read. The reply to the request has the bounds, or says why not.
			return g.attemptMove(ctx, api, req)
		case r.Group == req.Group:
			return list, nil
		case r.Group == source && r.MovingTo == 0:
			return nil, errMoveAborted
		case r.MovingTo != req.Group:
			return nil, errors.New("another change of the range replaced the move; see `cairn metadata ranges`")
		case time.Since(told) > tellEvery:
			told = time.Now()
			fmt.Fprintf(g.err, "moving %s to group %d, for %v so far\n", rangeSize(r), req.Group, told.Sub(began).Round(time.Second))
		}
		err = pause.Wait(ctx)
		if err != nil {
			break
		}
	}
	return nil, err
}

// rangeWith returns the range that has a key, or the zero range if the namespace was deleted.
func rangeWith(list *client.RangeList, key string) client.Range {
	i := slices.IndexFunc(list.Ranges, func(r client.Range) bool { return r.End == "" || key < r.End })
	if i < 0 {
		return client.Range{}
	}
	return list.Ranges[i]
}
