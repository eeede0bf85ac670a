// Package accesstest signs requests for the tests of services behind package access.
package accesstest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/cairn-storage/cairn/account/iam"
)

// Call has a handler answer a request of a service that the key's owner signed, as
// AWS's clients sign it. Headers are names and values by turns.
func Call(h http.Handler, key iam.Key, service, method, target, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(context.Background(), method, "http://cairn.test"+target, strings.NewReader(body))
	r.RequestURI = target
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	sum := sha256.Sum256([]byte(body))
	credentials := aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret}
	if err := v4.NewSigner().SignHTTP(r.Context(), credentials, r, hex.EncodeToString(sum[:]), service, "us-east-1", time.Now()); err != nil {
		panic(err) // only for a request that cannot be sent either
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}
