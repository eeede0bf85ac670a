package s3api

import (
	"bytes"
	"crypto/sha256"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// renameTries is how often a rename is decided anew because one of its objects has changed.
const renameTries = 4

// renameObject answers RenameObject. The caller must be allowed to read and to delete the source.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_RenameObject.html
func (q *request) renameObject() error {
	if err := q.refuseInDirectory("RenameObject"); err != nil {
		return err
	}
	from, err := q.renameSource()
	if err != nil {
		return err
	}
	if err := q.checkNothingNew(); err != nil {
		return err
	}
	rows, err := q.g.rowsOf(q.b, q.cause(q.b))
	if err != nil {
		return err
	}
	for range renameTries {
		if err := q.rename(rows, from); err == nil {
			return q.reply(http.StatusOK)
		} else if store.ReasonOf(err) != machine.ReasonChanged {
			return err
		}
	}
	return s3err.New(s3err.ConditionalRequestConflict)
}

// attributeHeaders begin the headers that give a new object its attributes.
var attributeHeaders = []string{"X-Amz-Server-Side-", "X-Amz-Acl", "X-Amz-Grant-", "X-Amz-Tagging", "X-Amz-Storage-Class", "X-Amz-Website-", "X-Amz-Object-Lock-", "X-Amz-Meta-"}

// checkNothingNew refuses a body and attributes. They would be lost, and a policy that demands
// them would take the object to have them.
func (q *request) checkNothingNew() error {
	for name := range q.r.Header {
		if slices.ContainsFunc(attributeHeaders, func(p string) bool { return strings.HasPrefix(name, p) }) {
			return invalidRequest("A rename keeps the object as it is, and cannot have %s.", strings.ToLower(name))
		}
	}
	doc, err := q.readDocument(false)
	if len(doc) > 0 {
		return invalidRequest("This request must not have a body.")
	}
	return err
}

// renameSource returns the key that x-amz-rename-source names, with or without "/BUCKET/".
func (q *request) renameSource() (string, error) {
	raw := q.header("X-Amz-Rename-Source")
	key, err := uri.DecodeForm(raw)
	key = strings.TrimPrefix(key, "/"+q.bucket+"/")
	switch {
	case err != nil || key == "" || !utf8.ValidString(key):
		return "", invalidArgument("x-amz-rename-source", raw, "The source must be a URL-encoded key of the same bucket.")
	case len(key) > machine.MaxKey:
		return "", s3err.New(s3err.KeyTooLong)
	case key == q.key:
		return "", invalidRequest("An object cannot be renamed to its own key.")
	}
	return key, nil
}

// rename decides on the two objects as they are, and has the command check that they still are.
func (q *request) rename(rows *machine.Client, from string) error {
	r := &machine.Rename{From: from, Token: q.renameToken(from)}
	old, err := rows.Head(q.ctx(), q.ns, q.key)
	switch {
	case store.Is(err, store.KindNotFound):
	case err != nil:
		return err
	case r.Token != nil && bytes.Equal(old.RenameToken, r.Token):
		return nil
	case r.Token != nil && bytes.HasPrefix(old.RenameToken, r.Token[:len(r.Token)/2]):
		return s3err.New(s3err.IdempotencyParameterMismatch)
	default:
		r.Target = old.Stamp()
	}
	source := q.subjectAt(from, "")
	source.ifMatch = q.conditionHeader("X-Amz-Rename-Source-If-Match")
	src, err := guarded{rows, source, []string{authz.GetObject, authz.DeleteObject}}.Get(q.ctx(), q.ns, from, machine.Window{})
	if err != nil {
		return err
	}
	if err := q.checkRename(&src.Record, old); err != nil {
		return err
	}
	r.Stamp = src.Stamp()
	if r.Encryption, err = q.g.keys.Rewrap(q.ctx(), q.b, from, q.key, src.Encryption); err != nil {
		return err
	}
	drain, err := rows.Rename(q.ctx(), q.ns, q.key, r)
	q.drainSoon(drain)
	if err == nil && src.Size > machine.MaxInline && src.Size < store.SmallBlob {
		q.g.rehome(q.ctx(), q.ns, q.key)
	}
	return err
}

// renameToken returns what a repeated request is known by: a hash of the client's token, and
// one of the source. It is nil without a token.
func (q *request) renameToken(from string) []byte {
	token := q.header("X-Amz-Client-Token")
	if token == "" {
		return nil
	}
	a, b := sha256.Sum256([]byte(token)), sha256.Sum256([]byte(from))
	return append(a[:12], b[:12]...)
}

// checkRename checks the conditions on the source and on the object that it replaces, if any.
func (q *request) checkRename(src, old *machine.Record) error {
	cond := q.conditionOf("X-Amz-Rename-Source-If-")
	if err := cond.check(src); err != nil {
		return err
	}
	switch cond = q.conditionOf("If-"); {
	case old != nil:
		return cond.check(old)
	case cond.match != "":
		return failed("If-Match")
	}
	return nil
}
