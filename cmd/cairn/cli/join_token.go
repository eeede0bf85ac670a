package cli

import (
	"io"
	"os"
	"strings"
	"unsafe"

	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/node/config"
)

// maxToken bounds a file with a join token, in bytes.
const maxToken = 16 << 10

// readJoinToken returns the token from an argument, a file, standard input or the environment. It
// is empty if none of them has one.
func (g *global) readJoinToken(args []string, file string) (string, error) {
	in := g.in
	switch {
	case len(args) > 0 && file != "":
		return "", usagef("give either a token or --token-file, not both")
	case len(args) > 0 && args[0] != "-":
		token := strings.Clone(args[0])
		eraseArgument(token)
		return token, nil
	case len(args) == 0 && file == "":
		token, err := config.ReadSecret(os.Getenv, config.JoinTokenEnv)
		if err != nil {
			return "", cmderr.Usage(err)
		}
		return token, nil
	case file != "" && file != "-":
		f, err := os.Open(file)
		if err != nil {
			return "", usagef("read the join token: %w", err)
		}
		defer f.Close()
		in = f
	}
	text, err := io.ReadAll(io.LimitReader(in, maxToken))
	// A terminal or a mail program may have wrapped it.
	return strings.Join(strings.Fields(strings.TrimPrefix(string(text), "\ufeff")), ""), err
}

// eraseArgument overwrites a secret in the process's arguments, which all users of the host can
// read. On Linux the strings of [os.Args] are the memory that /proc/PID/cmdline shows.
func eraseArgument(secret string) {
	for _, arg := range os.Args[1:] {
		if arg == secret {
			raw := unsafe.Slice(unsafe.StringData(arg), len(arg))
			for i := range raw {
				raw[i] = 'x'
			}
		}
	}
}
