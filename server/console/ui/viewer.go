package ui

import (
	"context"
	"slices"
)

// Viewer adapts every page to the user who sees it.
type Viewer interface {
	// Offers reports whether the user can use a URL. If not, its buttons are left out, and its links are text.
	Offers(url string) bool
	// Command returns a command line as this user must run it, or "" if the user cannot.
	Command(line string) string
	// Quoted is Command for text that a message has in backquotes. It leaves nothing out.
	Quoted(text string) string
	// Where says where a command line must be run, or is "" if that needs no words.
	Where(line string) string
}

type viewerKey struct{}

// WithViewer returns the context in which to render a user's page.
func WithViewer(ctx context.Context, v Viewer) context.Context {
	return context.WithValue(ctx, viewerKey{}, v)
}

func offers(ctx context.Context, url string) bool {
	v, ok := ctx.Value(viewerKey{}).(Viewer)
	return !ok || v.Offers(url)
}

func offered(ctx context.Context, all []Link) []Link {
	return slices.DeleteFunc(slices.Clone(all), func(l Link) bool { return !offers(ctx, l.URL) })
}

func commandFor(ctx context.Context, line string) string {
	if v, ok := ctx.Value(viewerKey{}).(Viewer); ok {
		return v.Command(line)
	}
	return line
}

func quotedFor(ctx context.Context, text string) string {
	if v, ok := ctx.Value(viewerKey{}).(Viewer); ok {
		return v.Quoted(text)
	}
	return text
}

func whereFor(ctx context.Context, line string) string {
	if v, ok := ctx.Value(viewerKey{}).(Viewer); ok {
		return v.Where(line)
	}
	return ""
}
