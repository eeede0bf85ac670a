# A node of a cluster of three zones with two nodes each. Copy it to each
# machine as /etc/cairn/node.yaml and change what is marked. Every setting can
# also be given as an environment variable (CAIRN_NAME, …) or a flag; `cairn
# server --help` lists them.

# Change: unique in the cluster, and the zone (rack, room, site) that fails as one.
# The other five: a2 in a, b1 and b2 in b, c1 and c2 in c.
name: a1
zone: a

# Identity, certificate and metadata: an SSD. Losing it makes this a new node.
dir: /var/lib/cairn

# Where shards are kept: one entry a disk, each the mount point of a filesystem
# of its own. Without this, DIR/disk is the only one. The class is ssd, hdd or
# archive; archive disks hold GLACIER and DEEP_ARCHIVE and nothing else.
disks:
  - path: /srv/cairn/disk0
    class: ssd
  - path: /srv/cairn/disk1
    class: hdd

# An empty directory at a path that has had a disk is a missing disk, and is
# formatted only by `cairn disk replace`. Set this if the disks are disposable.
# format_empty_disks: true

# For the other nodes; change advertise to what they can dial.
listen: 0.0.0.0:7400
advertise: 10.0.1.1:7400

# For clients and for you. The admin API listens on loopback unless you say
# otherwise; elsewhere it wants the token in DIR/admin-token.
s3: 0.0.0.0:9000
nbd: :10809 # volumes; without nbd_tls for this machine only
files: 0.0.0.0:9002 # mounts of shared filesystems, encrypted and by access key
admin: 127.0.0.1:9001

# https for S3: PEM files, read again on SIGHUP.
# s3_tls:
#   cert: /etc/cairn/s3.pem
#   key: /etc/cairn/s3.key

# TLS for volumes, without which no policy rules NBD. With `auto: true` instead of
# cert and key, the cluster makes the node's certificate. Clients get theirs with
# `cairn volume certificate`, or from the authorities in clients.
# nbd_tls:
#   cert: /etc/cairn/nbd.pem
#   key: /etc/cairn/nbd.key
#   clients: /etc/cairn/clients.pem

# What clients sign for, and base domains for bucket.domain addressing.
region: us-east-1
# domains: [s3.example.com]

# Targets of events and replication must have public addresses, or one of these.
# egress_allow: [10.20.0.0/16, 192.168.1.7]

# Used once, when the first node makes the cluster (cairn server --found):
expect: 6            # nodes that must have joined before the cluster forms
meta_groups: 3       # metadata groups it then gets
# one_zone: zone-a   # the zone that keeps ONEZONE_IA

# private: new buckets have ACLs disabled and public access blocked, as at AWS today.
# classic: they have neither, which programs from before April 2023 may need.
new_buckets: private

# How long a node may be silent before its shards are rebuilt elsewhere.
down_out: 10m

# The time in which each disk reads and checks all it holds: 14 days.
scrub_interval: 336h

# Objects are encrypted under keys of their buckets, and those under a root key: without this
# section, one that is derived from the cluster's key in node.json. See docs/objects/encryption.md.
# encryption:
#   key_file: /etc/cairn/root.key

# How long a day lasts for rules by which files and objects move to other tiers or expire. To see
# them at work, make it seconds.
lifecycle_day: 24h

# How long a Standard restore from GLACIER takes; the other tiers are in AWS's proportion to it.
# Nothing is copied, so it may be as short as 1ms. See docs/objects/archive.md.
restore_time: 3h
