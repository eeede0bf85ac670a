package s3client

import (
	"context"
	"net/http"
)

// Stream sends a request and returns a successful response, whose body the caller closes. Any
// other response is an [*Error].
func (c Client) Stream(ctx context.Context, r Request) (*http.Response, error) { return c.open(ctx, r) }
