package client

import (
	"context"
	"time"
)

// ListVolumes returns all volumes, including those in the recycle bin.
func (c *Client) ListVolumes(ctx context.Context) ([]Volume, error) {
	return list[Volume](ctx, c, newRequest("GET /v1/volumes"))
}

// CreateVolume creates a volume in the root account.
func (c *Client) CreateVolume(ctx context.Context, req CreateVolumeRequest) (*Volume, error) {
	return fetch[Volume](ctx, c, newRequest("POST /v1/volumes").json(req))
}

// GetVolume returns a volume with its connections. Here and in the other calls on
// volumes, volume is a name or an ID.
func (c *Client) GetVolume(ctx context.Context, volume string) (*Volume, error) {
	return fetch[Volume](ctx, c, newRequest("GET /v1/volumes/{volume}", volume))
}

// UpdateVolume changes the size, type or performance of a volume.
func (c *Client) UpdateVolume(ctx context.Context, volume string, update VolumeUpdate) (*Volume, error) {
	return fetch[Volume](ctx, c, newRequest("PATCH /v1/volumes/{volume}", volume).json(update))
}

// DeleteVolume deletes a volume or moves it to the recycle bin.
func (c *Client) DeleteVolume(ctx context.Context, volume string, opts DeleteVolumeOptions) error {
	return c.exec(ctx, newRequest("DELETE /v1/volumes/{volume}", volume).param("keep_days", opts.KeepDays).param("force", opts.Force))
}

// RestoreVolume takes a volume out of the recycle bin.
func (c *Client) RestoreVolume(ctx context.Context, volume string) error {
	return c.exec(ctx, newRequest("POST /v1/volumes/{volume}/restore", volume))
}

// RevertVolume reverts a volume that has no attachments or clients to one of its snapshots. It
// returns a new snapshot of the state before the revert.
func (c *Client) RevertVolume(ctx context.Context, volume string, req RevertVolumeRequest) (*Snapshot, error) {
	return fetch[Snapshot](ctx, c, newRequest("POST /v1/volumes/{volume}/revert", volume).json(req))
}

// DisconnectVolume closes the connections of all clients of a volume.
func (c *Client) DisconnectVolume(ctx context.Context, volume string) error {
	return c.exec(ctx, newRequest("POST /v1/volumes/{volume}/disconnect", volume))
}

// GetReservations returns the persistent reservations of a volume.
func (c *Client) GetReservations(ctx context.Context, volume string) (*Reservations, error) {
	return fetch[Reservations](ctx, c, newRequest("GET /v1/volumes/{volume}/reservations", volume))
}

// UpdateReservations performs a reservation action on behalf of a host.
func (c *Client) UpdateReservations(ctx context.Context, volume string, req ReservationRequest) (*Reservations, error) {
	return fetch[Reservations](ctx, c, newRequest("POST /v1/volumes/{volume}/reservations", volume).json(req))
}

// GetVolumeContent reports whether a volume holds any data. It reads as the given host, which
// matters if the volume is reserved.
func (c *Client) GetVolumeContent(ctx context.Context, volume, host string) (*VolumeContent, error) {
	return fetch[VolumeContent](ctx, c, newRequest("GET /v1/volumes/{volume}/content", volume).param("host", host))
}

// CreateVolumeCertificate issues an NBD client certificate that stands for the credentials that
// signed the request. With the node's token, it stands for the root account's root user.
func (c *Client) CreateVolumeCertificate(ctx context.Context, req VolumeCertificateRequest) (*VolumeCertificate, error) {
	return fetch[VolumeCertificate](ctx, c, newRequest("POST /v1/volume-certificates").json(req))
}

// VolumeContent is the result of [Client.GetVolumeContent].
type VolumeContent struct {
	Blank bool `json:"blank"` // no block is allocated, counting every acknowledged write
}

// VolumeCertificateRequest describes a new NBD client certificate.
type VolumeCertificateRequest struct {
	PublicKey []byte `json:"public_key"` // a SubjectPublicKeyInfo
}

// VolumeCertificate is an NBD client certificate, which is valid for 30 days.
type VolumeCertificate struct {
	Certificate string `json:"certificate"` // PEM
	Authorities string `json:"authorities"` // PEM; they authenticate the nodes
}

