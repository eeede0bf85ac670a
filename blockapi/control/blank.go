package control

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
)

// Blank reports whether a volume holds no data. It reads as a host of the volume's reservations.
func (s *Service) Blank(ctx context.Context, who string, id catalog.VolumeID, host string) (bool, error) {
	if _, err := s.Volume(ctx, who, id); err != nil {
		return false, err
	}
	return s.host.Blank(ctx, id, host)
}
