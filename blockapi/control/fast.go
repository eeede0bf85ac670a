package control

import (
	"context"
	"encoding/binary"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// Fast is a snapshot for which somebody has turned fast restores on in a zone.
// Volumes are fast from their first read on, with it and without; it is kept for
// those who wait until it is on.
type Fast struct {
	Snapshot catalog.SnapshotID
	Zone     string
	Since    store.Time
	note     catalog.Note
}

// fastFormat is the first byte of the note; u64 milliseconds follow. The note is
// called fast/USER/SNAPSHOT/ZONE.
const fastFormat = 1

func fastPrefix(who string) string { return "fast/" + who + "/" }

// EnableFast turns fast restores on. It may be repeated.
func (s *Service) EnableFast(ctx context.Context, who string, id catalog.SnapshotID, zone string) (*Fast, error) {
	if _, err := s.Snapshot(ctx, who, id); err != nil {
		return nil, err
	}
	n, err := s.catalog.Note(ctx, fastPrefix(who)+id.String()+"/"+zone)
	if err != nil || n.Value != nil {
		return fastOf(who, n), err
	}
	n.Value = binary.BigEndian.AppendUint64([]byte{fastFormat}, uint64(s.now().UnixMilli()))
	if err := s.catalog.SetNote(ctx, who, n); err != nil && !store.Is(err, store.KindExists) {
		return nil, err
	}
	return fastOf(who, n), nil
}

// Fast lists the snapshots for which a user has turned fast restores on. Those that
// are gone are forgotten.
func (s *Service) Fast(ctx context.Context, who string) (list []*Fast, err error) {
	notes, err := s.catalog.Notes(ctx, who, fastPrefix(who))
	if err != nil {
		return nil, err
	}
	for _, n := range notes {
		f := fastOf(who, n)
		switch _, err := s.Snapshot(ctx, who, f.Snapshot); {
		case store.Is(err, store.KindNotFound):
			if err := s.catalog.DropNote(ctx, n); err != nil {
				return nil, err
			}
		case err != nil:
			return nil, err
		default:
			list = append(list, f)
		}
	}
	return list, nil
}

// DisableFast turns fast restores off.
func (s *Service) DisableFast(ctx context.Context, f *Fast) error {
	return s.catalog.DropNote(ctx, f.note)
}

func fastOf(who string, n catalog.Note) *Fast {
	f := &Fast{note: n}
	id, zone, _ := strings.Cut(strings.TrimPrefix(n.Name, fastPrefix(who)), "/")
	f.Snapshot, _ = catalog.ParseSnapshotID(id) // it was made of one
	f.Zone = zone
	if len(n.Value) == 9 {
		f.Since = store.Time(binary.BigEndian.Uint64(n.Value[1:]))
	}
	return f
}
