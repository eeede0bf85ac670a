package audit

import (
	"time"

	"github.com/cairn-storage/cairn/account/iam"
)

// callerOf describes the root of an account, a user or a session.
func callerOf(who *iam.Identity) Caller {
	account, p := who.AccountID(), who.Principal
	c := Caller{Type: "Root", PrincipalID: who.UserID(), ARN: who.ARN(), Account: account, AccessKey: who.AccessKey, UserName: who.DisplayName}
	var issuer *Caller
	switch {
	case p == nil:
	case p.Type == iam.TypeUser:
		c.Type, c.UserName = "IAMUser", p.Issuer.Name
	case p.Issuer == nil:
		issuer = &Caller{Type: "Root", PrincipalID: account, ARN: iam.RootARN(account), Account: account}
	case p.Type == iam.TypeAssumedRole:
		issuer = &Caller{Type: "Role", PrincipalID: p.Issuer.ID, ARN: p.IssuerARN, Account: account, UserName: p.Issuer.Name}
	default:
		issuer = &Caller{Type: "IAMUser", PrincipalID: p.Issuer.ID, ARN: p.IssuerARN, Account: account, UserName: p.Issuer.Name}
	}
	if issuer != nil {
		c.Type, c.UserName = string(p.Type), ""
	}
	if s := who.Session; s != nil {
		c.Session = &Session{Issuer: issuer, SourceIdentity: s.SourceIdentity}
		c.Session.Attributes.Created, c.Session.Attributes.MFA = s.Issued.UTC().Truncate(time.Second), !s.MFA.IsZero()
		if s.Provider != "" {
			c.Session.Federation = &Federation{Provider: s.Provider}
		}
	}
	return c
}
