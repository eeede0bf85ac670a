package audit

import "context"

type quietKey struct{}

// Quiet returns the context of a call that one service makes to carry out a call that it records
// itself, under the same name and with the real caller.
func Quiet(ctx context.Context) context.Context { return context.WithValue(ctx, quietKey{}, true) }

// IsQuiet reports whether a context comes from [Quiet].
func IsQuiet(ctx context.Context) bool { return ctx.Value(quietKey{}) != nil }
