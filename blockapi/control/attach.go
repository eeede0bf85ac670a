package control

import (
	"context"
	"errors"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Attach lets a host use a volume and returns the volume with the attachment. With
// Multi-Attach only such hosts may; if it cannot be made sure that this holds, the error is
// [store.KindTimeout], as that of [Service.Reserve].
func (s *Service) Attach(ctx context.Context, who string, id catalog.VolumeID, x *machine.Attach) (*Volume, error) {
	v, err := s.Volume(ctx, who, id)
	if err == nil {
		err = crypt.Permit(ctx, s.keys, id.Family, &v.Encryption)
	}
	if err != nil {
		return nil, err
	}
	x.Branch = id.Branch
	err = s.families.Attach(ctx, id.Family, x)
	if err != nil && store.ReasonOf(err) != machine.ReasonAttached {
		return nil, about(id, err)
	}
	v, unread := s.Volume(ctx, who, id)
	if unread != nil {
		return nil, afterwards(unread)
	}
	if v.MultiAttach {
		err = s.hold(ctx, "attach volume", id, err)
	}
	return v, about(id, err)
}

// Reserve changes who may use a volume that several hosts share. When it returns, what the
// volume's reservations forbid is not done any more. If that cannot be made sure, the
// error is [store.KindTimeout], and the step is to be repeated: even if it is refused then,
// because it was carried out, the reservations hold.
func (s *Service) Reserve(ctx context.Context, who string, id catalog.VolumeID, x *machine.Reserve) (*machine.Reservations, error) {
	if _, err := s.Volume(ctx, who, id); err != nil {
		return nil, err
	}
	x.Branch = id.Branch
	r, err := s.families.Reserve(ctx, id.Family, x)
	if err != nil && store.ReasonOf(err) != machine.ReasonReservation {
		return nil, about(id, err)
	}
	return r, s.hold(ctx, "reserve volume", id, err)
}

// hold sees that a change of who may use a volume holds. It returns the change's own error:
// one that was carried out at an earlier attempt is refused at the next.
func (s *Service) hold(ctx context.Context, op string, id catalog.VolumeID, err error) error {
	if unsure := s.host.Reload(ctx, id); unsure != nil {
		return &store.Error{Op: op, Kind: store.KindTimeout, Resource: id.String(), Err: errors.Join(err, unsure), Hint: "repeat it"}
	}
	return about(id, err)
}

// Detach ends an attachment and returns it. With the last one the volume is flushed and
// taken from its clients. With force it is also taken from the process that serves it, if
// that does not answer: nothing that is still on its way gets in.
//
// A host that is detached from a volume with Multi-Attach is cut off when Detach returns,
// with force or without: it reads and writes nothing any more, through any process, and
// the others go on. If that cannot be made sure, the error is [store.KindTimeout], as
// that of [Service.Reserve].
func (s *Service) Detach(ctx context.Context, who string, id catalog.VolumeID, host string, force bool) (*machine.Attachment, error) {
	v, err := s.Volume(ctx, who, id)
	if err != nil {
		return nil, err
	}
	was, err := s.detach(ctx, v, host, force)
	if v.MultiAttach && (err == nil || store.ReasonOf(err) == machine.ReasonAttachment) {
		err = s.hold(ctx, "detach volume", id, err)
	}
	if err != nil {
		return nil, err
	}
	return was, nil
}

func (s *Service) detach(ctx context.Context, v *Volume, host string, force bool) (*machine.Attachment, error) {
	i := slices.IndexFunc(v.Attachments, func(a machine.Attachment) bool { return a.Host == host })
	if host == "" && len(v.Attachments) == 1 {
		i = 0
	}
	if i < 0 {
		return nil, &store.Error{Op: "detach volume", Kind: store.KindNotFound, Reason: machine.ReasonAttachment, Resource: v.ID.String(), Hint: "name one of the hosts that it is attached to"}
	}
	if len(v.Attachments) == 1 {
		if err := s.host.Release(ctx, v.ID); err != nil && !force {
			return nil, err
		}
	}
	// An owner that does not answer loses a volume with Multi-Attach in hold: only a new one
	// makes sure that it writes nothing more.
	x := &machine.Detach{Branch: v.ID.Branch, Host: v.Attachments[i].Host, Force: force && !v.MultiAttach}
	return &v.Attachments[i], about(v.ID, s.families.Detach(ctx, v.ID.Family, x))
}
