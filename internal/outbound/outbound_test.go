package outbound

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
)

func clientOf(store Doer) *s3.Client {
	return s3.New(s3.Options{BaseEndpoint: aws.String("http://store.invalid"), HTTPClient: store}, Configure)
}

func respond(status int, body io.Reader, headers ...string) (*http.Response, error) {
	resp := &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(body)}
	for i := 0; i < len(headers); i += 2 {
		resp.Header.Set(headers[i], headers[i+1])
	}
	return resp, nil
}

func refuse(status int, code string) (*http.Response, error) {
	return respond(status, strings.NewReader("<Error><Code>"+code+"</Code></Error>"))
}

func TestAPutCarriesItsMD5AndOutlastsABadStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tries []time.Time
		c := clientOf(func(r *http.Request) (*http.Response, error) {
			require.Equal(t, "XUFAKrxLKna5cZ2REBfFkg==", r.Header.Get("Content-Md5"))
			for name := range r.Header {
				require.NotContains(t, name, "Checksum")
			}
			switch tries = append(tries, time.Now()); len(tries) {
			case 1:
				<-r.Context().Done()
				return nil, r.Context().Err()
			case 2:
				return refuse(400, "RequestTimeout")
			case 3:
				return respond(200, http.NoBody)
			}
			return refuse(403, "AccessDenied")
		})
		put := func() error {
			_, err := c.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String("b"), Key: aws.String("k"), Body: bytes.NewReader([]byte("hello"))})
			return err
		}
		require.NoError(t, put())
		require.WithinDuration(t, tries[0].Add(Stall), tries[1], 3*time.Second)
		require.ErrorContains(t, put(), "AccessDenied")
		require.Len(t, tries, 4)
	})
}

// silence is a body that sends nothing until its request ends.
type silence struct{ ctx context.Context }

func (s silence) Read([]byte) (int, error) {
	<-s.ctx.Done()
	return 0, s.ctx.Err()
}

func TestABodyIsResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clientOf(func(r *http.Request) (*http.Response, error) {
			switch r.Header.Get("Range") + r.Header.Get("If-Match") {
			case "":
				return respond(200, io.MultiReader(strings.NewReader("one "), iotest.ErrReader(io.ErrUnexpectedEOF)), "ETag", "e")
			case "bytes=4-e":
				return respond(206, io.MultiReader(strings.NewReader("two "), silence{r.Context()}), "ETag", "e", "Content-Range", "bytes 4-12/13")
			}
			return respond(200, strings.NewReader("one two three"), "ETag", "e")
		})
		out, err := Get(t.Context(), c, s3.GetObjectInput{Bucket: aws.String("b"), Key: aws.String("k")})
		require.NoError(t, err)
		defer out.Body.Close()
		time.Sleep(time.Hour) // the reader's pauses do not count
		body, err := io.ReadAll(out.Body)
		require.NoError(t, err)
		require.Equal(t, "one two three", string(body))
	})
}

// inTurn returns a client of a store that sends the bodies one after the other. One that ends in "|" breaks off there.
func inTurn(bodies ...string) *s3.Client {
	return clientOf(func(*http.Request) (*http.Response, error) {
		text, cut := strings.CutSuffix(bodies[0], "|")
		bodies = bodies[min(1, len(bodies)-1):]
		if cut {
			return respond(200, io.MultiReader(strings.NewReader(text), iotest.ErrReader(io.ErrUnexpectedEOF)))
		}
		return respond(200, strings.NewReader(text))
	})
}

func TestABodyWithoutAnETagIsReadAgain(t *testing.T) {
	read := func(bodies ...string) (string, error) {
		out, err := Get(t.Context(), inTurn(bodies...), s3.GetObjectInput{Bucket: aws.String("b"), Key: aws.String("k")})
		require.NoError(t, err)
		defer out.Body.Close()
		body, err := io.ReadAll(out.Body)
		return string(body), err
	}
	body, err := read("one |", "on|", "one two |", "one two three")
	require.NoError(t, err)
	require.Equal(t, "one two three", body)
	_, err = read("one |", "uno dos")
	require.ErrorContains(t, err, "replaced")
	_, err = read("one |", "1")
	require.ErrorContains(t, err, "replaced")
	_, err = read("one |")
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
}

func TestAListingThatBreaksOffIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const page = "<ListBucketResult><Contents><Key>k</Key></Contents></ListBucketResult>"
		out, err := inTurn(page[:30]+"|", page[:30], page).ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String("b")})
		require.NoError(t, err)
		require.Len(t, out.Contents, 1)
	})
}
