package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/server/offsite"
	"github.com/cairn-storage/cairn/server/offsite/single"
	"github.com/cairn-storage/cairn/store"
)

// offsiteHandler serves the off-site backup.
type offsiteHandler struct {
	service  *offsite.Service
	restores *single.Cluster
	accounts accountHandler
}

// offsiteLine is a line of a long response: the progress each second, and then a result or an error.
type offsiteLine struct {
	Progress *client.OffsiteProgress `json:"progress,omitempty"`
	Result   any                     `json:"result,omitempty"`
	Error    *client.Error           `json:"error,omitempty"`
}

func (h offsiteHandler) points(r *http.Request) (any, error) { return h.service.Points(r.Context()) }

func (h offsiteHandler) contents(r *http.Request) (any, error) {
	point, err := h.service.Find(r.Context(), client.OffsiteSelection{Point: r.PathValue("point")})
	if err != nil {
		return nil, err
	}
	return single.Contents(r.Context(), point, h.restores.Machines)
}

func (h offsiteHandler) forget(r *http.Request) (any, error) {
	return OK{true}, h.service.Forget(r.Context())
}

func (h offsiteHandler) forgetExcluded(r *http.Request) (any, error) {
	return OK{true}, h.service.ForgetExcluded(r.Context())
}

func (h offsiteHandler) kit(r *http.Request) (any, error) { return h.service.Kit(r.Context()) }

func (h offsiteHandler) run(ctx context.Context, _ struct{}, meter *record.Meter) (any, error) {
	return h.service.Run(ctx, meter)
}

func (h offsiteHandler) verify(ctx context.Context, x client.OffsiteVerifyRequest, meter *record.Meter) (any, error) {
	return h.service.Verify(ctx, x, meter)
}

func (h offsiteHandler) restore(ctx context.Context, x client.OffsiteRestoreRequest, meter *record.Meter) (any, error) {
	point, err := h.service.Find(ctx, x.OffsiteSelection)
	if err != nil {
		return nil, err
	}
	defer h.service.Keep(ctx, point)()
	result, damaged, err := h.restores.Restore(ctx, point, x, meter)
	if x.AsOf.IsZero() {
		_ = h.service.NoteDamage(ctx, point, damaged) // the result names them too
	}
	if err == nil {
		result.Notes = append(result.Notes, h.quotaNotes(ctx, result.Account, x.Kind)...)
	}
	return result, err
}

// quotaNotes warns if a copy has taken its account over a quota of objects or bytes, which stops no restore.
func (h offsiteHandler) quotaNotes(ctx context.Context, account, kind string) []string {
	switch over, err := h.accounts.overQuota(ctx, account, kind); {
	case err != nil:
		return []string{fmt.Sprintf("the quota of account %s could not be checked: %v", account, err)}
	case over:
		return []string{fmt.Sprintf("account %s is now over its quota, and cannot write to any %s; delete data, or raise it with `cairn account quota %[1]s`", account, kind)}
	}
	return nil
}

// answerWithProgress runs long work on the request's JSON body, until the client hangs up. The work
// acts as the cluster, so its context does not have the caller.
func answerWithProgress[T any](work func(context.Context, T, *record.Meter) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var body T
		if err := readBody(r, &body); err != nil {
			writeError(w, err)
			return
		}
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		defer context.AfterFunc(r.Context(), cancel)()
		meter := &record.Meter{}
		meter.Begin("reading the target", 0)
		var result any
		ended := make(chan error)
		go func() {
			var err error
			result, err = work(ctx, body, meter)
			ended <- err
		}()
		began := false
		send := func(line offsiteLine) {
			began = true
			w.Header().Set("Content-Type", "application/x-ndjson")
			_ = cmp.Or(json.NewEncoder(w).Encode(line), http.NewResponseController(w).Flush()) // or the client is gone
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
					send(offsiteLine{Error: &client.Error{Message: err.Error(), Kind: client.Kind(store.KindOf(err))}})
				default:
					writeError(w, err)
				}
				return
			}
		}
	}
}
