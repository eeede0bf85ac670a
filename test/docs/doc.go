// Package docs tests the manual: its links resolve, every page is in the index, no page
// carries a date or a commit id, and the commands in the README and the quick start work.
// It has no code of its own.
package docs
