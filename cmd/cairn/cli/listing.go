package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/store"
)

// query is what a command line asks a cluster.
type query struct {
	ctx     context.Context
	api     *cluster
	args    []string
	account string // of --account, if the command has that flag
}

func (g *global) query(c *cobra.Command, args []string) (query, error) {
	api, err := g.client()
	q := query{ctx: c.Context(), api: api, args: args}
	if c.Flag("account") != nil {
		q.account = inAccount(c)
	}
	return q, err
}

// arg returns an argument, or "" if it was left out.
func (q query) arg(i int) string {
	if i < len(q.args) {
		return q.args[i]
	}
	return ""
}

// listing describes one kind of resource for list, show and completion.
type listing[T any] struct {
	fetch func(query) ([]T, error)
	names func(*T) []string // by which commands accept an item
	heads string            // separated by tabs, as the result of row is
	row   func(*T) string
	// details returns further lines for show, each with a name and a value; it may be nil.
	details func(*T) [][2]string
}

// listCommand returns the command that lists the items. argument is "", "NAME" or "[NAME]".
func (l listing[T]) listCommand(g *global, argument, short, example string) *cobra.Command {
	accepted := cobra.NoArgs
	if strings.HasPrefix(argument, "[") {
		accepted = cobra.MaximumNArgs(1)
	} else if argument != "" {
		accepted = cobra.ExactArgs(1)
	}
	return &cobra.Command{
		Use: strings.TrimSpace("list " + argument), Short: short, Example: "  " + example, Args: accepted,
		RunE: func(c *cobra.Command, args []string) error {
			q, err := g.query(c, args)
			if err != nil {
				return err
			}
			all, err := l.fetch(q)
			if err != nil {
				return err
			}
			return printList(g, all, l.heads, l.row)
		},
	}
}

// showCommand returns the command that shows one item. Its last argument is the item's name, and
// those before it are the arguments of list.
func (l listing[T]) showCommand(g *global, arguments, short, example string) *cobra.Command {
	last := len(strings.Fields(arguments)) - 1
	return &cobra.Command{
		Use: "show " + arguments, Short: short, Example: "  " + example, Args: cobra.ExactArgs(last + 1),
		RunE: func(c *cobra.Command, args []string) error {
			q, err := g.query(c, args[:last])
			if err != nil {
				return err
			}
			item, err := l.find(q, c.Parent(), args[last])
			if err != nil {
				return err
			}
			return g.table(item, func(w *tabwriter.Writer) {
				values := strings.Split(l.row(item), "\t")
				for i, head := range strings.Split(l.heads, "\t") {
					fmt.Fprintf(w, "%s\t%s\n", strings.ToLower(head), values[i])
				}
				if l.details == nil {
					return
				}
				for _, line := range l.details(item) {
					fmt.Fprintf(w, "%s\t%s\n", line[0], line[1])
				}
			})
		},
	}
}

func (l listing[T]) find(q query, noun *cobra.Command, name string) (*T, error) {
	all, err := l.fetch(q)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(item T) bool { return !slices.Contains(l.names(&item), name) })
	switch len(all) {
	case 0:
		return nil, &store.Error{Op: "find " + noun.Name(), Kind: store.KindNotFound, Resource: name, Hint: "see `" + noun.CommandPath() + " list`"}
	case 1:
		return &all[0], nil
	}
	if noun.Name() == "snapshot" {
		return nil, usagef("several snapshots have the name %s; use an ID", name)
	}
	return nil, usagef("several accounts have the %s %s; select one with --account", noun.Name(), name)
}

// complete is a [nameSource].
func (l listing[T]) complete(q query, _ string) (names []string) {
	all, _ := l.fetch(q)
	for i := range all {
		names = append(names, l.names(&all[i])...)
	}
	return names
}
