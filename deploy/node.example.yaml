# The configuration of one node, /etc/cairn/node.yaml. It works as it is on one machine.
# In a cluster, set at least zone, and expect on the first node: see docs/operate/deploy.md.
# docs/reference/config.md lists all settings, and `cairn config check` finds mistakes.

# The node's identity, keys and metadata. Put it on an SSD. A node that loses
# this directory must join the cluster again.
dir: /var/lib/cairn

# The zone is the failure domain: a rack, room or site, or in a small cluster the host.
# The name is unique in the cluster, and the host name by default. Neither can change later.
# zone: a
# name: a1

# Read once, when the cluster is created (cairn server --bootstrap).
# expect: 3       # the cluster forms when this many nodes have joined; 1 by default
# meta_groups: 3  # number of metadata Raft groups; cannot be changed later

# Data disks, each the mount point of its own filesystem and owned by the user cairn.
# The class is ssd, hdd or archive; archive disks hold only GLACIER and DEEP_ARCHIVE.
# Without this list the node has one disk, DIR/disk.
# disks:
#   - /srv/cairn/disk0
#   - path: /srv/cairn/disk1
#     class: hdd

# The address that other nodes dial. The default is that of the interface with the default route.
# advertise: 10.0.1.1

# The listeners, with their defaults. An empty address disables any but the first.
# listen: :7400          # other nodes; always TLS
# s3: :9000              # S3 and the other AWS APIs
# files: :9002           # filesystem mounts; always TLS
# nbd: :10809            # volumes; loopback only without nbd_tls
# admin: 127.0.0.1:9001  # operators and Prometheus; TLS on any other address

# NFS for other hosts; the default is 127.0.0.1:2049. Nothing is served until `cairn fs nfs create`.
nfs: :2049
# nfs_proxies: [10.0.0.5]  # load balancers, which send the PROXY protocol
# nfs_advertise: 10.0.0.5:2049  # the address that clients are told to mount

# HTTPS for S3. SIGHUP reloads the PEM files.
# s3_tls:
#   cert: /etc/cairn/s3.pem
#   key: /etc/cairn/s3.key

# TLS and client certificates for NBD. Without this line, NBD serves only this host, and
# IAM policies do not apply to it. Replace auto with cert and key to use your own certificate.
nbd_tls: { auto: true }

# Users of this host, besides root and the node's own, who may use NFS, and NBD without TLS.
# local_users: [64055]  # names or IDs

# Listeners that other hosts are meant to reach without TLS, so that `cairn doctor` accepts them.
# acknowledge_no_tls: [s3]

# The root key protects the keys of buckets and of KMS. By default it is derived from
# the cluster key in DIR/node.json. See docs/operate/security.md.
# encryption:
#   key_file: /etc/cairn/root.key

# The only region that clients may sign for, and base domains for BUCKET.DOMAIN addresses.
# region: us-east-1
# domains: [s3.example.com]

# Non-public addresses that event and replication targets may use.
# egress_allow: [10.20.0.0/16, 192.168.1.7]

# How long a node may be down before its shards are rebuilt elsewhere.
# down_out: 10m
