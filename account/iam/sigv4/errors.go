package sigv4

// Code says what is wrong with a signature, or with a body that came in signed
// chunks. The words are those of S3, the strictest of the services; each service
// answers with its own.
type Code string

// The codes.
const (
	AccessDenied                      Code = "AccessDenied"
	AuthorizationHeaderMalformed      Code = "AuthorizationHeaderMalformed"
	AuthorizationQueryParametersError Code = "AuthorizationQueryParametersError"
	ExpiredToken                      Code = "ExpiredToken"
	IncompleteBody                    Code = "IncompleteBody"
	InvalidAccessKeyID                Code = "InvalidAccessKeyId"
	InvalidArgument                   Code = "InvalidArgument"
	InvalidChunkSizeError             Code = "InvalidChunkSizeError"
	InvalidRequest                    Code = "InvalidRequest"
	InvalidToken                      Code = "InvalidToken"
	MalformedTrailer                  Code = "MalformedTrailerError"
	NotImplemented                    Code = "NotImplemented"
	RequestTimeTooSkewed              Code = "RequestTimeTooSkewed"
	SignatureDoesNotMatch             Code = "SignatureDoesNotMatch"
)

// Error is why a request was refused.
type Error struct {
	Code    Code
	Message string  // for the client; empty if the code says it all
	Fields  []Field // what else the client may want to know
}

// ErrNotSigned is what [Authenticator.Recognize] says of a request without any form of
// authentication. Compare with ==: to errors.Is, all errors of one code are equal.
var ErrNotSigned error = fail(AccessDenied, "The request is not signed.")

// Field is a detail of an [Error].
type Field struct{ Name, Value string }

func fail(c Code, message string) *Error { return &Error{Code: c, Message: message} }

// with adds a detail to an error that nobody else has yet.
func (e *Error) with(name, value string) *Error {
	e.Fields = append(e.Fields, Field{name, value})
	return e
}

// Error formats as "code: message".
func (e *Error) Error() string {
	if e.Message == "" {
		return string(e.Code)
	}
	return string(e.Code) + ": " + e.Message
}

// Is makes two errors of one code equal for errors.Is.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}
