package console

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// signOutTime is how long a sign-out waits for a quorum.
const signOutTime = 5 * time.Second

// signOut ends the session, with all copies of its cookie. It tells the user if other nodes do not know yet.
func (c *Console) signOut(w http.ResponseWriter, r *http.Request) {
	// A browser that leaves the page must not cancel the sign-out.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), signOutTime)
	defer cancel()
	c.cookies.Clear(w, r, sessionCookie)
	s, err := c.resume(r.WithContext(ctx))
	if err == nil {
		err = c.cfg.IAM.SignOut(ctx, s.who, s.login, clustertime.Now())
		c.recordSignOut(ctx, r, s.who)
	}
	if err == nil || errors.Is(err, errNoSession) {
		http.Redirect(w, r, "/login", http.StatusSeeOther)
		return
	}
	warning := ui.Note(ui.Warning, "This browser is signed out, but other nodes accept a copy of its session until this node reaches a quorum. If the session may have been copied, delete its access key.")
	render(w, r, http.StatusOK, ui.Alone("Signed out", []any{warning, ui.P(link("Sign in", "/login"))}))
}

func (c *Console) recordSignOut(ctx context.Context, r *http.Request, who *iam.Identity) {
	if recorder := c.audit.Load(); recorder != nil {
		call := &audit.Call{Service: "signin", Name: "ConsoleLogout", Who: who}
		call.Over(r)
		(*recorder).Record(ctx, call)
	}
}
