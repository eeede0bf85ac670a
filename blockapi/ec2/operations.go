package ec2

// operations are the actions that there are, in the order of docs/reference/compat-ec2.md.
var operations = map[string]func(*request) (result, error){
	"CreateVolume":                 createVolume,
	"CopyVolumes":                  copyVolumes,
	"DeleteVolume":                 deleteVolume,
	"DescribeVolumes":              describeVolumes,
	"DescribeVolumeStatus":         describeVolumeStatus,
	"DescribeVolumeAttribute":      describeVolumeAttribute,
	"ModifyVolumeAttribute":        modifyVolumeAttribute,
	"EnableVolumeIO":               enableVolumeIO,
	"ModifyVolume":                 modifyVolume,
	"DescribeVolumesModifications": describeVolumesModifications,
	"AttachVolume":                 attachVolume,
	"DetachVolume":                 detachVolume,

	"CreateSnapshot":            createSnapshot,
	"CreateSnapshots":           createSnapshots,
	"CopySnapshot":              copySnapshot,
	"DeleteSnapshot":            deleteSnapshot,
	"DescribeSnapshots":         describeSnapshots,
	"DescribeSnapshotAttribute": describeSnapshotAttribute,
	"ModifySnapshotAttribute":   modifySnapshotAttribute,
	"ResetSnapshotAttribute":    resetSnapshotAttribute,

	"EnableSnapshotBlockPublicAccess":   enablePublicBlock,
	"DisableSnapshotBlockPublicAccess":  disablePublicBlock,
	"GetSnapshotBlockPublicAccessState": getPublicAccess,

	"LockSnapshot":            lockSnapshot,
	"UnlockSnapshot":          unlockSnapshot,
	"DescribeLockedSnapshots": describeLockedSnapshots,

	"ModifySnapshotTier":         modifySnapshotTier,
	"RestoreSnapshotTier":        restoreSnapshotTier,
	"DescribeSnapshotTierStatus": describeSnapshotTierStatus,

	"ListVolumesInRecycleBin":       listVolumesInRecycleBin,
	"RestoreVolumeFromRecycleBin":   restoreVolumeFromRecycleBin,
	"ListSnapshotsInRecycleBin":     listSnapshotsInRecycleBin,
	"RestoreSnapshotFromRecycleBin": restoreSnapshotFromRecycleBin,

	"EnableFastSnapshotRestores":   enableFastSnapshotRestores,
	"DisableFastSnapshotRestores":  disableFastSnapshotRestores,
	"DescribeFastSnapshotRestores": describeFastSnapshotRestores,

	"GetEbsEncryptionByDefault":     encryptionByDefault,
	"DisableEbsEncryptionByDefault": setEncryptionByDefault(false),
	"EnableEbsEncryptionByDefault":  setEncryptionByDefault(true),
	"GetEbsDefaultKmsKeyId":         getDefaultKey,
	"ModifyEbsDefaultKmsKeyId":      modifyDefaultKey,
	"ResetEbsDefaultKmsKeyId":       resetDefaultKey,

	"CreateTags":   createTags,
	"DeleteTags":   deleteTags,
	"DescribeTags": describeTags,

	"DescribeAvailabilityZones": describeAvailabilityZones,
	"DescribeRegions":           describeRegions,
	"DescribeInstances":         describeInstances,

	"CreateClientCertificate": createClientCertificate,
}
