package volumeops

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/store"
)

const (
	actionDetach = "ec2:DetachVolume"
	actionWrite  = "ec2:ClientWrite"
)

// Delete is [control.Service.Delete]. Force cuts off NBD clients, so it also needs the action of that.
func (s *Service) Delete(c *caller.Caller, name string, keepDays uint32, force bool) error {
	const action = "ec2:DeleteVolume"
	c.Performs(action)
	v, err := s.volume(c, action, name)
	if err == nil && force {
		err = authorize(c, actionDetach, permit.Volume(s.region, v))
	}
	if err != nil {
		return err
	}
	if err := c.Proceed(); err != nil {
		return err
	}
	return s.volumes.Delete(c.Context(), c.Scope(), v.ID, keepDays, force)
}

// Restore takes a volume out of the recycle bin.
func (s *Service) Restore(c *caller.Caller, name string) error {
	v, err := s.onVolume(c, "ec2:RestoreVolumeFromRecycleBin", name)
	if err != nil {
		return err
	}
	return s.volumes.Restore(c.Context(), c.Scope(), v.ID)
}

// SetAttribute changes what EC2 calls the attributes of a volume.
func (s *Service) SetAttribute(c *caller.Caller, name string, autoEnableIO bool) error {
	v, err := s.onVolume(c, "ec2:ModifyVolumeAttribute", name)
	if err != nil {
		return err
	}
	return s.volumes.Set(c.Context(), c.Scope(), v.ID, &machine.SetVolume{AutoEnableIO: &autoEnableIO})
}

// EnableIO ends the impairment of a volume.
func (s *Service) EnableIO(c *caller.Caller, name string) error {
	v, err := s.onVolume(c, "ec2:EnableVolumeIO", name)
	if err != nil {
		return err
	}
	return s.volumes.Set(c.Context(), c.Scope(), v.ID, &machine.SetVolume{Impaired: new(false)})
}

// onHosts authorizes an action on a volume's hosts, and ends the authorization.
func (s *Service) onHosts(c *caller.Caller, action string, v *control.Volume, hosts ...string) error {
	for _, host := range hosts {
		if err := authorize(c, action, permit.Instance(s.region, v.User, host)); err != nil {
			return err
		}
	}
	return c.Proceed()
}

// Attach is [control.Service.Attach].
func (s *Service) Attach(c *caller.Caller, name string, x *machine.Attach) (*control.Volume, error) {
	const action = "ec2:AttachVolume"
	v, err := s.volume(c, action, name)
	if err != nil {
		return nil, err
	}
	if err := s.onHosts(c, action, v, x.Host); err != nil {
		return nil, err
	}
	return s.volumes.Attach(c.Context(), c.Scope(), v.ID, x)
}

// Detach is [control.Service.Detach]. The host may be empty if the volume has only one.
func (s *Service) Detach(c *caller.Caller, name, host string, force bool) (*machine.Attachment, error) {
	v, err := s.volume(c, actionDetach, name)
	if err != nil {
		return nil, err
	}
	if host == "" && len(v.Attachments) == 1 {
		host = v.Attachments[0].Host
	}
	if err := s.onHosts(c, actionDetach, v, host); err != nil {
		return nil, err
	}
	return s.volumes.Detach(c.Context(), c.Scope(), v.ID, host, force)
}

// Disconnect cuts off a volume's clients. It needs the detachment from every host.
func (s *Service) Disconnect(c *caller.Caller, name string) error {
	v, err := s.volume(c, actionDetach, name)
	if err != nil {
		return err
	}
	var hosts []string
	for _, a := range v.Attachments {
		hosts = append(hosts, a.Host)
	}
	if err := s.onHosts(c, actionDetach, v, hosts...); err != nil {
		return err
	}
	return s.volumes.Disconnect(c.Context(), c.Scope(), v.ID)
}

// Reserve is [control.Service.Reserve]. Its result names the volume's hosts.
func (s *Service) Reserve(c *caller.Caller, name string, x *machine.Reserve) (*machine.Reservations, error) {
	v, err := s.volume(c.Reader(), actionWrite, name)
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.Reserve(c.Context(), c.Scope(), v.ID, x)
}

// Revert is [control.Service.Revert], to one of the volume's snapshots. It needs the actions with which
// a caller could do the same by hand: to take a snapshot, read the old one, and write the volume.
func (s *Service) Revert(c *caller.Caller, name, snapshot, token string, enough func([]host.Presence) error) (*control.Snapshot, error) {
	v, err := s.volume(c, actionWrite, name)
	if err != nil {
		return nil, err
	}
	if err := s.newSnapshot(c, actionSnapshot, v, nil); err != nil {
		return nil, err
	}
	if snapshot == "" {
		return nil, store.Errorf(store.KindInvalid, "revert volume", "the request names no snapshot; `cairn volume snapshots` lists them")
	}
	source, err := s.snapshot(c, actionReadBlock, v.ID.String()+"@"+snapshot)
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.Revert(c.Context(), c.Scope(), source.ID, token, enough)
}
