package console

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/a-h/templ"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
	"github.com/cairn-storage/cairn/store"
)

const (
	pageTime   = 15 * time.Second // for the calls of a screen or form
	actionTime = time.Minute      // for those of an action
	offerTime  = 10 * time.Second // for deciding which links a page has; the rest are then shown
	stallTime  = 30 * time.Second // how long a browser may neither send nor receive
	liveEvery  = 3 * time.Second  // between reloads of a live screen
)

// visit is one request of a user who has signed in.
type visit struct {
	*backend.Caller
	console *Console
	w       http.ResponseWriter
	r       *http.Request
	ctx     context.Context
	who     *iam.Identity
	// operator and administrator say whether the admin API will let the user read, and change. They
	// choose what to show and which API to call, and permit nothing.
	operator, administrator bool

	offers         sync.Map       // what was decided: by address, and see onFiles
	filesystemName string         // set by visit.filesystem
	mounted        *backend.Mount // set by visit.mount
}

func (c *Console) signedIn(route Route) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s, err := c.resume(r)
		if err != nil {
			c.askToSignIn(w, r, err)
			return
		}
		r = r.WithContext(iam.WithLoginCheck(r.Context(), c.loginCheck(r)))
		v := &visit{Caller: backend.NewCaller(&c.adminAPI, &c.awsAPIs, r, c.cfg.Region, s.keys), console: c, w: w, r: r, ctx: r.Context(), who: s.who}
		v.operator, v.administrator = v.mayAdminister(iam.ActionRead), v.mayAdminister(iam.ActionAdminister)
		defer v.unmount()
		if route.Operator && !v.operator {
			err = &refusal{http.StatusForbidden, "This page is for operators of the cluster: users of the root account with the policy CairnReadOnlyAccess or CairnAdministratorAccess."}
		} else {
			err = route.serve(v)
		}
		if to, ok := errors.AsType[redirect](err); ok {
			http.Redirect(w, r, string(to), http.StatusSeeOther)
		} else if err != nil {
			v.fail(err)
		}
	})
}

// loginCheck returns the check whether the session of r is still valid.
func (c *Console) loginCheck(r *http.Request) func() error {
	return func() error {
		_, err := c.resume(r)
		if errors.Is(err, errNoSession) {
			return &store.Error{Op: "check session", Kind: store.KindDenied, Err: errors.New("the session has ended"), Hint: "sign in again"}
		}
		return err
	}
}

func (v *visit) mayAdminister(action string) bool {
	_, err := v.who.AdminAccess(v.origin(), action)
	return err == nil
}

// redirect is returned in place of an error to send the browser to another page.
type redirect string

func (r redirect) Error() string { return "see " + string(r) }

// limit bounds the visit's further calls.
func (v *visit) limit(d time.Duration) (release func()) {
	ctx, cancel := context.WithTimeout(v.r.Context(), d)
	v.ctx = ctx
	return cancel
}

func screen(path string, build func(*visit) (*ui.Page, error)) Route {
	return Route{Methods: []string{http.MethodGet}, Path: path, serve: func(v *visit) error {
		defer v.limit(pageTime)()
		page, err := build(v)
		if err == nil {
			v.show(http.StatusOK, page)
		}
		return err
	}}
}

func (v *visit) show(status int, page *ui.Page) {
	v.unmount()
	defer v.limit(offerTime)()
	frame := ui.Frame{Nav: v.navigation(), User: "root user", Account: v.who.DisplayName}
	if v.who.Principal != nil {
		frame.User = lastPart(v.who.ARN())
	}
	if v.console.cookies.Get(v.r, noticeCookie, &frame.Notice, clustertime.Now()) {
		v.console.cookies.Clear(v.w, v.r, noticeCookie)
	}
	render(v.w, v.r.WithContext(ui.WithViewer(v.r.Context(), v)), status, ui.Framed(frame, page))
}

func render(w http.ResponseWriter, r *http.Request, status int, page templ.Component) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(stallTime))
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_ = page.Render(r.Context(), w) // the browser is gone if this fails
}

// query returns a parameter of the URL.
func (v *visit) query(name string) string { return v.r.URL.Query().Get(name) }

// part returns a wildcard of the route.
func (v *visit) part(name string) string { return v.r.PathValue(name) }

// card is a part of a page whose body has its own calls.
type card struct {
	title   string
	load    func() (any, error)
	actions []ui.Link
	hidden  bool // the user may not read it
}

// cards loads cards side by side. One that fails shows its error.
func (v *visit) cards(all ...card) []any {
	loaded := make([]any, len(all))
	var wg sync.WaitGroup
	for i, c := range all {
		if c.hidden {
			continue
		}
		wg.Go(func() {
			defer func() {
				if p := recover(); p != nil { // outside the request's goroutine it would end the node
					v.console.cfg.Logger.Error("a card of the console failed", "path", v.r.URL.Path, "card", c.title, "panic", p)
					loaded[i] = ui.Card{Title: c.title, Body: ui.Alert("This part failed. Please report it, with the node’s log.")}
				}
			}()
			body, err := c.load()
			if err != nil {
				body, c.actions = ui.Note(ui.Warning, v.explain(err)), nil
			}
			loaded[i] = ui.Card{Title: c.title, Actions: c.actions, Body: body}
		})
	}
	wg.Wait()
	return loaded
}

// href returns the URL of a path with pairs of parameter and value. Empty values are left out.
func href(path string, pairs ...string) string {
	query := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			query.Add(pairs[i], pairs[i+1])
		}
	}
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

// under returns the path of a named item in a collection.
func under(collection, name string) string { return collection + "/" + url.PathEscape(name) }

func lastPart(arn string) string { return arn[strings.LastIndexAny(arn, "/:")+1:] }
