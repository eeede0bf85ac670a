# The guest of TestNFSGuest. $FUSE has the arguments of `cairn mount`, and $WORK the work of the checker.
set -e
trap 'set +e; dmesg | tail; cat /var/log/cairn/*' EXIT
ip link set lo up; ip addr add 192.168.76.15/24 dev eth0; ip link set eth0 up; ip route add default via 192.168.76.2
hostname guest
export HOME=/tmp AWS_EC2_METADATA_DISABLED=true
mkdir /plain /nfs1 /nfs2 /fuse
printf 'tcp 6 TCP\n' >/etc/protocols
printf 'tcp tpi_cots_ord v inet tcp - -\n' >/etc/netconfig
ln -s /proc/mounts /etc/mtab

# Without a version, mount.nfs tries 4.2 first.
mount.nfs 192.168.76.2:/home /plain
grep 'vers=4.1' /proc/mounts
cd /plain
mkdir -p /tmp/tree/dir
for i in 1 2 3 4 5 6 7 8; do head -c $((i * i * i * 5000)) /dev/urandom >/tmp/tree/dir/f$i; done
ln /tmp/tree/dir/f1 /tmp/tree/hard; ln -s dir/f2 /tmp/tree/soft; mkfifo /tmp/tree/fifo; chown 7:8 /tmp/tree/dir/f3

# These have caches of their own. Without lookupcache=none, NFS promises nothing about names.
for dir in /nfs1 /nfs2; do mount.nfs -o nfsvers=4.1,nosharecache,lookupcache=none 192.168.76.2:/home $dir; done
cairn mount home /fuse $FUSE
renice -n -20 -p $(for pid in $(pidof cairn); do ls /proc/$pid/task; done) # else the programs starve it, and it loses its session
exec 9>idle.lock
flock 9

# A new open finds the file that another host has put in the place of an open one.
echo v1 >replaced
exec 5<replaced
echo v2 >/fuse/new
mv /fuse/new /fuse/replaced
echo v3 >>replaced
test "$(cat - /fuse/replaced <&5 | xargs)" = 'v1 v2 v3'
# A file that this host replaces stays usable, and leaves no name behind.
exec 5<replaced
echo v4 >new
mv new replaced
test "$(cat - /proc/self/fd/5 replaced <&5 | xargs)" = 'v2 v3 v2 v3 v4'
if ls -a /fuse | grep '^.nfs'; then exit 1; fi
exec 5<&-
# A directory that another host has moved can be moved on after a lookup.
mkdir -p /nfs2/first/moved /nfs2/second
mv /fuse/first/moved /fuse/second/
test -d /nfs2/second/moved
mv /nfs2/second/moved /nfs2/
test -d /fuse/moved
echo names passed

# Each of these writes in the current directory, and reads back in $1, which is the same on another mount.
try_rsync() {
	rsync -aH /tmp/tree/ tree/
	differences=$(rsync -aHcni /tmp/tree/ $1/tree/)
	test -z "$differences"
}
try_git() {
	git init -q --template= repo
	cp /tmp/tree/dir/f[1-4] repo
	git -C repo add .
	git -C repo -c user.name=n -c user.email=n@example.com -c maintenance.auto=false commit -qm first
	git -C $1/repo -c core.commitGraph=false -c core.multiPackIndex=false fsck --full --no-progress
}
try_sqlite() {
	sqlite3 db 'create table t(x); insert into t select randomblob(900) from generate_series(1, 500); delete from t where rowid % 2; vacuum'
	test "$(sqlite3 $1/db 'pragma integrity_check; select count(*) from t' | xargs)" = 'ok 250'
}
try_fsx() {
	fsx -q -N 200 -S $RANDOM -c 20 -P /tmp file >/tmp/fsx.out 2>&1 || { cat /tmp/fsx.out; return 1; }
	cmp file $1/file
}

# repeat runs a program again and again, until the checker has ended.
repeat() {
	count=0
	until [ -e /tmp/$run ]; do
		count=$((count + 1))
		mkdir -p /plain/$1/$run$count
		cd /plain/$1/$run$count
		try_$1 /nfs1/$1/$run$count
	done
	echo $1 passed $count times
}

# Each run of the checker lasts through one fault.
for run in $RUNS; do
	mkdir $run $run.ticks
	pids=
	for program in rsync git sqlite $(test ! -e /usr/sbin/fsx || echo fsx); do
		repeat $program &
		pids="$pids $!"
	done
	checker $WORK $run.ticks /nfs1/$run /nfs2/$run /fuse/$run
	touch /tmp/$run
	for pid in $pids; do wait $pid; done
	diff -r /tmp/tree/dir /fuse/rsync/${run}1/tree/dir
	echo checked $run
	until ls .snapshots | grep -qx healed-$run; do sleep 1; done
done
if flock -n /fuse/idle.lock true; then exit 1; fi
echo still mine >&9
sync idle.lock
echo all done
poweroff -f
