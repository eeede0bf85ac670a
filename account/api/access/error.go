package access

import "fmt"

// Error is a refusal in the words of the service that was asked.
type Error struct {
	Status  int    // of HTTP
	Code    string // what programs compare: "NoSuchEntity"
	Message string // for a person; never holds a secret
	// Detail is for services whose errors have one more field: the Reason of EBS, the id of the
	// existing resource of EFS.
	Detail string
}

// Errorf returns an [Error] with a formatted message.
func Errorf(status int, code, format string, args ...any) *Error {
	return &Error{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

// Error formats as "code: message".
func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Is makes two errors of one code equal for errors.Is.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}
