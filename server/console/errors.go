package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/smithy-go"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// refusal is an error of the console itself.
type refusal struct {
	status  int
	message string
}

func (r *refusal) Error() string { return r.message }

func invalid(format string, args ...any) error {
	return &refusal{http.StatusBadRequest, fmt.Sprintf(format, args...)}
}

func notFound(what string) error { return &refusal{http.StatusNotFound, what + " does not exist."} }

// partial is the failure of a later call of an action.
type partial struct {
	done string // what the earlier calls did
	error
}

func (p partial) Unwrap() error { return p.error }

func after(done string, err error) error {
	if err == nil {
		return nil
	}
	return partial{done, err}
}

// describe returns the HTTP status of an error, and its text for the user.
func describe(err error) (status int, message string) {
	if p, ok := err.(partial); ok {
		status, message = describe(p.error)
		return status, p.done + ", but the next step failed. " + message
	}
	var (
		own   *refusal
		admin *client.Error
		aws   smithy.APIError
		reply interface{ HTTPStatusCode() int }
	)
	switch {
	case errors.As(err, &own):
		return own.status, own.message
	case errors.Is(err, backend.ErrNotServed):
		return http.StatusServiceUnavailable, ui.Sentence(backend.ErrNotServed.Error())
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return http.StatusServiceUnavailable, "The cluster did not respond in time. A change may still take effect, so look before you repeat it."
	case errors.As(err, &admin) && admin.StatusCode >= 400:
		return admin.StatusCode, ui.Sentence(withoutPreamble(admin))
	case hasCode(err, "AccessDeniedException") && errors.As(err, &aws): // KMS and CloudTrail send it with status 400
		return http.StatusForbidden, ui.Sentence(aws.ErrorMessage())
	case errors.As(err, &aws) && errors.As(err, &reply) && reply.HTTPStatusCode() >= 400:
		if aws.ErrorMessage() == "" {
			return reply.HTTPStatusCode(), aws.ErrorCode() + "."
		}
		return reply.HTTPStatusCode(), ui.Sentence(aws.ErrorMessage())
	case errors.As(err, new(smithy.InvalidParamsError)), errors.As(err, new(*smithy.SerializationError)):
		return http.StatusBadRequest, "The address lacks a name or a key. Go back to the list and choose one."
	}
	return http.StatusInternalServerError, ui.Sentence(err.Error())
}

var afterKind = regexp.MustCompile(`(?s)^(?: \[[\w-]+\])?: (.+)`)

// withoutPreamble drops "operation: kind [reason]: " from a message that has a cause after it.
func withoutPreamble(e *client.Error) string {
	_, rest, _ := strings.Cut(e.Message, ": "+e.Kind.String())
	if m := afterKind.FindStringSubmatch(rest); m != nil {
		return m[1]
	}
	return e.Message
}

// hasCode reports whether err is an AWS API's error with one of the codes.
func hasCode(err error, codes ...string) bool {
	var e smithy.APIError
	return errors.As(err, &e) && slices.Contains(codes, e.ErrorCode())
}

// unless returns nil in place of the errors with the codes.
func unless(err error, codes ...string) error {
	if hasCode(err, codes...) {
		return nil
	}
	return err
}

// explain renders an error, and for a denial the way to its reasons.
func (v *visit) explain(err error) any {
	_, message := describe(err)
	to := v.denialURL(err)
	if to != "" {
		return ui.P(message, " ", link("Why was this denied?", to))
	}
	return ui.P(ui.Prose(message))
}

func (v *visit) fail(err error) {
	status, message := describe(err)
	if status == http.StatusInternalServerError {
		v.console.cfg.Logger.Warn("a page of the console failed", "route", v.r.Pattern, "err", err)
	}
	if fromScript(v.r) {
		writeJSON(v.w, status, map[string]string{"problem": message})
		return
	}
	title := map[int]string{http.StatusForbidden: "Access denied", http.StatusNotFound: "Not found", http.StatusServiceUnavailable: "Not available now"}[status]
	if title == "" {
		title = "This did not work"
	}
	v.show(status, &ui.Page{Title: title, Body: ui.Alert(v.explain(err))})
}

// fromScript reports whether the response is for one of the console's modules.
func fromScript(r *http.Request) bool {
	return strings.HasSuffix(r.Pattern, "/upload") || r.Method == http.MethodPost && r.URL.Query().Has("preview")
}

func writeJSON(w http.ResponseWriter, status int, body map[string]string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the browser is gone if this fails
}
