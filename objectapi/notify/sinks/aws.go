package sinks

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// awsBatch is the most entries of a request to SQS, SNS and EventBridge.
const awsBatch = 10

var (
	regionInHost = regexp.MustCompile(`\.([a-z]{2}(?:-[a-z]+)+-[0-9]+)\.`)
	// errorCode finds the code in an error of AWS's JSON and Query protocols.
	errorCode = regexp.MustCompile(`(?:"__type" *: *"(?:[\w.]*#)?|<Code>)([\w.]{1,64})`)
)

// awsSink calls a service that has the API of one of AWS's.
type awsSink struct {
	*egress.Client
	target          *targets.Target
	service, region string
	signer          *v4.Signer
	send            awsSend
}

// awsSend sends at most awsBatch messages in one request.
type awsSend func(context.Context, *awsSink, []notify.Message) error

func newAWS(t *targets.Target, service string, send awsSend) *awsSink {
	region := "us-east-1"
	if m := regionInHost.FindStringSubmatch(t.URL().Host); m != nil {
		region = m[1]
	}
	return &awsSink{t.Client(), t, service, cmp.Or(t.Option("region"), region), v4.NewSigner(), send}
}

func (s *awsSink) Send(ctx context.Context, batch []notify.Message) error {
	return each(ctx, slices.Collect(slices.Chunk(batch, awsBatch)), func(ctx context.Context, some []notify.Message) error {
		return s.send(ctx, s, some)
	})
}

// callJSON calls an operation in AWS's JSON protocol of a version.
func (s *awsSink) callJSON(ctx context.Context, path, version, operation string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	answer, err := s.call(ctx, path, http.Header{"Content-Type": {"application/x-amz-json-" + version}, "X-Amz-Target": {operation}}, body)
	if err == nil && json.Unmarshal(answer, out) != nil {
		return s.unacknowledged("")
	}
	return err
}

// call posts a request, signed if the target has keys, and returns the body of an answer 200.
func (s *awsSink) call(ctx context.Context, path string, header http.Header, body []byte) ([]byte, error) {
	u := s.target.URL()
	u.Path, u.RawPath, u.RawQuery = cmp.Or(path, "/"), "", ""
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, u.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = header
	r.Header.Set("User-Agent", clientName)
	keys := aws.Credentials{AccessKeyID: s.target.Secret(targets.AccessKey), SecretAccessKey: s.target.Secret(targets.SecretKey)}
	keys.SessionToken = s.target.Secret(targets.SessionToken)
	if sum := sha256.Sum256(body); keys.HasKeys() {
		if err := s.signer.SignHTTP(ctx, keys, r, hex.EncodeToString(sum[:]), s.service, s.region, time.Now()); err != nil {
			return nil, err
		}
	}
	resp, err := s.Do(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if resp.StatusCode == http.StatusOK {
		return answer, err
	}
	if m := errorCode.FindSubmatch(answer); m != nil {
		return nil, fmt.Errorf("%w: %s", refused(r, resp), m[1])
	}
	return nil, refused(r, resp)
}

// unacknowledged is for an answer 200 that does not accept every entry; code is that of one.
func (s *awsSink) unacknowledged(code string) error {
	if code == "" {
		return fmt.Errorf("%s did not respond like %s", s.target.URL().Host, s.target.Kind)
	}
	return fmt.Errorf("%s refused a message: %.64q", s.target.URL().Host, code)
}
