package admin

import (
	"context"
	"encoding/json"
	"regexp"
)

var (
	// quoted matches a string of JSON, and a key or a path in a message.
	quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	// namespaces matches how messages about damaged data name a bucket or a filesystem.
	namespaces = regexp.MustCompile(`(?m)(^|: |\bof |\bin )(bucket|filesystem) ([\w.-]*[\w-])`)
)

// hideNames edits the strings of a JSON text. One that names a bucket or a filesystem which is not
// known to be the caller's loses that name, and the keys and paths that it quotes.
func (c *check) hideNames(ctx context.Context, text string) string {
	owns := map[string]func(context.Context, string, string) bool{"bucket": c.ownsBucket, "filesystem": c.ownsFilesystem}
	return quoted.ReplaceAllStringFunc(text, func(literal string) string {
		var message string
		_ = json.Unmarshal([]byte(literal), &message) // it came from json.Marshal
		shown := namespaces.ReplaceAllStringFunc(message, func(mention string) string {
			m := namespaces.FindStringSubmatch(mention)
			if owns[m[2]](ctx, c.who.CanonicalID, m[3]) {
				return mention
			}
			return m[1] + m[2] + " (hidden)"
		})
		if shown == message {
			return literal
		}
		edited, _ := json.Marshal(quoted.ReplaceAllLiteralString(shown, "(hidden)")) // a string always can be
		return string(edited)
	})
}
