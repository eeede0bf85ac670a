package volumeops

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/control"
)

// The operations in this file are about the settings of a signed caller's own account.

// PublicSharing is [control.Service.PublicSharing].
func (s *Service) PublicSharing(c *caller.Caller) (control.Sharing, error) {
	if err := s.onAccount(c, "ec2:GetSnapshotBlockPublicAccessState"); err != nil {
		return 0, err
	}
	return s.volumes.PublicSharing(c.Context(), c.Who.CanonicalID)
}

// SetPublicSharing is [control.Service.SetPublicSharing].
func (s *Service) SetPublicSharing(c *caller.Caller, x control.Sharing) error {
	action := "ec2:EnableSnapshotBlockPublicAccess"
	if x == 0 {
		action = "ec2:DisableSnapshotBlockPublicAccess"
	}
	if err := s.onAccount(c, action); err != nil {
		return err
	}
	return s.volumes.SetPublicSharing(c.Context(), c.Who.CanonicalID, x)
}

// EncryptsByDefault reports whether all new volumes are encrypted.
func (s *Service) EncryptsByDefault(c *caller.Caller) (bool, error) {
	if err := s.onAccount(c, "ec2:GetEbsEncryptionByDefault"); err != nil {
		return false, err
	}
	x, err := s.volumes.EncryptByDefault(c.Context(), c.Who.CanonicalID)
	return x.On, err
}

// EncryptByDefault turns that on or off.
func (s *Service) EncryptByDefault(c *caller.Caller, on bool) error {
	action := "ec2:DisableEbsEncryptionByDefault"
	if on {
		action = "ec2:EnableEbsEncryptionByDefault"
	}
	if err := s.onAccount(c, action); err != nil {
		return err
	}
	return s.volumes.SetEncryptByDefault(c.Context(), c.Who.CanonicalID, func(x *control.EncryptByDefault) { x.On = on })
}

// DefaultKey returns the id of the key of new volumes.
func (s *Service) DefaultKey(c *caller.Caller) (string, error) {
	if err := s.onAccount(c, "ec2:GetEbsDefaultKmsKeyId"); err != nil {
		return "", err
	}
	return s.volumes.Key(c.Context(), c.Who.CanonicalID, "")
}

// SetDefaultKey chooses that key, or without a name the service's own, and returns its id.
func (s *Service) SetDefaultKey(c *caller.Caller, name string) (string, error) {
	action := "ec2:ModifyEbsDefaultKmsKeyId"
	if name == "" {
		action = "ec2:ResetEbsDefaultKmsKeyId"
	}
	err := s.onAccount(c, action)
	var id string
	if err == nil && name != "" {
		id, err = s.volumes.Key(c.Context(), c.Who.CanonicalID, name)
	}
	if err != nil {
		return "", err
	}
	err = s.volumes.SetEncryptByDefault(c.Context(), c.Who.CanonicalID, func(x *control.EncryptByDefault) { x.Key = id })
	if err != nil || id != "" {
		return id, err
	}
	return s.volumes.Key(c.Context(), c.Who.CanonicalID, "")
}
