package migrate

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/s3client"
)

// attempts is how often a request is sent before its temporary error counts, over half a minute.
const attempts = 8

// Source returns a client of another store that can only read.
func Source(endpoint, region string, keys aws.CredentialsProvider) s3client.Client {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.DisableCompression = true // an object with Content-Encoding: gzip is copied as it is stored
	t.MaxIdleConns = 2 * MaxParallel
	t.MaxIdleConnsPerHost = 2 * MaxParallel
	return s3client.Client{Endpoint: endpoint, Transport: outbound.Doer(func(r *http.Request) (*http.Response, error) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			return nil, fmt.Errorf("%s would change the source", r.Method)
		}
		k, err := keys.Retrieve(r.Context())
		if err != nil {
			return nil, err
		}
		signed := s3client.Signed{Next: t, AccessKey: k.AccessKeyID, Secret: k.SecretAccessKey, Token: k.SessionToken, Region: region, Stall: outbound.Stall}
		return signed.RoundTrip(r)
	})}
}

// Destination returns a client that acts as the root user of an account, through the admin API.
func Destination(api *client.Client, account string) s3client.Client {
	return s3client.Client{Transport: outbound.Watch(func(r *http.Request) (*http.Response, error) {
		return api.SendS3(r.Context(), client.S3Request{
			Account: account, Method: r.Method, Target: r.URL.RequestURI(), Header: r.Header, Body: r.Body, Size: r.ContentLength,
		})
	}, 4*outbound.Stall)}
}

// retrying repeats step while its error is temporary.
func (m *Migration) retrying(ctx context.Context, step func() error) error {
	backoff := retry.Jittered(m.firstRetry, 64*m.firstRetry, 0.25)
	for try := 1; ; try++ {
		err := step()
		if !temporary(err) || try == attempts {
			return err
		}
		if err := backoff.Wait(ctx); err != nil {
			return err
		}
	}
}

const firstRetry = 250 * time.Millisecond

// permanent marks an error of this package that repeating a request does not change.
type permanent struct{ error }

func (p permanent) Unwrap() error { return p.error }

func temporary(err error) bool {
	return s3client.Temporary(err) && !errors.As(err, new(permanent))
}

// do is [s3client.Client.Do] with retries.
func (m *Migration) do(ctx context.Context, c s3client.Client, r s3client.Request, result any) (h http.Header, err error) {
	err = m.retrying(ctx, func() error {
		h, err = c.Do(ctx, r, result)
		return err
	})
	return h, err
}

// maxDocument bounds a setting or a page of a listing, in bytes.
const maxDocument = 64 << 20

// read returns the body of the response to a GET.
func (m *Migration) read(ctx context.Context, c s3client.Client, r s3client.Request) (doc []byte, err error) {
	r.Method = http.MethodGet
	err = m.retrying(ctx, func() error {
		resp, err := c.Stream(ctx, r)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		doc, err = io.ReadAll(io.LimitReader(resp.Body, maxDocument))
		if err != nil || resp.ContentLength >= 0 || !bytes.HasPrefix(doc, []byte("<")) {
			return err
		}
		// Without a length, a closed connection looks like the end of the body.
		if trimmed := bytes.TrimSpace(doc); !bytes.HasSuffix(trimmed, []byte(">")) || !closesRoot(trimmed) {
			return io.ErrUnexpectedEOF
		}
		return nil
	})
	return doc, err
}

// closesRoot reports whether an XML document ends with the end of its root element.
func closesRoot(doc []byte) bool {
	d := xml.NewDecoder(bytes.NewReader(doc))
	for {
		token, err := d.RawToken()
		if err != nil {
			return err != io.EOF && !outbound.BrokeOff(err) // the caller's parser reports other faults
		}
		if root, ok := token.(xml.StartElement); ok {
			return d.InputOffset() == int64(len(doc)) && bytes.HasSuffix(doc, []byte("/>")) || bytes.HasSuffix(doc, []byte(root.Name.Local+">"))
		}
	}
}

// query returns the query of a subresource, such as "tagging", and of further names and values.
func query(subresource string, pairs ...string) url.Values {
	v := url.Values{}
	if subresource != "" {
		v.Set(subresource, "")
	}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			v.Set(pairs[i], pairs[i+1])
		}
	}
	return v
}

// unset reports whether a store's error means that it has no such setting.
func unset(err error) bool {
	status := s3client.Status(err)
	return status == http.StatusNotFound && s3client.Code(err) != "NoSuchBucket" || status == http.StatusNotImplemented ||
		status == http.StatusMethodNotAllowed
}

// saysUnset reports whether such an error has one of S3's codes for a missing setting, unlike a proxy's 404.
func saysUnset(err error) bool {
	code := s3client.Code(err)
	return strings.HasPrefix(code, "NoSuch") || strings.Contains(code, "ConfigurationNotFound")
}
