package ec2

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/internal/uri"
)

// The decoder is shared with IAM, whose rules and error codes are different.
func TestParametersFollowTheEC2Dialect(t *testing.T) {
	ids := func(n int) string {
		var form strings.Builder
		for i := range n {
			fmt.Fprintf(&form, "Id.%d=x&", i+1)
		}
		return form.String()
	}
	for name, c := range map[string]struct{ query, body, code, size string }{
		"form encoding":            {body: "&Size=a+b%3B%FF&&", size: "a b;\xff"},
		"repeated in the URL":      {query: "Size=1&Size=2", size: "2"},
		"presigned":                {query: "X-Amz-Date=1&Size=1", size: "1"},
		"as many as allowed":       {query: "Size=1", body: ids(maxParams), size: "1"},
		"too many":                 {body: ids(maxParams + 1), code: "InvalidParameterValue"},
		"repeated in the body":     {body: "Size=1&Size=2", code: "InvalidParameterCombination"},
		"in the URL and the body":  {query: "Size=1", body: "Size=1", code: "InvalidParameterCombination"},
		"bad escape":               {body: "Size=%zz", code: "InvalidParameterValue"},
		"semicolon":                {body: "Size=1;2", code: "InvalidParameterValue"},
		"signature in the body":    {body: "X-Amz-Date=1", code: "UnknownParameter"},
		"no name":                  {body: "=1", code: "UnknownParameter"},
		"gap in a list":            {body: "Id.1=x&Id.3=x", code: "UnknownParameter"},
		"long, deeply nested name": {body: strings.Repeat("Size.", 1000) + "=1", code: "UnknownParameter"},
	} {
		query, err := uri.ParseQuery(c.query)
		require.NoError(t, err)
		p, err := parse(&access.Request{Request: &http.Request{Method: http.MethodPost}, Query: query, Body: []byte(c.body)})
		if err == nil {
			p.list("Id")
			require.Equal(t, c.size, p.str("Size"), name)
			err = p.mistake()
		}
		if c.code == "" {
			require.NoError(t, err, name)
		} else {
			require.Error(t, err, name)
			require.Equal(t, c.code, errorMap.Translate(err).Code, name)
		}
	}
}
