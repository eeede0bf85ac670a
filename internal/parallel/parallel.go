// Package parallel runs calls concurrently and waits for them. [Do], [Map] and [All] call a function
// for every element of a slice, and return when all calls have ended.
package parallel

import (
	"errors"
	"sync"
)

// Do calls f for every item, with at most limit calls at a time.
func Do[T any](limit int, items []T, f func(T)) {
	Map(limit, items, func(item T) struct{} {
		f(item)
		return struct{}{}
	})
}

// Map is [Do] for calls that have results, which it returns in the order of the items.
func Map[T, R any](limit int, items []T, f func(T) R) []R {
	results := make([]R, len(items))
	slots := make(chan struct{}, limit)
	var calls sync.WaitGroup
	for i, item := range items {
		slots <- struct{}{}
		calls.Go(func() {
			defer func() { <-slots }()
			results[i] = f(item)
		})
	}
	calls.Wait()
	return results
}

// All calls f for all items at once, and joins the errors in the order of the items.
func All[T any](items []T, f func(T) error) error {
	return errors.Join(Map(len(items), items, f)...)
}
