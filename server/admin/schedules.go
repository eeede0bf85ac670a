package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
)

// ruleHandler serves snapshot schedules and retention rules.
type ruleHandler struct{ volumes volumeService }

func (h ruleHandler) schedules(r *http.Request) (any, error) {
	list, err := h.volumes.Schedules(r.Context())
	out := []client.Schedule{}
	for _, x := range list {
		out = append(out, client.Schedule{
			Name: x.Name, TagKey: x.Tag.Key, TagValue: x.Tag.Value,
			EveryHours: int(x.Every / time.Hour), Keep: x.Keep, KeepForHours: int(x.KeepFor / time.Hour),
		})
	}
	return out, err
}

func (h ruleHandler) addSchedule(r *http.Request, x client.Schedule) (any, error) {
	return x, h.volumes.AddSchedule(r.Context(), &control.Schedule{
		Name: x.Name, Tag: machine.Tag{Key: x.TagKey, Value: x.TagValue}, Every: time.Duration(x.EveryHours) * time.Hour,
		Keep: x.Keep, KeepFor: time.Duration(x.KeepForHours) * time.Hour,
	})
}

func (h ruleHandler) removeSchedule(r *http.Request) (any, error) {
	return OK{true}, h.volumes.RemoveSchedule(r.Context(), r.PathValue("name"))
}
