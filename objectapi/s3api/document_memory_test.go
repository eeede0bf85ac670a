package s3api

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/intake"
)

// Documents count before they are read, and those that never end give way to one that does.
func TestStalledDocumentsHoldNobodyUp(t *testing.T) {
	const pool = 1 << 20
	intake.SetMemory(pool)
	defer intake.SetMemory(64 << 20)
	e := newEnv(t)
	b := e.bucket("bkt")
	request := func() *http.Request {
		doc := "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>"
		req := e.rawRequest(put, "/"+b+"?ownershipControls=", strings.NewReader(doc+strings.Repeat(" ", 200<<10)))
		e.sign(req, e.key, "UNSIGNED-PAYLOAD", time.Now())
		return req
	}
	var whole bytes.Buffer
	require.NoError(t, request().Write(&whole))
	var stalled []net.Conn
	var sending sync.WaitGroup
	for range 7 {
		conn, err := net.Dial("tcp", e.server.Listener.Addr().String())
		require.NoError(t, err)
		stalled = append(stalled, conn)
		sending.Go(func() { _, _ = io.CopyN(conn, bytes.NewReader(whole.Bytes()), int64(whole.Len()-1)) })
	}
	require.Eventually(t, func() bool { return intake.Documents.Used() > pool/2 }, 10*time.Second, time.Millisecond)

	resp, text := e.send(request())
	require.Equal(t, http.StatusOK, resp.StatusCode, text)
	require.LessOrEqual(t, intake.Documents.Used(), int64(pool))

	for _, conn := range stalled {
		require.NoError(t, conn.Close())
	}
	sending.Wait()
	require.Eventually(t, func() bool { return intake.Documents.Used() == 0 }, 10*time.Second, time.Millisecond)
}
