package config

// description documents one setting. It is the source of the flag's help text and of the
// setting's row in docs/reference/config.md. Both are Markdown without links.
type description struct {
	// summary starts in lower case and has no final period.
	summary string
	// details are further sentences, for the reference only.
	details string
	// unset says what applies when the value in [Default] is empty.
	unset string
}

// required is the [description.unset] of a setting that has no default.
const required = "required"

// descriptions has an entry for every [Key], by its path.
var descriptions = map[string]description{
	"name": {
		summary: "name of this node, unique in the cluster",
		details: "It cannot change after the node has joined.",
		unset:   "the host name when the node joins",
	},
	"zone": {
		summary: "failure domain of this node, such as a rack, room or site",
		details: "It cannot change after the node has joined.",
		unset:   "the zone named `" + DefaultZone + "`",
	},
	"dir": {
		summary: "directory for the node's identity, keys and metadata",
		details: "Put it on an SSD.",
		unset:   required,
	},
	"disks": {
		summary: "directory of a data disk; repeat it for each disk",
		details: "In the file, an item can also be a section with a capacity and a class.",
		unset:   "`DIR/disk`",
	},
	"format_empty_disks": {
		summary: "format every empty disk path at each start, for hosts with disposable disks",
		details: "Otherwise an empty path that once held a disk counts as a missing disk until `cairn disk replace`.",
	},
	"listen": {summary: "address to listen on for other nodes"},
	"advertise": {
		summary: "address that other nodes dial to reach this node",
		details: "Without a port it has that of `listen`.",
		unset:   "the host of `listen`, or else the address of the interface with the default route",
	},
	"s3": {summary: "address of S3 and the other AWS APIs; empty disables them"},
	"nbd": {
		summary: "address for NBD clients of volumes; empty disables it",
		details: "Without `nbd_tls`, an address with no host listens on 127.0.0.1 only.",
	},
	"files": {summary: "address for filesystem mounts; empty disables it"},
	"nfs": {
		summary: "address for NFS clients of filesystems; empty disables it",
		details: "Set `:2049` to serve other hosts. If port 2049 is in use, the node starts without NFS.",
	},
	"nfs_advertise": {summary: "host:port of the NFS load balancer, for printed mount commands and EFS mount targets"},
	"nfs_proxies":   {summary: "IP addresses and CIDR prefixes of NFS load balancers, which must send the PROXY protocol"},
	"admin": {
		summary: "address of the admin API; empty disables it",
		details: "Other hosts reach it with TLS.",
	},
	"peers": {
		summary: "host:port addresses of other nodes, for finding the cluster after addresses have changed",
		details: "One reachable node is enough. A DNS name may stand for several.",
	},
	"s3_tls.cert": {
		summary: "PEM certificate file that turns on HTTPS for S3",
		details: "SIGHUP reloads it.",
	},
	"s3_tls.key": {summary: "PEM private key file of the S3 certificate"},
	"admin_tls.cert": {
		summary: "PEM certificate file for the admin API",
		details: "SIGHUP reloads it.",
		unset:   "a certificate from the cluster's CA",
	},
	"admin_tls.key": {summary: "PEM private key file of the admin API's certificate"},
	"admin_http":    {summary: "must be `deny`: other hosts need TLS for the admin API", unset: "`deny`"},
	"nbd_tls.auto": {
		summary: "require TLS and client certificates for NBD, with a server certificate issued by the cluster",
		details: "Use either this or `nbd_tls.cert` and `nbd_tls.key`.",
	},
	"nbd_tls.cert": {
		summary: "PEM certificate file that turns on TLS and client certificates for NBD",
		details: "SIGHUP reloads it.",
	},
	"nbd_tls.key": {summary: "PEM private key file of the NBD certificate"},
	"nbd_tls.clients": {
		summary: "PEM file of further CAs whose NBD client certificates are accepted",
		details: "Certificates from `cairn volume certificate` are always accepted.",
	},
	"nbd_tls_if_new": {
		summary: "Turn on `nbd_tls.auto` only for a node that `cairn server` created with this setting",
		details: "With `--token-dir`, a new node follows its cluster. The Compose files of 0.3.0 use it; prefer `nbd_tls.auto`.",
	},
	"local_users": {
		summary: "names or IDs of further users of this host who may use NBD without TLS, NFS, and the admin API of `cairn dev`",
		details: "Each gets every volume without credentials. Root and the user who runs the node are always admitted.",
	},
	"acknowledge_no_tls": {
		summary: "listeners that other hosts are meant to reach without TLS: `nbd`, `s3` or both",
		details: "Status and `cairn doctor` then report no condition for them. It does not change who has access.",
	},
	"region": {
		summary: "region name that AWS clients must sign requests for",
		unset:   "any; the cluster's own is `us-east-1`",
	},
	"domains": {
		summary: "base domains for virtual-hosted bucket addresses (BUCKET.DOMAIN)",
		details: "`BUCKET.localhost` needs no setting.",
	},
	"bucket": {
		summary: "buckets to create for the root account at the start, unless they exist",
		details: "Only the node that bootstrapped the cluster creates them.",
	},
	"memory": {
		summary: "memory that buffers and caches are sized for, at least `512MiB`",
		unset:   "the cgroup's limit, or a quarter of the machine",
	},
	"reject_signature_v2": {summary: "accept only Signature Version 4 for S3"},
	"trusted_proxies": {
		summary: "IP addresses and CIDR prefixes of reverse proxies whose X-Forwarded-For, -Proto and -Host headers are believed",
	},
	"egress_allow": {
		summary: "non-public IP addresses and CIDR prefixes that event and replication targets may use",
		details: "Public addresses are always allowed.",
	},
	"encryption.default": {
		summary: "encryption of an object when neither the request nor the bucket specifies any: `sse-s3` or `none`",
	},
	"encryption.key_file": {
		summary: "file of root keys, one key of 64 hex digits per line",
		details: "With no root key configured, Cairn derives one from the cluster key.",
	},
	"encryption.vault_key": {
		summary: "URL of a Vault transit key to use as the root key",
		details: "Requires `encryption.vault_token_file`.",
	},
	"encryption.vault_token_file": {summary: "file that holds the token for the Vault transit key"},
	"encryption.lost_keys": {
		summary: "names of root keys that are lost for good",
		details: "A node that has none of the cluster's root keys creates no bucket or KMS key, unless this setting names them.",
	},
	"console.url": {
		summary: "public address of the console, to which browsers at the S3 address are sent",
		unset:   "this node's",
	},
	"console.s3_url": {
		summary: "public address of S3, for the console's share links and commands",
		unset:   "this node's",
	},
	"console.oidc_issuer": {
		summary: "URL of the OpenID Connect provider through which people sign in to the console",
		details: "Give all nodes the same values of `console`.",
	},
	"console.oidc_client_id":          {summary: "client ID of the console at that provider"},
	"console.oidc_client_secret_file": {summary: "file that holds the console's client secret, unless it is a public client"},
	"console.oidc_scopes":             {summary: "scopes to request besides `openid`", unset: "`email`"},
	"console.oidc_roles": {
		summary: "ARNs of the roles for people who sign in through the provider",
		details: "Each person gets the first role that trusts them.",
	},
	"backup.target": {
		summary: "directory or `s3://BUCKET/PREFIX` for scheduled metadata backups",
		details: "A bucket's credentials come from the environment or files of the AWS tools.",
	},
	"backup.endpoint": {summary: "URL of the S3 store for scheduled backups", unset: "that of the AWS tools"},
	"backup.interval": {summary: "time between scheduled backups"},
	"backup.keep":     {summary: "number of scheduled backups to keep"},
	"offsite.target": {
		summary: "directory or `s3://BUCKET/PREFIX` for off-site backups of the whole cluster",
		details: "Every node must reach it. A bucket's credentials come from the environment or files of the AWS tools.",
	},
	"offsite.endpoint":        {summary: "URL of the S3 store for off-site backups", unset: "that of the AWS tools"},
	"offsite.interval":        {summary: "time between off-site points"},
	"offsite.bandwidth":       {summary: "bytes a second that all nodes together send to the off-site target", unset: "no limit"},
	"offsite.verify_interval": {summary: "time between checks of the newest off-site point"},
	"offsite.keep_hourly":     {summary: "number of hours whose last off-site point is kept"},
	"offsite.keep_daily":      {summary: "number of days whose last off-site point is kept"},
	"offsite.keep_weekly":     {summary: "number of weeks whose last off-site point is kept"},
	"offsite.keep_monthly":    {summary: "number of months whose last off-site point is kept"},
	"bootstrap": {
		summary: "create a new cluster if the directory holds no node; for the first start of the first node only",
		details: "Pass it as a flag and keep it out of files. Only `cairn server` acts on it.",
	},
	"expect": {
		summary: "number of nodes that must join before a new cluster forms",
		details: "Read once, by the node that bootstraps.",
	},
	"meta_groups": {
		summary: "number of metadata Raft groups in a new cluster",
		details: "Read once, by the node that bootstraps.",
	},
	"nodes_per_meta_group": {
		summary: "number of nodes for which a growing cluster adds one metadata Raft group, or 0 to add none",
		details: "Large groups make it add up to four times as many. Give all nodes the same value.",
	},
	"ranges.size": {
		summary: "size of metadata above which a range of a bucket is split",
		details: "At least `16KiB`. Give all nodes the same values of `ranges`.",
	},
	"ranges.writes": {summary: "writes per second above which a range of a bucket is split; a group gives ranges away above a quarter of it"},
	"ranges.window": {
		summary: "how long a load must last before ranges are split or moved for it",
		details: "At least `1s`. Small ranges are merged after ten quiet windows.",
	},
	"one_zone": {
		summary: "zone that stores the ONEZONE_IA class in a new cluster",
		details: "Read once, when the cluster forms. Later, use `cairn apply --one-zone`.",
	},
	"new_buckets": {
		summary: "access defaults of new buckets: `private` disables ACLs and blocks public access, `classic` does neither",
		details: "`private` is what AWS does today; older programs may need `classic`.",
	},
	"max_provisioned_percent": {
		summary: "limit on the sizes of all volumes together, in percent of what the cluster can hold",
		details: "`0` is no limit. Give all nodes the same value.",
	},
	"down_out": {summary: "how long a node may be down before its shards and its Raft votes move to other nodes"},
	"scrub_interval": {
		summary: "period in which each disk reads and verifies all its data",
		details: "At least `1s`.",
	},
	"lifecycle_day": {
		summary: "length of a day in lifecycle and tiering rules; shorten it only for tests",
		details: "From `1s` to `24h`.",
	},
	"restore_time": {
		summary: "duration of a Standard restore from GLACIER; other tiers scale in AWS's proportions",
		details: "From `1ms` to `24h`.",
	},
	"log_level": {summary: "lowest level to log: `debug`, `info`, `warn` or `error`"},
	"otlp":      {summary: "host:port of an OpenTelemetry collector for traces (OTLP over gRPC, without TLS)"},
}

// renamed has the current name of each key and variable that no longer exists.
var renamed = map[string]string{"found": "bootstrap", "CAIRN_FOUND": "CAIRN_BOOTSTRAP"}
