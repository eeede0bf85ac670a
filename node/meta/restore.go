package meta

import "github.com/cairn-storage/cairn/store"

// machineOf returns the machine whose row has a key; nil if it is the host's own.
func machineOf(machines []store.Machine, key []byte) store.Machine {
	if len(key) < 9 || !isMachineCol(store.Col(key[0])) {
		return nil
	}
	for _, m := range machines {
		if m.Kind() == store.NS(be64(key[1:9])).Kind() {
			return m
		}
	}
	return nil
}

// RestoreRow returns what a row of a backup is in a new era; see [store.Restorer].
func RestoreRow(machines []store.Machine, e store.Era, key, value []byte) ([]byte, error) {
	if r, ok := machineOf(machines, key).(store.Restorer); ok {
		return r.Restore(e, store.Col(key[0]), value)
	}
	return value, nil
}

// RefsOfRow returns what a row of a group refers to; see [store.Referrer].
func RefsOfRow(machines []store.Machine, key, value []byte) (ns store.NS, what string, refs []store.Ref, err error) {
	r, ok := machineOf(machines, key).(store.Referrer)
	if !ok {
		return 0, "", nil, nil
	}
	row := store.Row{NS: store.NS(be64(key[1:9])), Col: store.Col(key[0]), Value: value}
	if row.Key, row.Suffix, _, err = splitKey(key[9:], nil); err == nil {
		what, refs, err = r.Refs(row)
	}
	return row.NS, what, refs, err
}
