# One node of a cluster of three zones with two nodes each. Copy this file to
# /etc/cairn/node.yaml on every host, and change name, zone, disks and advertise.
# It shows the common settings; docs/reference/config.md lists all of them.

# The name is unique in the cluster. The zone is the failure domain: a rack, room
# or site. The other five nodes would be a2 in a, b1 and b2 in b, c1 and c2 in c.
name: a1
zone: a

# The node's identity, keys and metadata. Put it on an SSD. A node that loses
# this directory must join the cluster again.
dir: /var/lib/cairn

# Data disks, each the mount point of its own filesystem. The class is ssd, hdd or
# archive; archive disks hold only GLACIER and DEEP_ARCHIVE. Without this list the
# node has one disk, DIR/disk.
disks:
  - path: /srv/cairn/disk0
    class: ssd
  - path: /srv/cairn/disk1
    class: hdd

# Traffic between nodes. Other nodes must be able to dial the advertise address.
listen: 0.0.0.0:7400
advertise: 10.0.1.1:7400

# Client and operator traffic. An empty address disables the listener.
s3: 0.0.0.0:9000       # S3 and the other AWS APIs
nbd: :10809            # volumes; loopback only until nbd_tls is set
files: 0.0.0.0:9002    # filesystem mounts; always TLS
admin: 127.0.0.1:9001  # plain HTTP; requires the token in DIR/admin-token

# HTTPS for S3. SIGHUP reloads the PEM files.
# s3_tls:
#   cert: /etc/cairn/s3.pem
#   key: /etc/cairn/s3.key

# TLS and client certificates for NBD. Without them, anyone who reaches the port can
# use every volume. Replace auto with cert and key to use your own certificate.
# nbd_tls:
#   auto: true

# The root key protects the keys of buckets and of KMS. By default it is derived from
# the cluster key in DIR/node.json. See docs/operate/security.md.
# encryption:
#   key_file: /etc/cairn/root.key

# The region that clients sign for, and base domains for BUCKET.DOMAIN addresses.
region: us-east-1
# domains: [s3.example.com]

# Non-public addresses that event and replication targets may use.
# egress_allow: [10.20.0.0/16, 192.168.1.7]

# Read once, when the cluster is created (cairn server --bootstrap).
expect: 6       # the cluster forms when this many nodes have joined
meta_groups: 3  # number of metadata Raft groups; cannot be changed later

# How long a node may be down before its shards are rebuilt elsewhere.
down_out: 10m
