package efs

// preferences say which ids are given.
type preferences struct {
	ResourceIdPreference struct {
		ResourceIdType string
		Resources      []string
	}
}

func longIDs() (p preferences) {
	p.ResourceIdPreference.ResourceIdType, p.ResourceIdPreference.Resources = "LONG_ID", []string{"FILE_SYSTEM", "MOUNT_TARGET"}
	return p
}

func describePreferences(q *request) (any, error) { return longIDs(), q.may(q.op.name, "*", nil) }

func putPreferences(q *request) (any, error) {
	var in struct{ ResourceIdType string }
	err := q.may(q.op.name, "*", nil)
	if err == nil {
		err = q.body(&in)
	}
	if err == nil && in.ResourceIdType != "LONG_ID" {
		err = bad("All ids are long: ResourceIdType can only be LONG_ID.")
	}
	return longIDs(), err
}
