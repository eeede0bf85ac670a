package wire

import "github.com/cairn-storage/cairn/store"

// Kind is what a number stands for.
type Kind[X any] struct {
	Name  string
	Frees bool // it does nothing but give space back
	Make  func() X
}

// Table has the commands or the queries of a machine by their numbers, which are stored
// in logs.
type Table[N ~uint8, X any] struct {
	Formats *Formats
	Name    string          // "command" or "query"
	Fields  func(X, *Coder) // names the fields of one
	Kinds   map[N]Kind[X]
}

// Find returns what a number stands for that c has just read.
func (t *Table[N, X]) Find(c *Coder, n N) (Kind[X], error) {
	// The format has to be known before anything else is looked at.
	if c.Bad || !t.Formats.known(c) {
		return Kind[X]{}, t.Formats.finish(c, store.KindInvalid, "command")
	}
	k, ok := t.Kinds[n]
	if !ok {
		return k, t.Formats.unknown(t.Name+" number", uint8(n))
	}
	return k, nil
}

// Read reads the command or query behind a number that c has just read.
func (t *Table[N, X]) Read(c *Coder, n N) (name string, x X, err error) {
	k, err := t.Find(c, n)
	if err != nil {
		return "", x, err
	}
	x = k.Make()
	t.Fields(x, c)
	return k.Name, x, t.Formats.finish(c, store.KindInvalid, k.Name)
}
