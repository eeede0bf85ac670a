// Package fsm is the deterministic state machine of shared filesystems, which every replica of a
// metadata group runs. It applies the commands and answers the queries of package machine, whose
// comment states what they guarantee. Mounts and services do not import it.
//
// Start with machine.go. dispatch.go leads from a message to its handler. A query reads rows
// through a view (view.go). A command collects its writes in a change (change.go), which
// stores all of them or none.
package fsm
