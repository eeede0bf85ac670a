package handover

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAFullLogDoesNotHideWhyAMountFailed(t *testing.T) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	require.NoError(t, err)
	defer full.Close()
	var output bytes.Buffer
	log := backgroundLog{full, &output}

	fmt.Fprintln(log, "a warning")
	fmt.Fprintln(log, "the cause")
	m, unlogged, cause := awaitReady(&output)
	require.Nil(t, m)
	require.Equal(t, "a warning\nthe cause\n", string(unlogged))
	require.Contains(t, cause, "no space left")

	fmt.Fprintln(log, "a warning")
	mounted := json.RawMessage(`{"event":"mounted","dir":"/srv","pid":7}`)
	require.NoError(t, json.NewEncoder(&output).Encode(mounted))
	m, _, _ = awaitReady(&output)
	require.Equal(t, mounted, m)
}
