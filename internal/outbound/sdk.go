package outbound

import (
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// attempts is how often a request is made before its error is returned, over a minute or two.
const attempts = 8

// Configure is an option of [s3.NewFromConfig]. Apply it after the endpoint is set.
func Configure(o *s3.Options) {
	if o.Region == "" {
		o.Region = "us-east-1"
	}
	if c, ok := o.HTTPClient.(*awshttp.BuildableClient); ok {
		o.HTTPClient = c.WithTransportOptions(func(t *http.Transport) { t.MaxIdleConnsPerHost = t.MaxIdleConns })
	}
	o.HTTPClient = Watch(o.HTTPClient.Do, Stall)
	o.HTTPSignerV4 = Signer{}
	o.Retryer = retry.NewStandard(func(r *retry.StandardOptions) {
		r.MaxAttempts, r.RateLimiter = attempts, ratelimit.None
		r.Retryables = append([]retry.IsErrorRetryable{retry.NoRetryCanceledError{}, retry.IsErrorRetryableFunc(retryable)}, r.Retryables...)
	})
	// Few stores but AWS's have a host name for each bucket, or know its newer checksums.
	o.UsePathStyle = o.BaseEndpoint != nil
	o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
	o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
	o.APIOptions = append(o.APIOptions, func(stack *middleware.Stack) error {
		if stack.ID() != "PutObject" && stack.ID() != "UploadPart" {
			return nil
		}
		return smithyhttp.AddContentChecksumMiddleware(stack)
	})
}

// WithoutMD5 is an option of one upload, whose store is known to check another checksum.
func WithoutMD5(o *s3.Options) {
	o.APIOptions = append(o.APIOptions, func(stack *middleware.Stack) error {
		_, err := stack.Build.Remove("ContentChecksum")
		return err
	})
}

// retryable applies [Classify]. It leaves errors without a response to the SDK.
func retryable(err error) aws.Ternary {
	api, refused := errors.AsType[smithy.APIError](err)
	response, answered := errors.AsType[*awshttp.ResponseError](err)
	switch {
	case BrokeOff(err):
		return aws.TrueTernary
	case refused && answered && response.HTTPStatusCode() >= 300:
		return aws.BoolTernary(Classify(response.HTTPStatusCode(), api.ErrorCode()) == Temporary)
	}
	return aws.UnknownTernary
}

// BrokeOff reports whether err says that a response stalled or ended early.
func BrokeOff(err error) bool {
	syntax, ok := errors.AsType[*xml.SyntaxError](err)
	if ok {
		return syntax.Msg == "unexpected EOF"
	}
	return errors.Is(err, ErrStalled) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
}
