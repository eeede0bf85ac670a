package cloudwatch

import (
	"net/http"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
)

// Source: https://smithy.io/2.0/additional-specs/protocols/smithy-rpc-v2.html
const (
	protocolHeader = "Smithy-Protocol"
	protocolCBOR   = "rpc-v2-cbor"
)

// The options are constant and right, so there are no errors.
var (
	decoding, _ = cbor.DecOptions{
		MaxNestedLevels: 16, MaxArrayElements: 1000, MaxMapPairs: 64, FieldNameMatching: cbor.FieldNameMatchingCaseSensitive,
		NaN: cbor.NaNDecodeForbidden, Inf: cbor.InfDecodeForbidden,
	}.DecMode()
	encoding, _ = cbor.EncOptions{Time: cbor.TimeUnixDynamic, TimeTag: cbor.EncTagRequired, NilContainers: cbor.NilContainerAsEmpty}.EncMode()
)

// maxCBOR bounds a body, in bytes: one byte of it can become a structure of dozens.
const maxCBOR = 1 << 20

func (h *Handler) answerCBOR(q *access.Request, refused error) *access.Reply {
	reply := &access.Reply{Status: http.StatusOK, Header: map[string]string{"Content-Type": "application/cbor", protocolHeader: protocolCBOR}}
	var out any = struct{}{}
	if reply.Err = h.runCBOR(q, refused); reply.Err != nil {
		e, fault := query.Word(reply.Err, word), ";Sender"
		if e.Status >= http.StatusInternalServerError {
			fault = ";Receiver"
		}
		reply.Status, reply.Header["x-amzn-query-error"] = e.Status, e.Code+fault
		out = map[string]string{"__type": "com.amazonaws.cloudwatch#" + shapeOf(e.Code), "message": e.Message}
	} else if q.Output != nil {
		out = q.Output
	}
	reply.Operation = q.Operation
	reply.Body, _ = encoding.Marshal(out) // answers are of types that it knows
	return reply
}

func (h *Handler) runCBOR(q *access.Request, refused error) error {
	_, name, _ := strings.Cut(q.Path, target+"/operation/")
	op, known := h.query.Operations[name]
	if known {
		q.Operation = name
	}
	switch {
	case refused != nil:
		return refused
	case q.Who == nil:
		return access.Errorf(http.StatusForbidden, "MissingAuthenticationToken", "Request is missing Authentication Token")
	case !known || q.Method != http.MethodPost:
		return access.Errorf(http.StatusNotFound, "UnknownOperationException", "%.128q is not an operation of this service, or Cairn does not support it.", q.Path)
	}
	in := op.NewInput()
	if len(q.Body) > maxCBOR || len(q.Body) > 0 && decoding.Unmarshal(q.Body, in) != nil {
		return access.Errorf(http.StatusBadRequest, "SerializationException", "The body is not the input of %s in CBOR, or is too large.", name)
	}
	return op.Run(q, in)
}

// shapeOf returns the name that the service's model has for the error of a code.
func shapeOf(code string) string {
	switch code {
	case "InvalidParameterValue", "InvalidParameterCombination", "ConcurrentModification":
		return code + "Exception"
	case "LimitExceeded", "InvalidFormat":
		return code + "Fault"
	}
	return code
}
