package backend

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/cairn-storage/cairn/client"
)

// address is never dialled. With https, the SDK streams a body without hashing it first.
const address = "https://localhost"

// Caller makes the calls of one request of a browser.
type Caller struct {
	Admin *client.Client
	S3    *s3.Client

	aws    transport
	keys   aws.Credentials
	region string
}

// NewCaller returns a caller that signs with keys, unless they are empty.
func NewCaller(adminAPI, awsAPIs *Endpoint, browser *http.Request, region string, keys aws.Credentials) *Caller {
	c := &Caller{aws: transport{awsAPIs, browser}, keys: keys, region: region}
	c.Admin, _ = client.New(client.Config{ // the address is valid
		Address: address, HTTPClient: &http.Client{Transport: transport{adminAPI, browser}},
		Credentials: client.Credentials{AccessKeyID: keys.AccessKeyID, SecretAccessKey: keys.SecretAccessKey, SessionToken: keys.SessionToken},
	})
	c.S3 = s3.New(s3.Options{
		BaseEndpoint: aws.String(address), Region: region, UsePathStyle: true, Retryer: aws.NopRetryer{},
		Credentials: credentials.StaticCredentialsProvider{Value: keys}, HTTPClient: smithyClient{c.aws},
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired, ResponseChecksumValidation: aws.ResponseChecksumValidationWhenRequired,
	})
	return c
}

// smithyClient follows no redirects, as the SDK expects.
type smithyClient struct{ transport }

func (c smithyClient) Do(r *http.Request) (*http.Response, error) { return c.RoundTrip(r) }

// Error is an AWS API's refusal. It implements [smithy.APIError].
type Error struct {
	smithy.GenericAPIError
	Status int
}

// HTTPStatusCode returns the status, as the SDK's errors do.
func (e *Error) HTTPStatusCode() int { return e.Status }

// A QueryAPI is a service that takes forms and returns XML.
type QueryAPI struct{ name, version string }

// The services of the query protocol.
var (
	IAM        = QueryAPI{"iam", "2010-05-08"}
	STS        = QueryAPI{"sts", "2011-06-15"}
	EC2        = QueryAPI{"ec2", "2016-11-15"}
	CloudWatch = QueryAPI{"monitoring", "2010-08-01"}
)

// Params are the parameters of a query. Empty ones are not sent.
type Params map[string]string

// Query calls an action and decodes the response into result, unless that is nil. Field names are
// relative to the action's result element.
func (c *Caller) Query(ctx context.Context, api QueryAPI, action string, params Params, result any) error {
	form := url.Values{"Action": {action}, "Version": {api.version}}
	for name, value := range params {
		if value != "" {
			form.Set(name, value)
		}
	}
	body, err := c.send(ctx, api.name, "POST /", http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, []byte(form.Encode()))
	switch {
	case err != nil || result == nil:
		return err
	case api == EC2:
		return xml.Unmarshal(body, result)
	}
	return decodeElement(body, action+"Result", result)
}

// decodeElement decodes the first element of a name, at any depth.
func decodeElement(document []byte, name string, into any) error {
	for d := xml.NewDecoder(bytes.NewReader(document)); ; {
		token, err := d.Token()
		if err != nil {
			return err
		}
		if start, ok := token.(xml.StartElement); ok && start.Name.Local == name {
			return d.DecodeElement(into, &start)
		}
	}
}

// KMS calls an operation of KMS.
func (c *Caller) KMS(ctx context.Context, operation string, input, result any) error {
	return c.sendJSON(ctx, "kms", "POST /", "TrentService."+operation, input, result)
}

// CloudTrail calls an operation of CloudTrail.
func (c *Caller) CloudTrail(ctx context.Context, operation string, input, result any) error {
	return c.sendJSON(ctx, "cloudtrail", "POST /", "com.amazonaws.cloudtrail.v20131101.CloudTrail_20131101."+operation, input, result)
}

func (c *Caller) sendJSON(ctx context.Context, service, route, target string, input, result any) (err error) {
	header := http.Header{"Content-Type": {"application/json"}}
	if target != "" {
		header = http.Header{"Content-Type": {"application/x-amz-json-1.1"}, "X-Amz-Target": {target}}
	}
	var body []byte
	if input != nil {
		body, err = json.Marshal(input)
		if err != nil {
			return err
		}
	}
	body, err = c.send(ctx, service, route, header, body)
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(body, result)
}

func (c *Caller) send(ctx context.Context, service, route string, header http.Header, body []byte) ([]byte, error) {
	method, path, _ := strings.Cut(route, " ")
	r, err := http.NewRequestWithContext(ctx, method, address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = header
	if sum := sha256.Sum256(body); c.keys.HasKeys() {
		// The SDK's signer keeps derived keys by access key ID alone, so it cannot be shared.
		if err := v4.NewSigner().SignHTTP(ctx, c.keys, r, hex.EncodeToString(sum[:]), service, c.region, time.Now()); err != nil {
			return nil, err
		}
	}
	resp, err := c.aws.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode < 300 {
		return body, err
	}
	return nil, refusal(resp, body)
}

func refusal(resp *http.Response, body []byte) *Error {
	var e struct {
		Code, ErrorCode, Message string
		Type                     string `json:"__type" xml:"-"`
	}
	if json.Unmarshal(body, &e) != nil {
		_ = decodeElement(body, "Error", &e) // the status still says something
	}
	return &Error{smithy.GenericAPIError{Code: cmp.Or(e.Code, e.ErrorCode, e.Type), Message: cmp.Or(e.Message, resp.Status)}, resp.StatusCode}
}
