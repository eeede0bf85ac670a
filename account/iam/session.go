package iam

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Session is what temporary credentials are besides the user, role or root that they come from.
// Nothing of it is stored: it is in their token.
type Session struct {
	AccessKey string   // given by [Service.Issue]
	KeyEpoch  KeyEpoch `json:",omitzero"` // of the parent's access key; given by [Service.Issue]
	// Name is that of a role's session or of a federated user. A session without one is its
	// parent again, for a time.
	Name            string `json:",omitempty"`
	Issued, Expires time.Time
	MFA             time.Time `json:",omitzero"` // when a code was shown

	// Policy and PolicyARNs limit a session that has a name.
	Policy     string   `json:",omitempty"`
	PolicyARNs []string `json:",omitempty"`

	Tags           map[string]string `json:",omitempty"`
	Transitive     []string          `json:",omitempty"` // the tags that pass to a role which it assumes
	SourceIdentity string            `json:",omitempty"`
	Provider       string            `json:",omitempty"` // the ARN of who vouched for the caller
	Keys           Keys              `json:",omitempty"` // what that said of it

	Grantor *Grantor `json:",omitempty"` // nil unless the session of a role was issued without a quorum
}

// Credentials are what the holder of a session signs with.
type Credentials struct {
	AccessKey, Secret, Token string
	Identity                 *Identity
}

// claims are what a token has, as JSON.
type claims struct {
	Reference
	Secret string
}

const (
	// MaxToken bounds a session's token, in bytes. It has to fit into a header and a URL.
	MaxToken = 12 << 10
	// ReasonToken marks the refusal of a token that the cluster did not make for the access key.
	ReasonToken = "token"
)

// Issue makes temporary credentials of a role (see [Service.ByARN]), a user or an account's root.
// Whether the caller may have them is not asked here. They end with their time, with their
// parent, and with the access key by which a user or root asked.
// Errors: [store.KindTooLarge] if the token would be; [store.KindInvalid] if parent is a session.
func (s *Service) Issue(ctx context.Context, parent *Identity, session Session) (Credentials, error) {
	c := claims{parent.Reference(), newSecret()}
	if parent.Session != nil || parent.Service != nil || c.Role != "" && session.Name == "" {
		return Credentials{}, &store.Error{Op: "issue credentials", Kind: store.KindInvalid, Resource: parent.ARN(), Hint: "use a long-term access key, or assume a role"}
	}
	epoch, err := s.EpochOf(ctx, parent)
	if err != nil {
		return Credentials{}, err
	}
	session.KeyEpoch = epoch
	session.AccessKey, c.Session = NewID("ASIA"), &session
	plain, err := json.Marshal(c)
	if err != nil {
		return Credentials{}, err
	}
	token := base64.RawURLEncoding.EncodeToString(s.tokens.seal(plain, session.AccessKey))
	if len(token) > MaxToken {
		return Credentials{}, &store.Error{Op: "issue credentials", Kind: store.KindTooLarge, Resource: parent.ARN(), Hint: "give the session fewer tags or a shorter policy"}
	}
	who, err := s.Resolve(ctx, c.Reference, session.Issued)
	return Credentials{session.AccessKey, c.Secret, token, who}, err
}

// AuthenticateSession returns whose temporary credentials are. Errors: [store.KindDenied] with
// [ReasonToken], and those of [Service.Resolve].
func (s *Service) AuthenticateSession(ctx context.Context, accessKey, token string, now time.Time) (*Identity, error) {
	c, ok := s.sessions.get(token)
	if !ok {
		if c, ok = s.openToken(accessKey, token); ok {
			s.sessions.put(token, c)
		}
	}
	if !ok || c.Session.AccessKey != accessKey {
		return nil, &store.Error{Op: "authenticate", Kind: store.KindDenied, Reason: ReasonToken, Hint: "the session token does not belong to the access key"}
	}
	who, err := s.Resolve(ctx, c.Reference, now)
	if err != nil {
		return nil, err
	}
	who.Secret = c.Secret
	return who, nil
}

func (s *Service) openToken(accessKey, token string) (c *claims, ok bool) {
	if len(token) > MaxToken {
		return nil, false
	}
	sealed, err := base64.RawURLEncoding.Strict().DecodeString(token)
	if err != nil {
		return nil, false
	}
	plain, ok := s.tokens.open(sealed, accessKey)
	return c, ok && json.Unmarshal(plain, &c) == nil && c.Session != nil
}
