package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestManPagesHaveEveryCommandAndFlag(t *testing.T) {
	root := newRootCommand(&global{})
	pages := manPages(root)
	for _, c := range visibleCommands(root)[1:] {
		name := "cairn-" + strings.Fields(c.CommandPath())[1]
		require.Contains(t, pages["cairn"], ".BR "+roff(name)+" (1)")
		require.Contains(t, pages[name], roff(c.CommandPath()))
		require.Contains(t, pages[name], roff(c.Example))
		for _, f := range visibleFlags(c) {
			require.Contains(t, pages[name], roff("--"+f.Name)+`\fR`, c.CommandPath())
		}
	}
	require.NotContains(t, pages["cairn-server"], roff(testClockFlag), "a hidden flag")
}

func TestRoffEscapes(t *testing.T) {
	require.Equal(t, `\&./a \-\-b \(aq\en\(aq \[u2026]`+"\n"+`\&.c`, roff("./a --b '\\n' …\n.c"))
}
