package fabric_test

import (
	"context"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
)

// BenchmarkTransport reports the CPU time of both ends for a call over gRPC and over a plain stream.
func BenchmarkTransport(b *testing.B) {
	for _, size := range []struct{ request, reply int }{{0, 0}, {4 << 10, 0}, {1 << 20, 0}, {0, 1 << 20}} {
		for _, transport := range []string{"grpc", "stream"} {
			b.Run(fmt.Sprintf("send%d/receive%d/%s", size.request, size.reply, transport), func(b *testing.B) {
				benchmarkCall(b, make([]byte, size.request), make([]byte, size.reply), transport == "stream")
			})
		}
	}
}

func benchmarkCall(b *testing.B, request, reply []byte, stream bool) {
	ca, err := pki.NewCA(time.Now())
	require.NoError(b, err)
	client, _ := serve(b, ca, 1)
	server, addr := serve(b, ca, 2)
	client.SetPeer(2, addr)
	server.Handle(echo, func(context.Context, fabric.Peer, *fabric.Message) (*fabric.Message, error) {
		return &fabric.Message{Body: [][]byte{reply}}, nil
	})
	head := make([]byte, 64)
	call := func() {
		got, err := client.Call(b.Context(), 2, echo, &fabric.Message{Head: head, Body: [][]byte{request}, PlainStream: stream})
		if err != nil {
			b.Fatal(err)
		}
		got.Release()
	}
	for range 100 { // opens the connections
		call()
	}
	before := cpuTime(b)
	for b.Loop() {
		call()
	}
	b.ReportMetric(float64((cpuTime(b)-before).Microseconds())/float64(b.N), "cpu-µs/op")
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
