package control

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// Rules of the operator's are notes in the registry of names, which bear the names that he
// gives them behind a prefix for what they are.

// ruleFormat is the first byte of a rule's note; the rule as JSON follows.
const ruleFormat = 1

func (s *Service) addRule(ctx context.Context, name string, x any) error {
	b, err := json.Marshal(x)
	if err != nil {
		return err
	}
	return s.catalog.SetNote(ctx, "", catalog.Note{Name: name, Value: append([]byte{ruleFormat}, b...)})
}

// rules returns the rules with a prefix, by name.
func rules[T any](ctx context.Context, s *Service, prefix string) (list []*T, err error) {
	notes, err := s.catalog.Notes(ctx, "", prefix)
	if err != nil {
		return nil, err
	}
	for _, n := range notes {
		if len(n.Value) == 0 || n.Value[0] != ruleFormat {
			return nil, &store.Error{Op: "read rule", Kind: store.KindUnknownFormat, Resource: n.Name, Hint: "it was written by a newer version; upgrade this node"}
		}
		x := new(T)
		if err := json.Unmarshal(n.Value[1:], x); err != nil {
			return nil, &store.Error{Op: "read rule", Kind: store.KindCorrupt, Resource: n.Name, Err: err}
		}
		list = append(list, x)
	}
	return list, nil
}

func (s *Service) removeRule(ctx context.Context, name string) error {
	n, err := s.catalog.Note(ctx, name)
	if err == nil && n.Value == nil {
		kind, own, _ := strings.Cut(name, "/")
		err = &store.Error{Op: "find " + kind, Kind: store.KindNotFound, Resource: fmt.Sprintf("%q", own)}
	}
	if err != nil {
		return err
	}
	return s.catalog.DropNote(ctx, n)
}