// Volume is a block device.
type Volume struct {
	ID       string `json:"id"`
	Name     string `json:"name,omitempty"`
	Account  string `json:"account"`            // the owner's name, or its canonical ID if the account is gone
	State    string `json:"state"`              // available, in-use, creating, error or recoverable (in the recycle bin)
	Progress int    `json:"progress,omitempty"` // percent copied, in state creating
	Problem  string `json:"problem,omitempty"`  // the cause of state error
	// Impaired means that recent writes may have been lost. It stays set until an
	// operator confirms that the volume was checked.
	Impaired bool `json:"impaired"`

	SizeGiB       uint32     `json:"size_gib"`
	Type          string     `json:"type"`
	IOPS          uint64     `json:"iops"`
	ThroughputMiB uint64     `json:"throughput_mib"` // per second
	DataBytes     int64      `json:"data_bytes"`     // excluding zero ranges
	StoredBytes   int64      `json:"stored_bytes"`   // for the volume and its snapshots
	Snapshots     uint32     `json:"snapshots"`
	Source        string     `json:"source,omitempty"` // the snapshot that it was created from
	Zone          string     `json:"zone,omitempty"`
	Key           string     `json:"key,omitempty"` // the KMS key; empty if not encrypted
	Created       time.Time  `json:"created"`
	Until         *time.Time `json:"until,omitempty"`        // when the recycle bin deletes it
	ServingNode   string     `json:"serving_node,omitempty"` // set while it is in use

	// JournalNodes hold the replicas of its journal. Only GetVolume and UpdateVolume
	// set JournalNodes, Connections, NBDHosts, NBDByZone, Probes and Unanswered.
	JournalNodes []string           `json:"journal_nodes,omitempty"`
	Connections  []VolumeConnection `json:"clients,omitempty"`
	Attachments  []VolumeAttachment `json:"attachments"`
	Tags         map[string]string  `json:"tags"`
	NBD          string             `json:"nbd,omitempty"` // its NBD URL on the responding node
	// NBDHosts lists one host per zone that serves it on the same port, starting with
	// the host in NBD.
	NBDHosts []string `json:"nbd_hosts,omitempty"`
	// NBDByZone has the NBD addresses of the nodes that are up.
	NBDByZone map[string][]string `json:"nbd_by_zone,omitempty"`
	// Probes has, by host, the time since its `cairn volume map` was last heard from. A live one
	// is heard every second. Hosts that have been silent for minutes are left out.
	Probes map[string]Seconds `json:"probes_s,omitempty"`
	// Unanswered names the nodes that may serve the volume, but did not report its clients. Unless
	// it is empty, Connections and Probes do not prove that a host is gone.
	Unanswered []string `json:"unanswered_nodes,omitempty"`
}

// VolumeConnection is an NBD connection to a volume.
type VolumeConnection struct {
	Host    string    `json:"host"` // the client's name in reservations
	Address string    `json:"address"`
	User    string    `json:"user,omitempty"` // from the client's certificate
	Node    string    `json:"node"`           // the node that it is connected to
	Since   time.Time `json:"since"`
}

// VolumeAttachment records that a volume is attached to a host.
type VolumeAttachment struct {
	Host   string    `json:"host"`
	Device string    `json:"device"`
	Since  time.Time `json:"since"`
}

// CreateVolumeRequest describes a new volume. Zero fields take their values from the
// source or from the volume type.
type CreateVolumeRequest struct {
	Name          string            `json:"name,omitempty"`
	SizeGiB       uint32            `json:"size_gib,omitempty"`
	Type          string            `json:"type,omitempty"` // an EBS volume type, such as gp3, or unlimited
	IOPS          uint32            `json:"iops,omitempty"`
	ThroughputMiB uint32            `json:"throughput_mib,omitempty"` // per second
	Zone          string            `json:"zone,omitempty"`           // for policies and EC2; the data spans all zones
	From          string            `json:"from,omitempty"`           // a snapshot or volume to clone
	Encrypted     bool              `json:"encrypted,omitempty"`
	Key           string            `json:"key,omitempty"`          // a KMS key's alias or ID; empty means the default key
	NewDataKey    bool              `json:"new_data_key,omitempty"` // copy the source's data instead of sharing it
	Tags          map[string]string `json:"tags,omitempty"`
	// Token, of up to 64 bytes, makes retries safe: requests with the same token and name create
	// one volume, even if a node fails midway. Once it has its name, they fail with [KindExists].
	Token string `json:"token,omitempty"`
}

// VolumeUpdate changes a volume. Zero fields are not changed.
type VolumeUpdate struct {
	SizeGiB       uint32 `json:"size_gib,omitempty"`
	Type          string `json:"type,omitempty"`
	IOPS          uint32 `json:"iops,omitempty"`
	ThroughputMiB uint32 `json:"throughput_mib,omitempty"` // per second
}

// RevertVolumeRequest names the snapshot that a volume is reverted to.
type RevertVolumeRequest struct {
	Snapshot string `json:"snapshot"` // the name or ID of one of the volume's snapshots
	// Token, of up to 64 bytes, makes retries safe: requests with the same token revert once, for
	// as long as both snapshots exist.
	Token string `json:"token,omitempty"`
}

// DeleteVolumeOptions are the options of [Client.DeleteVolume].
type DeleteVolumeOptions struct {
	KeepDays uint32 // days in the recycle bin; retention rules also apply
	Force    bool   // delete it even if clients are connected; it must still be detached
}

// Reservations is the state that controls which hosts may use a shared volume.
type Reservations struct {
	Generation uint32       `json:"generation"`     // counts changes of the registrations
	Type       string       `json:"type,omitempty"` // empty if the volume is not reserved
	Hosts      []Registrant `json:"hosts"`
}

// Registrant is a host that has registered a reservation key.
type Registrant struct {
	Host  string `json:"host"`
	Key   string `json:"key"`   // hexadecimal, with the prefix 0x
	Holds bool   `json:"holds"` // it holds the reservation
}

// ReservationRequest is a reservation action. Keys are 64-bit numbers, in decimal or
// with the prefix 0x.
type ReservationRequest struct {
	Action   string `json:"step"` // register, unregister, replace, acquire, preempt, release or clear
	Host     string `json:"host"`
	Key      string `json:"key"`
	OtherKey string `json:"other,omitempty"` // the new key for replace, or the key to preempt
	// Type is write-exclusive or exclusive-access, optionally followed by
	// -registrants-only or -all-registrants.
	Type string `json:"type,omitempty"`
}
