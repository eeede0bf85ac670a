package control

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// CreateVolume asks for a volume: an empty one, one of a snapshot, or a clone of a
// volume's present state. A source's data is shared, and readable at once, unless it must
// have another data key, see [Service.CopySnapshot]: the volume can be used when all is
// copied.
type CreateVolume struct {
	// Name, if not empty, is what the volume is called in the cluster. It must be
	// free.
	Name string
	// Token, if not empty, makes the request repeatable: the same user with the same
	// token gets the same volume as long as that exists. With a name, it makes a retry
	// use the volume that an interrupted request left without the name.
	Token    string
	Snapshot catalog.SnapshotID
	Volume   catalog.VolumeID
	Encrypt  Encrypt
	// Alike gives the clone of a volume its type, and its performance where that is 0.
	Alike bool
	// Attributes: a size of 0 is that of the source. User is who asks, unless that
	// is the operator. Encryption is filled in.
	machine.Attributes
}

// Create makes a volume, if its owner's quota has room for it.
func (s *Service) Create(ctx context.Context, who string, x *CreateVolume) (*Volume, error) {
	switch {
	case x.Name != "" && x.Token != "":
		x = new(*x)
		x.Token = x.Name + "\x00" + x.Token // so that no volume gets two names
	case x.Name != "": // a client that hangs up must not leave the volume without its name
		var cancel context.CancelFunc
		ctx, cancel = undoing(ctx)
		defer cancel()
	}
	p, err := s.Plan(ctx, who, x)
	if err == nil {
		err = s.checkCreate(ctx, p.User, x)
	}
	if err != nil {
		return nil, err
	}
	var id catalog.VolumeID
	earlier := func(ctx context.Context) (catalog.VolumeID, error) { return s.madeBefore(ctx, x, p) }
	if err := s.withinQuota(ctx, p.User, p.Size, earlier, func(ctx context.Context) (err error) {
		id, err = s.create(ctx, x, p)
		return err
	}); err != nil {
		return nil, err
	}
	if x.Name != "" {
		if err := s.catalog.Bind(ctx, x.Name, p.User, id); err != nil {
			if x.Token != "" && !store.Is(err, store.KindExists) {
				return nil, err // a retry may have named it already
			}
			// Nobody knows of the volume: without a token it was made just now.
			ctx, cancel := undoing(ctx)
			defer cancel()
			return nil, errors.Join(err, s.families.DeleteVolume(ctx, id.Family, &machine.DeleteVolume{Branch: id.Branch}))
		}
	}
	v, err := s.Volume(ctx, who, id)
	if err == nil && copied(&v.Volume) {
		s.copies.add(id)
	}
	return v, afterwards(err)
}

func (s *Service) checkCreate(ctx context.Context, user string, x *CreateVolume) error {
	if err := s.checkKey(ctx, user, x.Encrypt); err != nil || x.Name == "" {
		return err
	}
	if err := catalog.CheckName(x.Name); err != nil {
		return err
	}
	return s.catalog.Free(ctx, x.Name)
}

// create makes the volume without its name.
func (s *Service) create(ctx context.Context, x *CreateVolume, p *Plan) (catalog.VolumeID, error) {
	cmd := &machine.CreateVolume{Token: userToken(p.User, x.Token), Attributes: p.Attributes}
	if p.source != nil && !p.apart {
		return s.createShared(ctx, x, p.source, cmd)
	}
	if err := cmd.Check(); err != nil { // before there is a family
		return catalog.VolumeID{}, err
	}
	if p.apart {
		return s.createApart(ctx, x, cmd)
	}
	var b machine.Branch
	ns, err := s.inNewFamily(ctx, p.User, x.Token, func(ns store.NS) (err error) {
		if cmd.Encryption, err = s.encryption(ctx, ns, p.User, nil, x.Encrypt); err != nil {
			return err
		}
		b, err = s.families.CreateVolume(ctx, ns, cmd)
		return err
	})
	return catalog.VolumeID{Family: ns, Branch: b}, err
}

// createShared makes a volume in its source's family, into which it lets its user.
func (s *Service) createShared(ctx context.Context, x *CreateVolume, src *source, cmd *machine.CreateVolume) (id catalog.VolumeID, err error) {
	if err := s.admit(ctx, src.family, src.owner, cmd.User); err != nil {
		return id, err
	}
	if cmd.Encryption, err = s.encryption(ctx, src.family, cmd.User, &src.encryption, x.Encrypt); err != nil {
		return id, err
	}
	id.Family = src.family
	if cmd.Snapshot = x.Snapshot.Number; cmd.Snapshot == 0 {
		id.Branch, err = s.host.Clone(ctx, x.Volume, cmd)
		return id, about(x.Volume, err)
	}
	id.Branch, err = s.families.CreateVolume(ctx, src.family, cmd)
	return id, about(x.Snapshot, err)
}

// createApart makes a volume with a data key of its own, into which a source is copied.
func (s *Service) createApart(ctx context.Context, x *CreateVolume, cmd *machine.CreateVolume) (catalog.VolumeID, error) {
	hold := s.holdSnapshot(ctx, x.Snapshot)
	if x.Snapshot.Number == 0 {
		hold = s.holdVolume(ctx, x.Volume)
	}
	to, _, err := s.startCopy(ctx, cmd.User, x.Encrypt, hold, &machine.StartCopy{
		Token: cmd.Token, Copy: machine.Copy{Source: x.Snapshot.Number}, Volume: cmd.Attributes,
	})
	return to, err
}

// madeBefore returns the volume that create would answer with because it made it for the
// request's token; none if it would make a new one.
func (s *Service) madeBefore(ctx context.Context, x *CreateVolume, p *Plan) (id catalog.VolumeID, err error) {
	token := userToken(p.User, x.Token)
	switch {
	case token == "":
		return id, nil
	case p.source == nil:
		id.Family, err = s.catalog.FamilyOf(ctx, p.User, x.Token)
	case p.apart:
		id.Family, err = s.catalog.FamilyOf(ctx, p.User, token)
	default:
		id.Family = p.source.family
	}
	if err == nil {
		id.Branch, err = s.families.MadeBy(ctx, id.Family, token, p.apart)
	}
	if store.Is(err, store.KindNotFound) {
		return catalog.VolumeID{}, nil
	}
	return id, err
}

// inNewFamily makes a family and what begins it.
func (s *Service) inNewFamily(ctx context.Context, owner, token string, begin func(store.NS) error) (store.NS, error) {
	f, err := s.catalog.CreateFamily(ctx, owner, token)
	if err != nil {
		return 0, err
	}
	if err := begin(f.NS); err != nil {
		return 0, err
	}
	return f.NS, s.catalog.Keep(ctx, f)
}

// userToken keeps the tokens of users apart.
func userToken(user, token string) string {
	if token == "" {
		return ""
	}
	return user + "\x00" + token
}

// admit makes a user a guest of a family in which something is another's, before he
// gets something there.
func (s *Service) admit(ctx context.Context, family store.NS, owner, user string) error {
	if user == owner {
		return nil
	}
	return s.catalog.Admit(ctx, family, user)
}
