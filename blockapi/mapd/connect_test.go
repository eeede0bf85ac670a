package mapd

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

type wrongCluster struct{ Cluster }

var errWrongCluster = errors.New("another cluster")

func (wrongCluster) Connect() (*Admin, error) { return nil, errWrongCluster }

func TestTheAWSEndpointDoesNotStandInForANamedCluster(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the other cluster was called") }))
	defer other.Close()
	t.Setenv("AWS_ENDPOINT_URL", other.URL)
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	o := Daemon{Name: "db", Cluster: wrongCluster{}, OnlyAdmin: true}
	_, err := o.openVolume(t.Context(), &Record{}, slog.Default())
	require.Equal(t, errWrongCluster, err)
}
