package console

import (
	"cmp"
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
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
	"github.com/cairn-storage/cairn/store"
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

func conflict(format string, args ...any) error {
	return &refusal{http.StatusConflict, fmt.Sprintf(format, args...)}
}

func exists(what string) error { return conflict("%s already exists.", what) }

// remark is an error with a sentence before it, about what was and was not done.
type remark struct {
	text string
	error
}

func (r remark) Unwrap() error { return r.error }

func unchanged(err error) error { return remark{"Nothing was changed.", err} }

// after is the failure of a later call of an action. done is what the earlier calls did.
func after(done string, err error) error {
	if err == nil {
		return nil
	}
	return remark{done + ", but the next step failed.", err}
}

// describe returns the HTTP status of an error, and its text for the user.
func describe(err error) (status int, message string) {
	if p, ok := err.(remark); ok {
		status, message = describe(p.error)
		return status, p.text + " " + message
	}
	var (
		own   *refusal
		admin *client.Error
		files *store.Error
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
	case errors.As(err, &files):
		return cmp.Or(statusOfKind[files.Kind], http.StatusInternalServerError), fileProblem(files)
	}
	return http.StatusInternalServerError, ui.Sentence(err.Error())
}

// statusOf returns the HTTP status of an error, or 0 for nil.
func statusOf(err error) int {
	if err == nil {
		return 0
	}
	status, _ := describe(err)
	return status
}

var statusOfKind = map[store.ErrKind]int{
	store.KindInvalid: http.StatusBadRequest, store.KindTooLarge: http.StatusBadRequest, store.KindDenied: http.StatusForbidden, store.KindNotFound: http.StatusNotFound,
	store.KindExists: http.StatusConflict, store.KindConflict: http.StatusConflict, store.KindNotEmpty: http.StatusConflict,
	store.KindNoSpace: http.StatusInsufficientStorage, store.KindUnavailable: http.StatusServiceUnavailable, store.KindTimeout: http.StatusServiceUnavailable,
}

var fileProblems = map[string]string{
	machine.ReasonName: "does not exist", machine.ReasonStale: "was deleted meanwhile", machine.ReasonExists: "already exists",
	machine.ReasonNotDir: "has a file or a link in place of a folder", machine.ReasonNotEmpty: "got new entries meanwhile",
	machine.ReasonQuota: "would exceed a quota", machine.ReasonSpace: "does not fit into the filesystem",
	machine.ReasonAccess:   "is protected by its permissions. Without " + efs + "ClientRootAccess, you act as the user nobody",
	machine.ReasonOwner:    "can be changed only by its owner",
	machine.ReasonReadOnly: "is read-only: it is in a snapshot or a replica, or you lack " + efs + "ClientWrite",
}

// fileProblem describes an error of a mount.
func fileProblem(e *store.Error) string {
	problem, known := fileProblems[e.Reason]
	switch {
	case known && strings.HasPrefix(e.Resource, "/"):
		return e.Resource + " " + problem + "."
	case known:
		return "A file or folder " + problem + "."
	case e.Err != nil:
		return strings.TrimSpace(ui.Sentence(e.Err.Error()) + " " + ui.Sentence(e.Hint))
	}
	return ui.Sentence(cmp.Or(e.Hint, e.Error()))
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
		return ui.P(ui.Prose(message), " ", link("Why was this denied?", to))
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
