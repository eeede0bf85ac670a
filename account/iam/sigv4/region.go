package sigv4

import "context"

type anyRegionKey struct{}

// WithAnyRegion returns a context whose requests may be signed for any region. They are served,
// and seen by policies, as requests for the server's region.
func WithAnyRegion(ctx context.Context) context.Context {
	return context.WithValue(ctx, anyRegionKey{}, true)
}

// AnyRegion reports whether ctx comes from [WithAnyRegion].
func AnyRegion(ctx context.Context) bool { return ctx.Value(anyRegionKey{}) != nil }

// regionFor returns the region that a claim must name.
func (a *Authenticator) regionFor(ctx context.Context, c *Claim) string {
	if c.Region != a.region && (AnyRegion(ctx) || a.Global && (c.Region == "us-east-1" || c.Region == "aws-global" || c.Region == "")) {
		return c.Region
	}
	return a.region
}
