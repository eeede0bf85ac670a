package outbound

import "net/http"

// Class says what can be done about a store's error response.
type Class int

const (
	// Permanent concerns this request, and repeating it changes nothing.
	Permanent Class = iota
	// Temporary may pass by itself.
	Temporary
	// Setup concerns the credentials, the clock or the bucket, and so every request alike. Work
	// that can wait does so until somebody mends it.
	Setup
)

var classByCode = map[string]Class{
	"RequestTimeout": Temporary, "IncompleteBody": Temporary, "OperationAborted": Temporary, "SlowDown": Temporary,
	"ConditionalRequestConflict": Temporary, "BadDigest": Temporary, "XAmzContentSHA256Mismatch": Temporary,
	"Throttling": Temporary, "ThrottlingException": Temporary, "KMS.ThrottlingException": Temporary, "RequestLimitExceeded": Temporary,

	"InvalidAccessKeyId": Setup, "SignatureDoesNotMatch": Setup, "AuthorizationHeaderMalformed": Setup, "RequestTimeTooSkewed": Setup,
	"ExpiredToken": Setup, "InvalidToken": Setup, "InvalidTokenId": Setup, "TokenRefreshRequired": Setup, "InvalidSecurity": Setup,
	"AccountProblem": Setup, "AllAccessDisabled": Setup, "NotSignedUp": Setup, "InvalidRegion": Setup,
	"NoSuchBucket": Setup, "InvalidBucketState": Setup, "QuotaExceeded": Setup, "XMinioAdminBucketQuotaExceeded": Setup,
}

// Classify returns the class of an error response, by its status and its S3 error code.
func Classify(status int, code string) Class {
	if class, ok := classByCode[code]; ok {
		return class
	}
	switch {
	case status >= 500 && status != http.StatusNotImplemented, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout:
		return Temporary
	case status == http.StatusUnauthorized, status/100 == 3 && status != http.StatusNotModified:
		return Setup
	}
	return Permanent
}
