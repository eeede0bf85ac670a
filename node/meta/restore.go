package meta

import "cairn/store"

// RestoreRow returns what a row of a backup is in a new era; see [store.Restorer].
func RestoreRow(machines []store.Machine, e store.Era, key, value []byte) ([]byte, error) {
	if len(key) < 9 || checkCol(store.Col(key[0])) != nil {
		return value, nil
	}
	for _, m := range machines {
		if r, ok := m.(store.Restorer); ok && m.Kind() == store.NS(be64(key[1:9])).Kind() {
			return r.Restore(e, store.Col(key[0]), value)
		}
	}
	return value, nil
}
