package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Retention has volumes and snapshots that are deleted stay in the recycle bin: those
// with a tag, or without a key all.
type Retention struct {
	Name     string `json:"name"`
	TagKey   string `json:"tag_key,omitempty"`
	TagValue string `json:"tag_value,omitempty"`
	Days     uint32 `json:"days"`
}

func (s *Server) retentions(r *http.Request) (any, error) {
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	list, err := c.Retentions(r.Context())
	out := []Retention{}
	for _, x := range list {
		out = append(out, Retention{x.Name, x.Tag.Key, x.Tag.Value, x.Days})
	}
	return out, err
}

func (s *Server) addRetention(r *http.Request) (any, error) {
	var x Retention
	if err := readBody(r, &x); err != nil {
		return nil, err
	}
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	return x, c.AddRetention(r.Context(), &control.Retention{Name: x.Name, Tag: machine.Tag{Key: x.TagKey, Value: x.TagValue}, Days: x.Days})
}

func (s *Server) removeRetention(r *http.Request) (any, error) {
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	return OK{true}, c.RemoveRetention(r.Context(), r.PathValue("name"))
}
