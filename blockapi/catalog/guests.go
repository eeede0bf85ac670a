package catalog

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/store"
)

// Everyone stands for all users: the guest of a family with a public snapshot.
const Everyone = "all"

// guestPrefix begins the name of a guest's entry: the family's number in 16 hex
// digits and the user follow.
const guestPrefix = "guest/"

// Admit makes a user a guest of a family, before there is anything of his or for
// him in it. It may be repeated.
func (c *Catalog) Admit(ctx context.Context, family store.NS, user string) error {
	name := fmt.Sprintf("%s%016x/%s", guestPrefix, family.ID(), user)
	if _, err := c.names.Lookup(ctx, store.NameBlock, name); !store.Is(err, store.KindNotFound) {
		return err
	}
	_, err := c.names.CreateName(ctx, store.Name{Kind: store.NameBlock, Name: name, Owner: user})
	if store.Is(err, store.KindExists) {
		return nil
	}
	return err
}

// guests calls f for the guests of families, one user's or all ("").
func (c *Catalog) guests(ctx context.Context, user string, f func(family store.NS, n store.Name) error) error {
	return c.each(ctx, store.NameBlock, user, guestPrefix, func(n store.Name) error {
		digits, _, _ := strings.Cut(strings.TrimPrefix(n.Name, guestPrefix), "/")
		id, err := strconv.ParseUint(digits, 16, 62)
		if err != nil {
			return &store.Error{Op: "read guest", Kind: store.KindCorrupt, Resource: n.Name, Err: err}
		}
		return f(store.MakeNS(store.KindBlock, id), n)
	})
}

// Families returns, in order, the families in which a user may have something; with
// shared, also those in which something may be for everyone. It returns all for
// the user "". What it misses did not exist when it was called.
func (c *Catalog) Families(ctx context.Context, user string, shared bool) ([]store.NS, error) {
	var all []store.NS
	add := func(ns store.NS, _ store.Name) error {
		all = append(all, ns)
		return nil
	}
	err := c.each(ctx, store.NameVolume, user, "", func(n store.Name) error {
		return add(familyOf(n).NS, n)
	})
	if err == nil && user != "" {
		err = c.guests(ctx, user, add)
	}
	if err == nil && user != "" && shared {
		err = c.guests(ctx, Everyone, add)
	}
	slices.Sort(all)
	return slices.Compact(all), err
}
