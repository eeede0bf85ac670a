package fsm

import (
	"os"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

func TestEveryMessageHasAHandler(t *testing.T) {
	source, err := os.ReadFile("dispatch.go")
	require.NoError(t, err)
	for _, kind := range machine.Commands.Kinds {
		require.Contains(t, string(source), "case "+reflect.TypeOf(kind.Make()).String()+":")
	}
	for _, kind := range machine.Queries.Kinds {
		require.Contains(t, string(source), "case "+reflect.TypeOf(kind.Make()).String()+":")
	}
}
