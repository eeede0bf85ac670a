// Package ui is the console's components: the frame of a page, cards, tables, forms, charts and the
// map of the cluster. It calls no API.
//
// Wherever a component takes a value of type any, a [templ.Component] or a slice of values is
// rendered as such, and everything else becomes text; see [Of]. No component takes markup, so
// names and keys cannot become any. None has an inline style or script, which the content security
// policy forbids.
//
// The *_templ.go files are generated from the *.templ files by `make generate`. The folder static
// has the style sheet and the JavaScript modules.
package ui
