#!/bin/sh
# Runs a test binary in namespaces of its own, where that is permitted:
#
#	test/isolate.sh [--net] PROGRAM ARG...
#
# Tests that create a mount namespace would otherwise copy the mounts of the tests beside them,
# and keep those filesystems busy. With --net the program also has its own loopback interface,
# so nobody takes the port of a node that is down.
net=
if [ "$1" = --net ]; then
	net=$1
	shift
fi
unshare --mount $net true 2>/dev/null || exec "$@"
[ -n "$net" ] || exec unshare --mount "$@"
exec unshare --mount --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
