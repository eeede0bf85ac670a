package control

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Plan is the volume that a [CreateVolume] would make.
type Plan struct {
	// Attributes are those that were asked for, with what is taken from the source.
	machine.Attributes
	Encrypted bool

	source *source // nil: the volume is empty
	apart  bool    // the source's data is copied to a new family
}

// source is what a volume is made of.
type source struct {
	family     store.NS
	owner      string
	size       uint32
	encryption machine.Encryption
}

// Plan says what [Service.Create] would make, and changes nothing. Whether the volume can be
// so, it does not say.
func (s *Service) Plan(ctx context.Context, who string, x *CreateVolume) (*Plan, error) {
	p := &Plan{Attributes: x.Attributes}
	p.User = cmp.Or(who, x.User)
	if err := s.findSource(ctx, who, x, p); err != nil {
		return nil, err
	}
	always, err := s.EncryptByDefault(ctx, p.User)
	p.Encrypted = x.Encrypt.On || always.On
	if err != nil || p.source == nil {
		return p, err
	}
	p.Size, p.Encrypted = cmp.Or(p.Size, p.source.size), p.Encrypted || p.source.encryption.On()
	p.apart, err = s.apart(ctx, p.source.family, p.User, p.source.owner, &p.source.encryption, x.Encrypt)
	return p, err
}

func (s *Service) findSource(ctx context.Context, who string, x *CreateVolume, p *Plan) error {
	switch {
	case x.Snapshot != catalog.SnapshotID{}:
		src, err := s.Snapshot(ctx, who, x.Snapshot)
		if err != nil {
			return err
		}
		p.source = &source{src.ID.Family, src.Owner, src.Size, src.Encryption}
	case x.Volume != catalog.VolumeID{}:
		src, err := s.Volume(ctx, who, x.Volume)
		if err != nil {
			return err
		}
		p.source, p.Zone = &source{src.ID.Family, src.User, src.Size, src.Encryption}, cmp.Or(x.Zone, src.Zone)
		if x.Alike {
			p.Type = src.Type
			p.IOPS, p.Throughput = cmp.Or(x.IOPS, src.IOPS), cmp.Or(x.Throughput, src.Throughput)
		}
	}
	return nil
}
