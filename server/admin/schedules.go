package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Schedule has snapshots taken of all volumes with a tag, and old ones deleted. Of
// Keep and KeepForHours one is 0.
type Schedule struct {
	Name         string `json:"name"`
	TagKey       string `json:"tag_key"`
	TagValue     string `json:"tag_value"`
	EveryHours   int    `json:"every_hours"`
	Keep         int    `json:"keep,omitempty"`
	KeepForHours int    `json:"keep_for_hours,omitempty"`
}

func (s *Server) schedules(r *http.Request) (any, error) {
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	list, err := c.Schedules(r.Context())
	out := []Schedule{}
	for _, x := range list {
		out = append(out, Schedule{x.Name, x.Tag.Key, x.Tag.Value, int(x.Every / time.Hour), x.Keep, int(x.KeepFor / time.Hour)})
	}
	return out, err
}

func (s *Server) addSchedule(r *http.Request) (any, error) {
	var x Schedule
	if err := readBody(r, &x); err != nil {
		return nil, err
	}
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	return x, c.AddSchedule(r.Context(), &control.Schedule{
		Name: x.Name, Tag: machine.Tag{Key: x.TagKey, Value: x.TagValue}, Every: time.Duration(x.EveryHours) * time.Hour,
		Keep: x.Keep, KeepFor: time.Duration(x.KeepForHours) * time.Hour,
	})
}

func (s *Server) removeSchedule(r *http.Request) (any, error) {
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	return OK{true}, c.RemoveSchedule(r.Context(), r.PathValue("name"))
}
