package admin

import "github.com/cairn-storage/cairn/blockapi/permit"

// The routes in this file end a link between two resources, and name only one of them.

const actionDetach = "ec2:DetachVolume"

// onDisconnectedVolume needs the detachment from every host that the volume is attached to.
func onDisconnectedVolume(c *check) error {
	v, err := c.volume()
	if err != nil {
		return err
	}
	region := c.region
	if err := c.askEC2(actionDetach, permit.Volume(region, v)); err != nil {
		return err
	}
	for _, a := range v.Attachments {
		if err := c.askEC2(actionDetach, permit.Instance(region, v.User, a.Host)); err != nil {
			return err
		}
	}
	return nil
}

// onEndedReplication needs the action on the source, as EFS does, also if the path names the replica.
func onEndedReplication(c *check) error {
	files, f, err := c.filesystem()
	if err != nil {
		return err
	}
	if err := c.askEFS(f, "", c.action); err != nil {
		return err
	}
	source, _, _, err := files.Replicated(c.ctx, f)
	if err != nil || source == nil || source.ID() == f.ID() {
		return err
	}
	return c.askEFS(source, "", c.action)
}
