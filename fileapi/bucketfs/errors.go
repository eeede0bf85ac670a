package bucketfs

import (
	"context"
	"errors"
	"net/http"
	"os"
	"syscall"

	"github.com/aws/smithy-go"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// codes are the errors of S3 that say more than their status.
var codes = map[string]store.Error{
	"NoSuchBucket": {Kind: store.KindNotFound, Hint: "create the bucket first, or check the endpoint"},
	// What S3 finds out while it copies is told behind a status of 200.
	"PreconditionFailed":           {Kind: store.KindPrecondition},
	"NoSuchKey":                    {Kind: store.KindNotFound, Reason: machine.ReasonName},
	"AccessDenied":                 {Kind: store.KindDenied, Reason: machine.ReasonAccess},
	"KeyTooLongError":              {Kind: store.KindTooLarge, Reason: machine.ReasonLong},
	"EntityTooLarge":               {Kind: store.KindTooLarge, Reason: machine.ReasonSize},
	"MetadataTooLarge":             {Kind: store.KindTooLarge, Reason: machine.ReasonXattrSize},
	"QuotaExceeded":                {Kind: store.KindNoSpace, Reason: machine.ReasonQuota},
	"InvalidRange":                 {Kind: store.KindPrecondition},
	"ConditionalRequestConflict":   {Kind: store.KindPrecondition},
	"SignatureDoesNotMatch":        {Kind: store.KindDenied, Hint: "the secret access key is wrong"},
	"InvalidAccessKeyId":           {Kind: store.KindDenied, Hint: "there is no such access key: see --profile and AWS_ACCESS_KEY_ID"},
	"AuthorizationHeaderMalformed": {Kind: store.KindDenied, Hint: "check the region: --region or AWS_REGION"},
}

// statuses are those of all others. What is not here was tried again by the client, and is
// unavailable.
var statuses = map[int]store.Error{
	http.StatusBadRequest:          {Kind: store.KindInvalid},
	http.StatusForbidden:           {Kind: store.KindDenied, Reason: machine.ReasonAccess},
	http.StatusNotFound:            {Kind: store.KindNotFound, Reason: machine.ReasonName},
	http.StatusMethodNotAllowed:    {Kind: store.KindDenied, Reason: machine.ReasonAccess},
	http.StatusPreconditionFailed:  {Kind: store.KindPrecondition},
	http.StatusNotImplemented:      {Kind: store.KindInvalid, Reason: machine.ReasonSupport},
	http.StatusInsufficientStorage: {Kind: store.KindNoSpace, Reason: machine.ReasonSpace},
}

// failed gives an error of S3 its form; nil stays nil.
func (fs *FS) failed(what, key string, err error) error {
	if err == nil {
		return nil
	}
	e := store.Error{Kind: store.KindUnavailable}
	var api smithy.APIError
	var answer interface{ HTTPStatusCode() int }
	if errors.Is(err, context.Canceled) {
		e.Kind = store.KindCanceled
	} else if errors.As(err, &answer) {
		if known, ok := statuses[answer.HTTPStatusCode()]; ok {
			e = known
		}
	}
	if errors.As(err, &api) {
		if known, ok := codes[api.ErrorCode()]; ok {
			e = known
		}
	}
	e.Op, e.Resource, e.Err = what, fs.where(key), err
	return &e
}

func (fs *FS) where(key string) string { return "s3://" + fs.cfg.Bucket + "/" + key }

// spoolFailed is the error of a file on the local disk.
func spoolFailed(err error) error {
	if err == nil {
		return nil
	}
	e := &store.Error{Op: "buffer writes", Kind: store.KindInternal, Err: err}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		e.Kind, e.Reason, e.Hint = store.KindNoSpace, machine.ReasonSpace, "set TMPDIR to a directory with more space before mounting"
	}
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission) {
		e.Hint = "set TMPDIR to a writable directory before mounting"
	}
	return e
}

// refuse makes the error of a call that POSIX has a name for.
func refuse(kind store.ErrKind, reason, what, name string) error {
	return &store.Error{Op: what, Kind: kind, Reason: reason, Resource: name}
}

func absent(err error) bool { return store.ReasonOf(err) == machine.ReasonName }

// stale says that a node is not what has its name any more.
func stale(n machine.Ino) error {
	return &store.Error{Op: "find file", Kind: store.KindNotFound, Reason: machine.ReasonStale, Resource: n.String(), Hint: "another client has replaced or removed it: open it again"}
}
