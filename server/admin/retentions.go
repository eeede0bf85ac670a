package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
)

func (h ruleHandler) retentions(r *http.Request) (any, error) {
	list, err := h.volumes.Retentions(r.Context())
	out := []client.RetentionRule{}
	for _, x := range list {
		out = append(out, client.RetentionRule{Name: x.Name, TagKey: x.Tag.Key, TagValue: x.Tag.Value, Days: x.Days})
	}
	return out, err
}

func (h ruleHandler) addRetention(r *http.Request, x client.RetentionRule) (any, error) {
	return x, h.volumes.AddRetention(r.Context(), &control.Retention{Name: x.Name, Tag: machine.Tag{Key: x.TagKey, Value: x.TagValue}, Days: x.Days})
}

func (h ruleHandler) removeRetention(r *http.Request) (any, error) {
	return OK{true}, h.volumes.RemoveRetention(r.Context(), r.PathValue("name"))
}
