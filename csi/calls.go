package csi

import (
	"context"
	"errors"
	"log/slog"
	"path"
	"sync"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

// calls runs the calls about one subject in turn. Each runs to its end whatever its caller's
// deadline, so that a long copy or fsck finishes and a later retry finds it done.
type calls struct {
	life context.Context
	log  *slog.Logger

	mu      sync.Mutex
	running map[string]chan struct{} // by subject; closed when the call ends
}

// subjectOf returns what a request is about, or "" if it need not wait its turn. Queries have
// their own turn: they hang while a mount does, and must neither pile up nor block its removal.
func subjectOf(req any) (subject string, changes bool) {
	switch r := req.(type) {
	case *spec.NodeGetVolumeStatsRequest:
		return "statistics of " + r.GetVolumePath(), false
	case *spec.NodeGetVolumeHealthRequest:
		return "health of " + r.GetVolumeId(), false
	case *spec.ValidateVolumeCapabilitiesRequest, *spec.ControllerGetVolumeHealthRequest, *spec.ListSnapshotsRequest, *spec.GetSnapshotRequest:
		return "", false
	case interface{ GetName() string }:
		return r.GetName(), true
	case interface{ GetVolumeId() string }:
		return r.GetVolumeId(), true
	case interface{ GetSnapshotId() string }:
		return r.GetSnapshotId(), true
	}
	return "", false
}

func (c *calls) intercept(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	subject, changes := subjectOf(req)
	if subject == "" {
		resp, err := handle(ctx, req)
		return resp, asStatus(err)
	}
	done, err := c.awaitTurn(ctx, subject)
	if err != nil {
		return nil, err
	}
	var resp any
	go func() {
		began := time.Now()
		resp, err = handle(c.life, req)
		log := c.log.With("call", path.Base(info.FullMethod), "subject", subject, "took", time.Since(began).Round(time.Millisecond))
		err = asStatus(err)
		if err != nil {
			log.Warn("a call failed", "code", status.Code(err), "err", messageOf(err))
		} else if changes {
			log.Info("a call succeeded")
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.running, subject)
		close(done)
	}()
	select {
	case <-done:
		return resp, err
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	}
}

// awaitTurn gives up a little before the caller does, so that the reason reaches it.
func (c *calls) awaitTurn(ctx context.Context, subject string) (chan struct{}, error) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*9/10)
		defer cancel()
	}
	for {
		c.mu.Lock()
		done, busy := c.running[subject]
		if !busy {
			done = make(chan struct{})
			c.running[subject] = done
		}
		c.mu.Unlock()
		if !busy {
			return done, nil
		}
		select {
		case <-done:
		case <-ctx.Done():
			return nil, status.Errorf(codes.Aborted, "an earlier call for %s is still running, such as a copy or a filesystem check; this one will be retried", subject)
		}
	}
}

// kindCodes maps the kinds of the admin API. The others become Unavailable, after which the
// orchestrator assumes that the call may have taken effect.
var kindCodes = map[client.Kind]codes.Code{
	client.KindNotFound: codes.NotFound, client.KindExists: codes.AlreadyExists, client.KindInvalid: codes.InvalidArgument,
	client.KindPrecondition: codes.FailedPrecondition, client.KindConflict: codes.FailedPrecondition, client.KindNotEmpty: codes.FailedPrecondition,
	client.KindDenied: codes.PermissionDenied, client.KindNoSpace: codes.ResourceExhausted, client.KindTooLarge: codes.ResourceExhausted,
}

// asStatus gives an error its gRPC code.
func asStatus(err error) error {
	if _, ok := status.FromError(err); ok {
		return err
	}
	if e, ok := errors.AsType[*client.Error](err); ok {
		if code, ok := kindCodes[e.Kind]; ok {
			return status.Error(code, err.Error())
		}
		return status.Error(codes.Unavailable, err.Error())
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return status.FromContextError(err).Err()
	}
	return status.Error(codes.Internal, err.Error())
}

func messageOf(err error) string { return status.Convert(err).Message() }

func isNotFound(err error) bool { return status.Code(asStatus(err)) == codes.NotFound }

// ignoreNotFound is for removals, which succeed if there is nothing to remove.
func ignoreNotFound(err error) error {
	if isNotFound(err) {
		return nil
	}
	return err
}

// raced makes a creation retryable if its name was taken since it was looked up. That is the work
// of a driver that died with its request under way.
func raced(err error) error {
	if client.IsKind(err, client.KindExists) || client.IsKind(err, client.KindConflict) {
		return status.Error(codes.Aborted, err.Error())
	}
	return err
}

func invalid(format string, args ...any) error {
	return status.Errorf(codes.InvalidArgument, format, args...)
}

// required checks pairs of a field's name and its value.
func required(pairs ...string) error {
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] == "" {
			return invalid("the request has no %s", pairs[i])
		}
	}
	return nil
}
