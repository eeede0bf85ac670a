package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
)

func (s *Server) retentions(r *http.Request) (any, error) {
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	list, err := c.Retentions(r.Context())
	out := []client.RetentionRule{}
	for _, x := range list {
		out = append(out, client.RetentionRule{Name: x.Name, TagKey: x.Tag.Key, TagValue: x.Tag.Value, Days: x.Days})
	}
	return out, err
}

func (s *Server) addRetention(r *http.Request) (any, error) {
	var x client.RetentionRule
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
