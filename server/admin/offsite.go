package admin

import (
	"cmp"
	"encoding/json"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/server/offsite"
	"github.com/cairn-storage/cairn/store"
)

// offsiteHandler serves the off-site backup as a whole.
type offsiteHandler struct{ service *offsite.Service }

func (h offsiteHandler) points(r *http.Request) (any, error) { return h.service.Points(r.Context()) }

func (h offsiteHandler) forget(r *http.Request) (any, error) {
	return OK{true}, h.service.Forget(r.Context())
}

func (h offsiteHandler) forgetExcluded(r *http.Request) (any, error) {
	return OK{true}, h.service.ForgetExcluded(r.Context())
}

func (h offsiteHandler) kit(r *http.Request) (any, error) { return h.service.Kit(r.Context()) }

func (h offsiteHandler) run(r *http.Request, _ struct{}, meter *record.Meter) (any, error) {
	return h.service.Run(r.Context(), meter)
}

func (h offsiteHandler) verify(r *http.Request, x client.OffsiteVerifyRequest, meter *record.Meter) (any, error) {
	return h.service.Verify(r.Context(), x, meter)
}

// offsiteLine is a line of a long response: the progress each second, and then a result or an error.
type offsiteLine struct {
	Progress *client.OffsiteProgress `json:"progress,omitempty"`
	Result   any                     `json:"result,omitempty"`
	Error    *client.Error           `json:"error,omitempty"`
}

// answerWithProgress runs long work on the request's JSON body, until the client hangs up.
func answerWithProgress[T any](work func(*http.Request, T, *record.Meter) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var body T
		if err := readBody(r, &body); err != nil {
			writeError(w, err)
			return
		}
		meter := &record.Meter{}
		meter.Begin("reading the target", 0)
		var result any
		ended := make(chan error)
		go func() {
			var err error
			result, err = work(r, body, meter)
			ended <- err
		}()
		began := false
		send := func(line offsiteLine) {
			began = true
			w.Header().Set("Content-Type", "application/x-ndjson")
			_ = cmp.Or(json.NewEncoder(w).Encode(shown(w, line)), http.NewResponseController(w).Flush()) // or the client is gone
		}
		for tick := time.Tick(time.Second); ; {
			select {
			case <-tick:
				send(offsiteLine{Progress: new(meter.Read())})
			case err := <-ended:
				switch {
				case err == nil:
					send(offsiteLine{Result: result})
				case began:
					recordingOf(r).call.Fail(err)
					send(offsiteLine{Error: &client.Error{Message: err.Error(), Kind: client.Kind(store.KindOf(err))}})
				default:
					writeError(w, err)
				}
				return
			}
		}
	}
}
