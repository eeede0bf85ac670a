package ec2

import (
	"fmt"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// encrypt takes the parameters that ask for encryption at rest.
func (p *params) encrypt() control.Encrypt {
	x := control.Encrypt{On: p.flag("Encrypted"), Key: p.str("KmsKeyId")}
	if x.Key != "" && !x.On {
		p.fail("InvalidParameterDependency", "The parameter KmsKeyId requires the parameter Encrypted to be set.")
	}
	return x
}

// keyOf names the key of something; "" if it is not encrypted.
func (q *request) keyOf(e *machine.Encryption) string {
	if !e.On() {
		return ""
	}
	return q.volumes.KeyARN(q.ctx, e.KeyID)
}

// dataKey names the data key of a snapshot, which all of its family have.
func dataKey(s *control.Snapshot) string {
	if !s.Encryption.On() {
		return ""
	}
	return fmt.Sprintf("dek-%017x", s.ID.Family.ID())
}

// sseType is what EBS calls a way of encryption.
func sseType(e *machine.Encryption) string {
	if e.On() {
		return "sse-kms"
	}
	return "none"
}

// byDefault is the answer about encryption of new volumes.
type byDefault struct {
	head
	Encrypted bool `xml:"ebsEncryptionByDefault"`
}

func encryptionByDefault(q *request) (result, error) {
	if err := q.ready(); err != nil {
		return nil, err
	}
	on, err := q.volumes.EncryptsByDefault(q.caller)
	return &byDefault{Encrypted: on}, err
}

// setEncryptionByDefault turns it on or off.
func setEncryptionByDefault(on bool) func(*request) (result, error) {
	return func(q *request) (result, error) {
		if err := q.ready(); err != nil {
			return nil, err
		}
		return &byDefault{Encrypted: on}, q.volumes.EncryptByDefault(q.caller, on)
	}
}

// defaultKey is the answer about the key of new volumes.
type defaultKey struct {
	head
	Key string `xml:"kmsKeyId"`
}

func getDefaultKey(q *request) (result, error) {
	if err := q.ready(); err != nil {
		return nil, err
	}
	return q.defaultKey(q.volumes.DefaultKey(q.caller))
}

func modifyDefaultKey(q *request) (result, error) {
	name := q.need("KmsKeyId")
	if err := q.ready(); err != nil {
		return nil, err
	}
	return q.defaultKey(q.volumes.SetDefaultKey(q.caller, name))
}

func resetDefaultKey(q *request) (result, error) {
	if err := q.ready(); err != nil {
		return nil, err
	}
	return q.defaultKey(q.volumes.SetDefaultKey(q.caller, ""))
}

func (q *request) defaultKey(id string, err error) (result, error) {
	if err != nil {
		return nil, err
	}
	return &defaultKey{Key: q.volumes.KeyARN(q.ctx, id)}, nil
}
