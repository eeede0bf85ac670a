package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
)

func (s *Server) schedules(r *http.Request) (any, error) {
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	list, err := c.Schedules(r.Context())
	out := []client.Schedule{}
	for _, x := range list {
		out = append(out, client.Schedule{
			Name: x.Name, TagKey: x.Tag.Key, TagValue: x.Tag.Value,
			EveryHours: int(x.Every / time.Hour), Keep: x.Keep, KeepForHours: int(x.KeepFor / time.Hour),
		})
	}
	return out, err
}

func (s *Server) addSchedule(r *http.Request) (any, error) {
	var x client.Schedule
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
