package contention

import (
	"bytes"
	"fmt"
	"os"
)

// content returns size bytes that repeat a label and a version. None of them is zero.
func content(label string, version int64, size int) []byte {
	unit := fmt.Appendf(nil, "%s#%d ", label, version)
	return bytes.Repeat(unit, size/len(unit)+1)[:size]
}

// compare describes the first difference of bytes that were read at an offset.
func compare(got, want []byte, offset int64) error {
	if bytes.Equal(got, want) {
		return nil
	}
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	from := max(at-16, 0)
	excerpt := func(b []byte) []byte { return b[from:min(len(b), at+24)] }
	return fmt.Errorf("wrong data at offset %d: read %q, want %q (%d bytes, want %d)", offset+int64(at), excerpt(got), excerpt(want), len(got), len(want))
}

// expectFile reads a file, and compares all of it.
func expectFile(path string, want []byte) error {
	got, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := compare(got, want, 0); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
