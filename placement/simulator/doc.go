// Package simulator plays events (a disk, a node, a rack, a zone lost; nodes added,
// drained, reweighted) on placement rows, executes every move they cause, and
// checks after each step, against its own record of where complete shards are:
//
//   - a disk leaves a row only when the slot is complete elsewhere or the disk is
//     out;
//   - no two shards of a group are on one disk, and none is placed worse than the
//     topology allows;
//   - background work never lowers redundancy.
//
// It reports balance, moved against least possible moves, rebuild times under
// bandwidth caps, groups by redundancy left, and how likely failures that come
// together lose data. It is deterministic: the seed fixes everything. [Run] prints
// a report, [WriteSVG] draws the fill of the disks.
//
// A rack is a run of nodes in a zone. Placement does not know of racks, and the
// report shows what follows from that.
package simulator
