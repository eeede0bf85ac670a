package console

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/console/ui"
	"github.com/cairn-storage/cairn/store"
)

// withMFA uses up a code, and returns temporary credentials of who that have passed MFA, as
// GetSessionToken does. The caller has checked the key's secret, so nobody else can lock the device.
// With an error it returns who, for the audit.
func (c *Console) withMFA(ctx context.Context, who *iam.Identity, code string) (*iam.Identity, string, error) {
	switch {
	case who.Session != nil:
		return who, "", invalid("Temporary credentials take no MFA code. Give the code to STS when you request them, or sign in with an access key.")
	case len(code) != 6 || strings.Trim(code, "0123456789") != "":
		return who, "", invalid("An MFA code has six digits.")
	}
	now := clustertime.Now()
	err := c.cfg.IAM.CheckAnyCode(ctx, who, code, now)
	if denial, ok := errors.AsType[*store.Error](err); ok && denial.Kind == store.KindDenied {
		err = &refusal{http.StatusForbidden, ui.Sentence(denial.Hint)}
	} else if store.Is(err, store.KindConflict) {
		err = &refusal{http.StatusForbidden, "Another code of this device was checked at the same time. Try again with the next code."}
	}
	if err != nil {
		return who, "", err
	}
	issued, err := c.cfg.IAM.Issue(ctx, who, iam.Session{Issued: now, Expires: now.Add(sessionLife), MFA: now})
	if err != nil {
		return who, "", err
	}
	issued.Identity.Secret = issued.Secret
	return issued.Identity, issued.Token, nil
}
