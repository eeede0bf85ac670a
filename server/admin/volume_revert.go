package admin

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

const opRevertVolume = "revert volume"

// onRevertedVolume needs the actions with which a caller could do the same by hand: to take a
// snapshot, read the old one, and write the volume.
func onRevertedVolume(c *check) error {
	var body client.RevertVolumeRequest
	if err := c.body(&body); err != nil {
		return err
	}
	v, err := c.volume()
	if err != nil {
		return err
	}
	if err := c.askEC2("ec2:ClientWrite", permit.Volume(c.s.cfg.Region, v)); err != nil {
		return err
	}
	demands := c.demands()
	demands.Action = "ec2:CreateSnapshot"
	if err := demands.NewSnapshot(v, nil); err != nil {
		return err
	}
	volumes, id, err := c.s.snapshotToRevertTo(c.r, &body)
	if err != nil {
		return err
	}
	source, err := volumes.Snapshot(c.ctx, scopeOf(c.r), id)
	if err != nil {
		return err
	}
	body.Snapshot = id.String()
	c.pinBody(&body)
	c.usesKeys = true
	return c.askEC2("ebs:GetSnapshotBlock", permit.Snapshot(c.s.cfg.Region, source))
}

// snapshotToRevertTo finds the request's snapshot among those of the volume that the path names.
func (s *Server) snapshotToRevertTo(r *http.Request, body *client.RevertVolumeRequest) (*control.Service, catalog.SnapshotID, error) {
	c, v, err := s.findVolume(r)
	if err != nil {
		return nil, catalog.SnapshotID{}, err
	}
	if body.Snapshot == "" {
		return nil, catalog.SnapshotID{}, store.Errorf(store.KindInvalid, opRevertVolume, "the request names no snapshot; `cairn volume snapshots` lists them")
	}
	id, err := c.ResolveSnapshot(r.Context(), scopeOf(r), v.ID.String()+"@"+body.Snapshot)
	return c, id, err
}

func (s *Server) revertVolume(r *http.Request) (any, error) {
	var body client.RevertVolumeRequest
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	if len(body.Token) > maxVolumeToken {
		return nil, store.Errorf(store.KindInvalid, opRevertVolume, "the token has %d bytes; use at most %d", len(body.Token), maxVolumeToken)
	}
	c, id, err := s.snapshotToRevertTo(r, &body)
	if err != nil {
		return nil, err
	}
	names, err := c.Names(r.Context(), control.Operator)
	if err != nil {
		return nil, err
	}
	accounts, err := s.accountNames(r.Context())
	if err != nil {
		return nil, err
	}
	previous, err := c.Revert(r.Context(), control.Operator, id, body.Token, s.checkReportedClients)
	if err != nil {
		return nil, err
	}
	return snapshotOf(previous, names, accounts), nil
}

// checkReportedClients fails unless every node that is up has reported its clients.
func (s *Server) checkReportedClients(answers []host.Presence) error {
	silent := s.unanswered("", answers)
	if len(silent) == 0 {
		return nil
	}
	return &store.Error{
		Op: opRevertVolume, Kind: store.KindUnavailable, Err: fmt.Errorf("%s did not report whether clients use it", strings.Join(silent, ", ")),
		Hint: "nothing was changed; see `cairn status`, and try again",
	}
}
