package remote

import (
	"context"
	"encoding/hex"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/internal/uri"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// signIn lets in who has signed the request, if the policies allow the mount.
func (s *Server) signIn(ctx context.Context, c *call) error {
	var a attempt
	reply, err := s.enter(ctx, c, &a)
	if err == nil || store.Is(err, store.KindDenied) {
		s.record(ctx, c, &a, err)
	}
	if err != nil {
		return err
	}
	return c.reply(reply)
}

func (s *Server) enter(ctx context.Context, c *call, a *attempt) (*pb.RemoteSession, error) {
	const op = "sign in"
	from := iam.OriginOf(c.request, s.cfg.Region, s.cfg.Clock())
	query, err := uri.ParseQuery(c.request.URL.RawQuery)
	if err != nil {
		return nil, store.Errorf(store.KindInvalid, op, "%w", err)
	}
	a.client, a.filesystem, a.accessPoint = query.Get("client"), query.Get("filesystem"), query.Get("accesspoint")
	nonce, err := hex.DecodeString(a.client)
	if err != nil || len(nonce) != protocol.NonceSize {
		return nil, store.Errorf(store.KindInvalid, op, "client is not %d hex digits", 2*protocol.NonceSize)
	}
	signed := &sigv4.Request{Method: c.request.Method, Path: c.request.URL.Path, Query: query, Host: c.request.Host, Header: c.request.Header}
	if err := s.identify(ctx, signed, from.Time, a); err != nil {
		return nil, err
	}
	if a.found, a.mount, err = s.guard.Enter(ctx, a.who, from, a.filesystem, a.accessPoint); err != nil {
		return nil, err
	}
	key, err := a.found.DataKey(a.usingKeys(ctx, from), s.cfg.Keys)
	if err != nil {
		return nil, err
	}
	a.mount.Client = s.seals.clientNumber(a.found.NS, [protocol.NonceSize]byte(nonce), a.who.CanonicalID)
	token, err := s.seals.token(&session{*a.mount, from.Time.Add(sessionLife)})
	return &pb.RemoteSession{Token: token, Ns: uint64(a.found.NS), LifeMs: sessionLife.Milliseconds(), DataKey: key}, err
}

// usingKeys says for whom the filesystem's key is used. The cluster's root backs up and restores
// the filesystems of all accounts, whose keys' policies do not know it.
func (a *attempt) usingKeys(ctx context.Context, from *iam.Origin) context.Context {
	if a.who.Root() && a.who.CanonicalID != a.found.Owner {
		return kms.AsCluster(ctx)
	}
	return iam.WithCaller(ctx, a.who, from)
}

// identify finds out who has signed an attempt.
func (s *Server) identify(ctx context.Context, signed *sigv4.Request, now time.Time, a *attempt) error {
	const op = "sign in"
	who, err := s.signers.Authenticate(ctx, signed, now)
	if err != nil {
		if claim, _ := sigv4.Parse(signed); claim != nil {
			a.claimed = claim.AccessKey
		}
		return refuse(op, err)
	}
	if who == nil {
		return &store.Error{Op: op, Kind: store.KindDenied, Hint: "the request is not signed"}
	}
	a.who = who.Identity
	return nil
}

// refuse is the error of a request whose signature is not good.
func refuse(op string, err error) error {
	var bad *sigv4.Error
	if !errors.As(err, &bad) {
		return err
	}
	hint := "check access key, session token, region and clock"
	if bad.Code == sigv4.ExpiredToken {
		hint = "the temporary credentials have expired; mount with credentials that refresh automatically: see `cairn mount --help`"
	}
	return &store.Error{Op: op, Kind: store.KindDenied, Reason: string(bad.Code), Hint: hint}
}

// take reads the rest of a call, which is a command or a query.
func (c *call) take(ctx context.Context) ([]byte, error) {
	if c.left < 0 || c.left > protocol.MaxCommand {
		return nil, store.Errorf(store.KindTooLarge, "read call", "%d bytes; %d are allowed", c.left, protocol.MaxCommand)
	}
	return c.receive(ctx, c.claim, c.left, nil)
}

// busy is the error of a call that found no room in time. It had no effect.
func busy(err error) error {
	return &store.Error{Op: "call", Kind: store.KindUnavailable, Err: err, Hint: "the node is handling too many calls; try another node"}
}

func (s *Server) do(ctx context.Context, c *call, v *session) error {
	var q pb.RemoteDo
	if err := c.head(&q); err != nil {
		return err
	}
	if q.Seq == 0 {
		return store.Errorf(store.KindInvalid, "run command", "the command has no sequence number")
	}
	placed := make([]store.Placed, len(q.Placed))
	for i, r := range q.Placed {
		var err error
		if placed[i], err = protocol.ReceiptFromWire(r); err != nil {
			return err
		}
		if err := s.seals.check(v.FS, &placed[i]); err != nil {
			return err
		}
	}
	ctx, end, err := s.paceCommand(ctx, c, v)
	if err != nil {
		return err
	}
	defer end()
	cmd, err := c.take(ctx)
	if err != nil {
		return err
	}
	if v, err = s.review(ctx, c); err != nil {
		return err
	}
	if cmd, err = s.guard.Command(ctx, &v.Mount, cmd); err != nil {
		return err
	}
	var reply []byte
	c.whileWaiting(ctx, protocol.StatusAlive, aliveEvery, func(ctx context.Context) {
		if machine.Reaps(cmd) {
			reply, err = s.reaping.do(ctx, v.FS, cmd)
		} else {
			reply, err = s.cfg.Store.DoNamed(ctx, store.CommandName{Client: v.Client, Seq: q.Seq, Low: q.Low}, v.FS, q.Key, cmd, placed...)
		}
	})
	if err != nil {
		return err
	}
	kind := traffic.Metadata
	if machine.MovesData(cmd) {
		kind = traffic.Write
	}
	s.Traffic.Add(v.FS, v.Filesystem, kind, len(cmd)+len(reply))
	return c.reply(&pb.RemoteDone{}, reply)
}

func (s *Server) ask(ctx context.Context, c *call, v *session) error {
	var q pb.RemoteAsk
	if err := c.head(&q); err != nil {
		return err
	}
	query, err := c.take(ctx)
	if err != nil {
		return err
	}
	if v, err = s.review(ctx, c); err != nil {
		return err
	}
	query, answered, err := s.guard.Query(ctx, &v.Mount, query)
	if err != nil {
		return err
	}
	_, patience := machine.Waits(query)
	c.waits = patience > 0
	var reply []byte
	c.whileWaiting(ctx, protocol.StatusAlive, patience+aliveEvery, func(ctx context.Context) {
		reply, err = s.cfg.Store.Ask(ctx, v.FS, q.Key, query)
	})
	if err == nil {
		err = answered(reply)
	}
	if err == nil {
		reply, err = s.limitSpace(ctx, v.FS, query, reply)
	}
	if err != nil {
		return err
	}
	if !c.waits {
		s.Traffic.Add(v.FS, v.Filesystem, traffic.Metadata, len(query)+len(reply))
	}
	return c.reply(&pb.RemoteDone{}, reply)
}
