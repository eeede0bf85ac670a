package console

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/server/console/ui"
	"github.com/cairn-storage/cairn/store"
)

const (
	noticeCookie = "notice"
	maxForm      = 256 << 10
	maxNotice    = 1200 // bytes of a notice's text, and of its command
)

// action is a change that a form asks for.
type action struct {
	title  string
	intro  any
	fields []ui.Field
	submit string  // the title if empty
	back   ui.Link // the page that it belongs to
	// loss says what the action destroys. The user must then type name.
	loss, name string
	// plan reads the input, and changes nothing. It runs for every keystroke too.
	plan func(in *input) step
}

// step is what an action does with one input.
type step struct {
	command string
	caveat  string // how the command differs from run
	sweeps  bool   // the command changes objects that it does not name
	// check, if set, finds out whether run can succeed, and changes nothing. undo is for a [chain].
	check, run, undo func() error
	timeout          time.Duration // actionTime if zero
	summary          func() string // if set, it replaces done
	// After run, the browser goes to next (by default, back) and shows done. If result is set, its
	// value is shown instead, and only this once.
	done   string
	next   func() string
	result func() any
}

// unfinished is returned by a step that has done a part of long work. Its text is the progress. The
// form is submitted again, until the work is done or the user leaves.
type unfinished string

func (u unfinished) Error() string { return string(u) }

func form(path string, build func(*visit) (*action, error)) Route {
	return Route{Methods: []string{http.MethodGet, http.MethodPost}, Path: path, serve: func(v *visit) error {
		var values url.Values
		if v.r.Method == http.MethodPost {
			if err := readForm(v.w, v.r, intake.Documents); err != nil {
				return err
			}
			values = when(!v.r.PostForm.Has("selecting"), v.r.PostForm) // a listing only asks for the form
		}
		defer v.limit(pageTime)()
		a, err := build(v)
		if err == nil {
			v.perform(a, values)
		}
		return err
	}}
}

// readForm parses the request's form within the memory of a pool.
func readForm(w http.ResponseWriter, r *http.Request, pool *intake.Pool) error {
	conn := http.NewResponseController(w)
	_ = conn.SetReadDeadline(time.Now().Add(stallTime))
	claim := pool.Claim(w)
	defer claim.Release()
	form, err := claim.Read(r.Context(), intake.Body{Reader: r.Body, Size: r.ContentLength, Limit: maxForm})
	if err == nil {
		_ = conn.SetReadDeadline(time.Time{})
		err = claim.ReserveParsing(r.Context(), len(form))
	}
	if err == nil {
		r.Body = io.NopCloser(bytes.NewReader(form))
		err = r.ParseForm()
	}
	if err != nil && !store.Is(err, store.KindUnavailable) {
		return invalid("The form cannot be read, or has more than %d KiB. Go back and shorten it.", maxForm>>10)
	}
	return err
}

// perform shows the form if values is nil, and otherwise previews or runs it.
func (v *visit) perform(a *action, values url.Values) {
	if values != nil {
		for i, f := range a.fields {
			a.fields[i].Value = values.Get(f.Name)
		}
	}
	in := &input{fields: a.fields}
	s := a.plan(in)
	f := &ui.Form{
		Intro: a.intro, Fields: a.fields, Loss: a.loss, Confirm: typeable(a.name), Typed: values.Get("confirm"),
		Submit: cmp.Or(a.submit, a.title), Back: a.back.URL, Command: s.command, Setup: v.notesOn(s),
	}
	page := &ui.Page{Title: a.title, Trail: []ui.Link{a.back}, Body: ui.ActionForm(f)}
	if values == nil {
		v.show(http.StatusOK, page)
		return
	}
	if fromScript(v.r) {
		writeJSON(v.w, http.StatusOK, map[string]string{"command": v.Command(s.command), "notes": f.Setup, "problem": in.problem})
		return
	}
	err := in.check()
	if err == nil && a.loss != "" && strings.TrimSpace(f.Typed) != f.Confirm {
		err = invalid("Nothing was changed. To confirm, type %s.", f.Confirm)
	}
	if err == nil {
		err = v.execute(s)
	}
	switch progress, more := errors.AsType[unfinished](err); {
	case more:
		f.Progress = string(progress)
		v.show(http.StatusOK, page)
	case err != nil:
		status, _ := describe(err)
		f.Problem = v.explain(err)
		v.show(status, page)
	default:
		v.finish(a, s, page)
	}
}

// execute checks a step and runs it. Once it runs, it goes on even if the browser leaves.
func (v *visit) execute(s step) error {
	timeout := cmp.Or(s.timeout, actionTime)
	defer v.limit(timeout)()
	if err := s.verify(); err != nil {
		return unchanged(err)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(v.ctx), timeout)
	defer cancel()
	v.ctx = ctx
	return s.run()
}

func (v *visit) finish(a *action, s step, page *ui.Page) {
	if s.summary != nil {
		s.done = s.summary()
	}
	next := a.back.URL
	if s.next != nil {
		next = s.next()
	}
	if s.result != nil {
		page.Body = ui.Card{Title: s.done, Body: []any{s.result(), []ui.Link{primary("Done", next)}}}
		v.show(http.StatusOK, page)
		return
	}
	notice := ui.Notice{Text: s.done, Command: s.command}
	if len(notice.Text) > maxNotice {
		notice.Text = "Done."
	}
	if s.caveat != "" || len(notice.Command) > maxNotice || strings.Count(notice.Command, "\n") > 2 {
		notice.Command = ""
	}
	_ = v.console.cookies.Set(v.w, v.r, noticeCookie, notice, clustertime.Now().Add(time.Minute)) // the next page shows the change anyway
	http.Redirect(v.w, v.r, next, http.StatusSeeOther)
}

// typeable returns the name, or "delete" if nobody could type it.
func typeable(name string) string {
	if name == "" || len(name) > 80 || ui.Visible(name) != name || strings.Join(strings.Fields(name), " ") != name {
		return "delete"
	}
	return name
}

// fixed is the plan of an action without fields.
func fixed(s step) func(*input) step { return func(*input) step { return s } }

func to(url string) func() string { return func() string { return url } }

// failure drops the result of a call.
func failure[T any](_ T, err error) error { return err }
