// Package cell keeps text from being run as a formula when a spreadsheet opens a CSV file.
package cell

import "strings"

// Encoded returns URL-encoded text with its first character percent-encoded too, if that could
// begin a formula. It still decodes to the same text.
func Encoded(text string) string {
	if rest, ok := strings.CutPrefix(text, "-"); ok { // URL encoding leaves no other such character
		return "%2D" + rest
	}
	return text
}

// Plain returns text with an apostrophe before it, if it could begin a formula.
func Plain(text string) string {
	if strings.IndexAny(strings.TrimLeft(text, " "), "=+-@\t\r\n") == 0 {
		return "'" + text
	}
	return text
}
