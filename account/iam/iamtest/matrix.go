package iamtest

import (
	"encoding/json"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

// Outcome is how a service must answer a [Case].
type Outcome uint8

// The outcomes.
const (
	Allowed         Outcome = iota
	Denied                  // known, and not authorized
	Stranger                // of another account: denied, or told that there is no such thing, or served from its own
	Unauthenticated         // refused before anything is asked
)

// Case is a caller of the matrix.
type Case struct {
	Name string
	Caller
	Want Outcome
}

// Matrix returns callers of an operation on a resource of an account. The operation needs all of the
// actions, and the first is its own. Those who are allowed come last, as they may use the resource up.
func (w World) Matrix(account string, actions ...string) []Case {
	list, err := json.Marshal(actions)
	require.NoError(w.T, err)
	just := `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Resource":"*","Action":` + string(list) + `}}`
	allBut := `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Resource":"*","NotAction":"` + actions[0] + `"}}`
	bounded := func(boundary string) iam.Permissions {
		p := Inline(All)
		p.Boundary = w.Managed(account, boundary)
		return p
	}
	user, admin := w.User(account, Inline(just)), w.Role(account, "", Inline(All))
	session := w.Session(admin, iam.Session{Policy: just})
	return []Case{
		{"no policy", w.User(account, Inline()), Denied},
		{"all other actions", w.User(account, Inline(allBut)), Denied},
		{"deny", w.User(account, Inline(All, Policy("Deny", actions[0], "*"))), Denied},
		{"boundary without it", w.User(account, bounded(allBut)), Denied},
		{"session policy without it", w.Session(admin, iam.Session{Policy: allBut}), Denied},
		{"session policy beyond the role", w.Session(w.Role(account, "", Inline(allBut)), iam.Session{Policy: All}), Denied},
		{"another account", w.User("stranger", Inline(All)), Stranger},
		{"forged signature", Caller{user.AccessKey, "x" + user.Secret, "", user.ARN}, Unauthenticated},
		{"no token", Caller{session.AccessKey, session.Secret, "", session.ARN}, Unauthenticated},
		{"token of another", Caller{session.AccessKey, session.Secret, w.Session(admin, iam.Session{}).Token, session.ARN}, Unauthenticated},
		{"expired token", w.Session(admin, iam.Session{Issued: time.Now().Add(-2 * time.Hour)}), Unauthenticated},
		{"allow", user, Allowed},
		{"boundary with it", w.User(account, bounded(just)), Allowed},
		{"session policy with it", session, Allowed},
	}
}
