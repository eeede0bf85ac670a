package intent

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/wire/wiretest"
)

func allFormats(t require.TestingT) []wiretest.Format {
	who := holder{id{300, 2}, "12345678"}
	locks := []span{{0x20, interval{"12345678", "12345679"}, true}}
	changes := []change{{0x21, row{"12345678name", []byte{1, 2}}}, {0x22, row{address: "12345678"}}}
	rows := pages{{point(0x20, "12345678"), []row{{"12345678", []byte{1}}}}}
	samples := map[opcode]wirer{
		opPrepare: &prepare{who, locks}, opStage: &stage{ballot{who, 3}, 4, []byte("part")},
		opCommit: &commit{ballot{who, 3}, 1, 2, encode(&loan{locks, rows, 300}), []byte("command")},
		opAbort:  &abort{who}, opFinish: &finish{who.id, changes, true}, opForget: &forget{who},
		queryRange: &askRange{true}, queryRows: &askRows{locks, 16, true}, queryDecision: &askDecision{who, 300},
		opReserve:     &reserve{who.id, locks},
		queryWithRows: &withRows{rows, []byte("query")},
	}
	require.Len(t, samples, len(commands.Kinds)+len(queries.Kinds), "a sample of each")
	all := append(wiretest.Messages(&commands, samples, open, message), wiretest.Messages(&queries, samples, open, message)...)
	return append(all,
		wiretest.Row[wirer]("intents", &intents{{who, locks}}, encode, decode),
		wiretest.Row[wirer]("reservations", &reservations{{who.id, locks, 300}}, encode, decode),
		wiretest.Row[wirer]("fence", &fence{300, []id{who.id}}, encode, decode),
		wiretest.Row[wirer]("decision", &decision{locks, changes}, encode, decode))
}

func TestGolden(t *testing.T) {
	wiretest.Golden(t, "../../proto/testdata/file/intents.txt", allFormats(t))
}

func TestCutFormatsAreRejected(t *testing.T) {
	for _, f := range allFormats(t) {
		for n := 1; n < len(f.Bytes); n++ {
			_, err := f.Again(f.Bytes[:n])
			require.Error(t, err, "%s cut to %d bytes", f.Name, n)
		}
	}
}
