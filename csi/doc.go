// Package csi is Cairn's driver for the Container Storage Interface. It manages storage through
// package client, and attaches it by running `cairn volume map` and `cairn mount`.
//
// # Contract
//
//   - The driver keeps no state that it needs after a crash. Every call looks at the cluster and at
//     the kernel, and does the steps that are missing.
//   - A call continues when its caller gives up. Calls for one volume run one at a time, and wait
//     for the commands that an earlier driver process has left running.
//   - Devices and mounts are served by processes outside the driver's pod; see host.go.
//   - A node uses a block volume only under a reservation, which outlasts the use; see fence.go.
//   - A device is formatted only if the cluster says that it is blank, or that only mkfs has had access
//     since it was; see format.go.
package csi
