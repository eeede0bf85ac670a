package ebs

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"net/http"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/intake"
)

// startRequest is the body of StartSnapshot.
type startRequest struct {
	VolumeSize       uint32
	ParentSnapshotID string `json:"ParentSnapshotId"`
	Tags             []machine.Tag
	Description      string
	ClientToken      string
	Encrypted        *bool
	KmsKeyArn        string
	Timeout          *int // minutes
}

// startReply is the answer of StartSnapshot.
type startReply struct {
	Description      string `json:",omitempty"`
	SnapshotID       string `json:"SnapshotId"`
	OwnerID          string `json:"OwnerId"`
	Status           string
	StartTime        float64 // seconds
	VolumeSize       uint32
	BlockSize        int
	Tags             []machine.Tag `json:",omitempty"`
	ParentSnapshotID string        `json:"ParentSnapshotId,omitempty"`
	KmsKeyArn        string        `json:",omitempty"`
	SseType          string
}

func startSnapshot(q *request) (*access.Reply, error) {
	var x startRequest
	if err := intake.DecodeJSON(q.Body, &x, intake.MaxValues); err != nil {
		return nil, invalid("INVALID_PARAMETER_VALUE", "The request body is not valid: %v", err)
	}
	if _, err := catalog.ParseSnapshotID(x.ParentSnapshotID); err != nil && x.ParentSnapshotID != "" {
		return nil, invalid("INVALID_SNAPSHOT_ID", "The snapshot ID %.40q is invalid.", x.ParentSnapshotID)
	}
	switch {
	case x.ParentSnapshotID != "" && x.Encrypted != nil:
		return nil, invalid("INVALID_PARAMETER_VALUE", "A snapshot inherits the encryption of its parent. Omit Encrypted.")
	case x.KmsKeyArn != "" && (x.Encrypted == nil || !*x.Encrypted):
		return nil, invalid("INVALID_PARAMETER_VALUE", "KmsKeyArn requires Encrypted.")
	case x.Timeout != nil && (*x.Timeout < 10 || *x.Timeout > 4320):
		return nil, invalid("INVALID_PARAMETER_VALUE", "Timeout must be 10 to 4320 minutes.")
	case len(x.ClientToken) > 255:
		return nil, invalid("INVALID_PARAMETER_VALUE", "ClientToken can have at most 255 characters.")
	}
	timeout := uint32(60)
	if x.Timeout != nil {
		timeout = uint32(*x.Timeout)
	}
	want := control.Encrypt{On: x.Encrypted != nil && *x.Encrypted, Key: x.KmsKeyArn}
	s, err := q.volumes.StartSnapshot(q.Caller(), q.Who.CanonicalID, x.ParentSnapshotID, want, &machine.StartSnapshot{
		Token: x.ClientToken, Size: x.VolumeSize, Timeout: timeout,
		SnapshotAttributes: machine.SnapshotAttributes{Description: x.Description, Tags: x.Tags},
	})
	if err != nil {
		return nil, err
	}
	key, sse := "", "none"
	if s.Encryption.On() {
		key, sse = q.volumes.KeyARN(q.Context(), s.Encryption.KeyID), "sse-kms"
	}
	return document(http.StatusCreated, &startReply{
		Description: s.Description, SnapshotID: s.ID.String(), OwnerID: iam.AccountID(s.Owner), Status: status(s.State),
		StartTime: float64(s.Started) / 1000, VolumeSize: s.Size, BlockSize: machine.BlockSize, Tags: s.Tags,
		ParentSnapshotID: x.ParentSnapshotID, KmsKeyArn: key, SseType: sse,
	}), nil
}

func status(s machine.SnapshotState) string {
	switch s {
	case machine.SnapshotPending:
		return "pending"
	case machine.SnapshotFailed:
		return "error"
	}
	return "completed"
}

func putBlock(q *request) (*access.Reply, error) {
	sum, err := q.checksum(true)
	switch {
	case err != nil:
		return nil, err
	case len(q.Body) != machine.BlockSize || q.Header.Get("x-amz-Data-Length") != "524288":
		return nil, invalid("INVALID_BLOCK", "A block must be 524288 bytes long.")
	case !bytes.Equal(sum, q.Sum[:]):
		return nil, invalid("INVALID_BLOCK", "The checksum does not match the block that was received.")
	}
	if err := q.volumes.PutBlock(q.Caller(), q.id.String(), q.index, q.Body); err != nil {
		return nil, err
	}
	return &access.Reply{Status: http.StatusCreated, Header: checksummed(q.Sum, map[string]string{})}, nil
}

// checksum reads the header that tells a SHA-256; nil if it is not there and need not
// be.
func (q *request) checksum(must bool) ([]byte, error) {
	text := q.Header.Get("x-amz-Checksum")
	if text == "" && !must {
		return nil, nil
	}
	sum, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(sum) != sha256.Size || q.Header.Get("x-amz-Checksum-Algorithm") != "SHA256" {
		return nil, invalid("INVALID_PARAMETER_VALUE", "x-amz-Checksum must be a SHA-256 in base64, and x-amz-Checksum-Algorithm SHA256.")
	}
	return sum, nil
}

func completeSnapshot(q *request) (*access.Reply, error) {
	count, err := number(q.Header.Get("x-amz-ChangedBlocksCount"), "x-amz-ChangedBlocksCount", 1<<31)
	if err != nil {
		return nil, err
	}
	sum, err := q.checksum(false)
	if err != nil {
		return nil, err
	}
	if sum != nil && q.Header.Get("x-amz-Checksum-Aggregation-Method") != "LINEAR" {
		return nil, invalid("INVALID_PARAMETER_VALUE", "x-amz-Checksum-Aggregation-Method must be LINEAR.")
	}
	s, err := q.volumes.CompleteSnapshot(q.Caller(), q.id.String(), int(count), sum)
	if err != nil {
		return nil, err
	}
	return document(http.StatusAccepted, struct{ Status string }{status(s.State)}), nil
}
