package workload

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/testproc"
)

// resource is the name of the bucket, the volume and the filesystem.
const resource = "chaos"

// requestTime is how long an S3 client waits for an answer.
const requestTime = 5 * time.Second

// objects sends each request once: a retry would be a second operation. A client stays
// with its gateway until that fails it.
type objects struct {
	mixedSizes
	gateways []*s3.Client
	at       [clients]int
}

// Objects makes a bucket, and clients that get, put, delete and put conditionally.
func Objects(ctx context.Context, c *testproc.Cluster, log *history.Log) (*Workload, error) {
	gateways, err := s3Clients(c)
	if err != nil {
		return nil, err
	}
	d := &objects{gateways: gateways}
	for i := range d.at {
		d.at[i] = i * len(d.gateways) / clients
	}
	_, err = d.gateways[0].CreateBucket(ctx, &s3.CreateBucketInput{Bucket: aws.String(resource)})
	return &Workload{Name: "s3", driver: d, log: log}, err
}

// s3Clients returns a client for the gateway of each node.
func s3Clients(c *testproc.Cluster) (gateways []*s3.Client, err error) {
	keys, err := c.Keys()
	if err != nil {
		return nil, err
	}
	for _, n := range c.Nodes() {
		gateways = append(gateways, s3Client(n, keys, true))
	}
	return gateways, nil
}

func s3Client(n *testproc.Node, keys testproc.Keys, keepAlive bool) *s3.Client {
	return s3.New(s3.Options{
		BaseEndpoint: &n.S3, Region: "us-east-1", UsePathStyle: true, Retryer: aws.NopRetryer{},
		Credentials: credentials.NewStaticCredentialsProvider(keys.AccessKey, keys.Secret, ""),
		HTTPClient:  &http.Client{Transport: &http.Transport{DisableKeepAlives: !keepAlive}},
	})
}

func (*objects) adapt(*history.Op, *rand.Rand) {}

func (d *objects) do(ctx context.Context, op *history.Op) (err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	gateway, bucket, key := d.gateways[d.at[op.Client]], aws.String(resource), aws.String(strconv.Itoa(op.Key))
	switch {
	case op.Kind == history.Read:
		err = d.get(ctx, gateway, &s3.GetObjectInput{Bucket: bucket, Key: key}, op)
	case op.Value == history.Absent:
		_, err = gateway.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: key})
	default:
		err = d.put(ctx, gateway, &s3.PutObjectInput{Bucket: bucket, Key: key}, op)
	}
	if err != nil {
		d.at[op.Client] = rand.N(len(d.gateways))
	}
	return err
}

func (d *objects) get(ctx context.Context, gateway *s3.Client, in *s3.GetObjectInput, op *history.Op) error {
	out, err := gateway.GetObject(ctx, in)
	if hasCode(err, "NoSuchKey") {
		return nil
	}
	if err != nil {
		return err
	}
	defer out.Body.Close()
	b, err := io.ReadAll(out.Body)
	op.Value = identify(d, b)
	return err
}

func (d *objects) put(ctx context.Context, gateway *s3.Client, in *s3.PutObjectInput, op *history.Op) error {
	in.Body = bytes.NewReader(content(d, op.Value))
	if op.Expect != history.Absent {
		in.IfMatch = aws.String(fmt.Sprintf(`"%x"`, md5.Sum(content(d, op.Expect))))
	} else if op.Kind == history.Swap {
		in.IfNoneMatch = aws.String("*")
	}
	_, err := gateway.PutObject(ctx, in)
	if op.Refused = hasCode(err, "PreconditionFailed") || hasCode(err, "NoSuchKey"); op.Refused {
		return nil
	}
	return err
}

func hasCode(err error, code string) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return ok && api.ErrorCode() == code
}
