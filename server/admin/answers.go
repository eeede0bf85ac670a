package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/store"
)

// OK is the answer of what has nothing else to say.
type OK struct {
	OK bool `json:"ok"`
}

// answer makes a handler of a function that returns what is to be sent.
func answer(f func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v, err := f(r)
		if err != nil {
			writeError(w, err)
			return
		}
		writeJSON(w, http.StatusOK, v)
	}
}

// answerFor is [answer] for a function of something that has to be found first, such as the volume in the path.
func answerFor[T any](find func(*http.Request) (T, error), f func(*http.Request, T) (any, error)) http.HandlerFunc {
	return answer(func(r *http.Request) (any, error) {
		found, err := find(r)
		if err != nil {
			return nil, err
		}
		return f(r, found)
	})
}

// answerBody is [answer] for a function of the request's JSON body.
func answerBody[T any](f func(*http.Request, T) (any, error)) http.HandlerFunc {
	return answer(func(r *http.Request) (any, error) {
		var body T
		if err := readBody(r, &body); err != nil {
			return nil, err
		}
		return f(r, body)
	})
}

// answerBodyFor combines [answerBody] and [answerFor]. It decodes the body first.
func answerBodyFor[T, B any](find func(*http.Request) (T, error), f func(*http.Request, T, B) (any, error)) http.HandlerFunc {
	return answerBody(func(r *http.Request, body B) (any, error) {
		found, err := find(r)
		if err != nil {
			return nil, err
		}
		return f(r, found, body)
	})
}

// shown returns a response as its caller may see it.
func shown(w http.ResponseWriter, v any) any {
	if rec, ok := w.(*recording); ok && rec.names != nil {
		return rec.names.Report(rec.caller, v)
	}
	return v
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	v = shown(w, v)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // the client is gone if this fails
}

func writeError(w http.ResponseWriter, err error) {
	if rec, ok := w.(*recording); ok {
		rec.call.Fail(err)
		rec.denied = store.Is(err, store.KindDenied)
	}
	body := client.Error{Message: err.Error(), Kind: client.Kind(store.KindOf(err))}
	var e *store.Error
	if errors.As(err, &e) {
		body.Hint = e.Hint
	}
	writeJSON(w, httpStatus(store.KindOf(err)), body)
}

// httpStatus is the one table from kinds to HTTP.
func httpStatus(k store.ErrKind) int {
	switch k {
	case store.KindInvalid:
		return http.StatusBadRequest
	case store.KindDenied:
		return http.StatusForbidden
	case store.KindNotFound:
		return http.StatusNotFound
	case store.KindExists, store.KindConflict, store.KindNotEmpty, store.KindPrecondition:
		return http.StatusConflict
	case store.KindTooLarge:
		return http.StatusRequestEntityTooLarge
	case store.KindNoSpace:
		return http.StatusInsufficientStorage
	case store.KindUnavailable, store.KindTimeout:
		return http.StatusServiceUnavailable
	}
	return http.StatusInternalServerError
}

// maxBody bounds a request's body.
const maxBody = 64 << 10

// readBody decodes a request's JSON. Unknown fields are refused: a typing
// mistake must not be taken for a default.
func readBody(r *http.Request, v any) error {
	b, err := readDocument(r, maxBody)
	if err != nil {
		return err
	}
	if len(b) == 0 {
		return nil
	}
	if err := intake.DecodeJSON(b, v, intake.MaxValues); err != nil {
		return &store.Error{Op: "read request", Kind: store.KindInvalid, Err: fmt.Errorf("JSON: %w", err)}
	}
	recordingOf(r).body = v
	return nil
}
