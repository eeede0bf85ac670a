package cli

import (
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/server/admin"
)

// list prints what the API has at a path: as JSON, or a row of each below the heads of
// the columns.
func list[T any](g *global, c *cobra.Command, path, heads string, row func(*T) string) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	var all []T
	if err := api.get(c.Context(), path, &all); err != nil {
		return err
	}
	if g.json {
		return writeJSON(g.out, all)
	}
	printTable(g.out, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, heads)
		for i := range all {
			fmt.Fprintln(w, row(&all[i]))
		}
	})
	return nil
}

// act has the API do what a path says, and tells that it was done.
func (g *global) act(c *cobra.Command, path, done string) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	var ok admin.OK
	if err := api.post(c.Context(), path, nil, &ok); err != nil {
		return err
	}
	if g.json {
		return writeJSON(g.out, ok)
	}
	_, err = fmt.Fprintln(g.out, done)
	return err
}
