package node

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/store"
)

// Making a token needs no quorum and stores nothing. The name registry has a record only of each
// token that is revoked or used up, until it expires, and one of the last revocation of all tokens.

// allTokens names the record of [Node.RevokeAllTokens].
const allTokens = "*"

// tokenRecord is the attributes of a [store.NameJoinToken].
type tokenRecord struct {
	Expires      int64  `json:"expires,omitempty"`       // Unix seconds
	UsedBy       string `json:"used_by,omitempty"`       // empty: it is revoked
	IssuedBefore int64  `json:"issued_before,omitempty"` // of allTokens; Unix milliseconds
}

// Token returns an invitation for one or more nodes to join through this node.
func (j *joining) Token(life time.Duration) (string, error) { return j.token(life, false) }

// SingleUseToken is [Node.Token] for one node.
func (j *joining) SingleUseToken(life time.Duration) (string, error) {
	return j.token(life, true)
}

func (j *joining) token(life time.Duration, once bool) (string, error) {
	now := clustertime.Now()
	t, err := pki.NewToken(j.SigningKey(), j.certs.CA(), []string{j.cfg.Advertise}, now.Add(life))
	if err != nil {
		return "", err
	}
	return t.Unique(j.SigningKey(), now, once).String(), nil
}

// RevokeToken makes a token useless. It may be repeated.
func (j *joining) RevokeToken(ctx context.Context, token string) error {
	const op = "revoke a join token"
	t, err := pki.ParseToken(token)
	if err == nil {
		err = t.Verify(j.SigningKey(), time.Time{})
	}
	if err != nil {
		return &store.Error{Op: op, Kind: store.KindInvalid, Err: err}
	}
	if err := j.recordToken(ctx, t, ""); !store.Is(err, store.KindExists) {
		return err
	}
	return nil
}

// RevokeAllTokens makes all tokens useless that exist.
func (j *joining) RevokeAllTokens(ctx context.Context) error {
	return j.root.PutName(ctx, store.NameJoinToken, allTokens, encodeRecord(tokenRecord{IssuedBefore: clustertime.Now().UnixMilli()}))
}

func encodeRecord(r tokenRecord) []byte {
	b, _ := json.Marshal(r) // numbers and a string cannot fail
	return b
}

// recordToken fails with [store.KindExists] if the token has a record. It deletes expired ones.
func (j *joining) recordToken(ctx context.Context, t pki.Token, usedBy string) error {
	_, err := j.root.CreateName(ctx, store.Name{Kind: store.NameJoinToken, Name: t.ID(), Attrs: encodeRecord(tokenRecord{Expires: t.Expires, UsedBy: usedBy})})
	if err != nil {
		return err
	}
	records, _ := j.root.ListNames(ctx, store.NameJoinToken, "", allTokens, 1000) // the next call tries again
	for _, name := range records {
		var r tokenRecord
		if json.Unmarshal(name.Attrs, &r) == nil && clustertime.Since(time.Unix(r.Expires, 0)) > 24*time.Hour {
			_ = j.root.DeleteName(ctx, name.Kind, name.Name, name.Gen)
		}
	}
	return nil
}

// spendToken rejects a token that is revoked or used up, and uses up a single-use one. If the join
// fails after that, the node needs a new token.
func (j *joining) spendToken(ctx context.Context, t pki.Token, node string) error {
	why := ""
	for _, id := range []string{allTokens, t.ID()} {
		var r tokenRecord
		name, err := j.root.ReadName(ctx, store.NameJoinToken, id)
		if store.Is(err, store.KindNotFound) {
			continue
		}
		if err == nil {
			err = json.Unmarshal(name.Attrs, &r)
		}
		switch {
		case err != nil:
			return err
		case r.UsedBy != "":
			why = "the join token was for one node, and " + r.UsedBy + " has used it"
		case id != allTokens || t.Issued <= r.IssuedBefore:
			why = "the join token was revoked"
		}
	}
	if why == "" && t.Once {
		if err := j.recordToken(ctx, t, node); store.Is(err, store.KindExists) {
			why = "the join token was for one node, and has been used"
		} else if err != nil {
			return err
		}
	}
	if why == "" {
		return nil
	}
	return &store.Error{Op: "join", Kind: store.KindDenied, Err: errors.New(why), Hint: "create a new one with `cairn node token`"}
}
