package target

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"net/http"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/internal/outbound"
)

// A store checks each body against a signed checksum. Every store knows MD5, but CRC32C costs a
// thirtieth of it. So bodies carry both until a response shows whether the store knows CRC32C.
type checksums int

const (
	bothSums checksums = iota
	onlyCRC
	onlyMD5
)

// choice is what a response has shown. It expires, because a passing error can look like a rejection.
type choice struct {
	sums  checksums
	until time.Time
}

const choiceLife = 6 * time.Hour

// knownSums has the choice for each [Location]. It outlives the runs, which open their target anew.
var knownSums sync.Map

// unsignedBody saves a pass over the body.
var unsignedBody = s3.WithAPIOptions(v4.SwapComputePayloadSHA256ForUnsignedPayloadMiddleware)

func (b *bucket) Put(ctx context.Context, name string, body []byte) error {
	key := b.prefix + name
	sums := bothSums
	if known, ok := knownSums.Load(b.at); ok && time.Now().Before(known.(choice).until) {
		sums = known.(choice).sums
	}
	confirmed, err := b.put(ctx, key, body, sums)
	unchecked := err == nil && sums == onlyCRC && !confirmed
	if unchecked || mayReject(sums, err) {
		confirmed, err = b.put(ctx, key, body, onlyMD5)
	}
	switch {
	case err != nil:
		return b.objects.Failed("write", key, err)
	case confirmed:
		knownSums.Store(b.at, choice{onlyCRC, time.Now().Add(choiceLife)})
	case sums != onlyMD5:
		knownSums.Store(b.at, choice{onlyMD5, time.Now().Add(choiceLife)})
	}
	return nil
}

// put reports whether the store has confirmed the body's CRC32C.
func (b *bucket) put(ctx context.Context, key string, body []byte, sums checksums) (confirmed bool, _ error) {
	request := &s3.PutObjectInput{Bucket: &b.name, Key: &key, Body: bytes.NewReader(body)}
	options := []func(*s3.Options){unsignedBody}
	if sums != onlyMD5 {
		crc := crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))
		request.ChecksumCRC32C = new(base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc)))
	}
	if sums == onlyCRC {
		options = append(options, outbound.WithoutMD5)
	}
	response, err := b.client.PutObject(ctx, request, options...)
	if err != nil || sums == onlyMD5 {
		return false, err
	}
	return aws.ToString(response.ChecksumCRC32C) == *request.ChecksumCRC32C, nil
}

// mayReject reports whether a store may have refused a request for its checksums. Stores differ in their codes.
func mayReject(sums checksums, err error) bool {
	response, ok := errors.AsType[*awshttp.ResponseError](err)
	if !ok || sums == onlyMD5 {
		return false
	}
	status := response.HTTPStatusCode()
	return sums == bothSums && status >= 400 || status == http.StatusBadRequest || status == http.StatusNotImplemented
}
