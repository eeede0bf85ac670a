package access

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/store"
)

func TestErrorMapTranslates(t *testing.T) {
	m := ErrorMap{
		Rules: []Rule{
			On(store.KindConflict, "busy", 409, "InUse").WithDetail("BUSY"),
			On(store.KindConflict, "", 400, "IncorrectState"),
			On(store.KindTimeout, "", 503, "Unavailable").WithMessage("Try again."),
		},
		Internal:  Error{Status: 500, Code: "InternalError", Message: "See the log."},
		Signature: RESTSignatureErrors("Expired"),
		Message:   func(code string, err error) string { return code + " from " + errors.Unwrap(err).Error() },
	}
	failure := func(kind store.ErrKind, reason string) error {
		return &store.Error{Kind: kind, Reason: reason, Err: errors.New("node a1")}
	}
	own := Errorf(418, "Teapot", "short and stout")
	expired := &sigv4.Error{Code: sigv4.ExpiredToken, Message: "too old"}
	for err, want := range map[error]Error{
		failure(store.KindConflict, "busy"):  {409, "InUse", "InUse from node a1", "BUSY"},
		failure(store.KindConflict, "other"): {400, "IncorrectState", "IncorrectState from node a1", ""},
		failure(store.KindTimeout, ""):       {503, "Unavailable", "Try again.", ""},
		failure(store.KindCorrupt, "busy"):   m.Internal,
		fmt.Errorf("wrapped: %w", own):       *own,
		expired:                              {403, "Expired", expired.Error(), ""},
	} {
		require.Equal(t, want, *m.Translate(err), "%v", err)
	}
}
