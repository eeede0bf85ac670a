package iamapi

import (
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// common is what all entities show. Lists leave out their tags.
type common struct {
	Path, Arn  string
	CreateDate time.Time
	Tags       []tag `query:",omitempty"`
}

func (e *entity) common() common { return common{Path: e.Path, Arn: e.arn, CreateDate: e.Created} }

type boundaryView struct{ PermissionsBoundaryType, PermissionsBoundaryArn string }

func (e *entity) boundaryView() *boundaryView {
	if e.Boundary == "" {
		return nil
	}
	return &boundaryView{"Policy", e.Boundary}
}

type userView struct {
	UserName, UserId string
	common
	PermissionsBoundary *boundaryView
}

func userSummary(u *entity) userView {
	return userView{UserName: u.Name, UserId: u.ID, common: u.common()}
}

func wholeUser(u *entity) userView {
	v := userSummary(u)
	v.Tags, v.PermissionsBoundary = tagList(u.Tags), u.boundaryView()
	return v
}

// rootView shows the account's root as a user, which at AWS has no name and no path.
func (c *call) rootView() userView {
	return userView{UserId: c.accountID, common: common{Arn: iam.RootARN(c.accountID), CreateDate: timeOf(c.account.Created)}}
}

func timeOf(t store.Time) time.Time { return time.UnixMilli(int64(t)).UTC().Truncate(time.Second) }

type createUserInput struct {
	UserName string `valid:"required,max=64" pattern:"[\\w+=,.@-]+"`
	creation
	PermissionsBoundary string `valid:"min=20,max=2048" pattern:"[!-~]+"`
}

type userOutput struct{ User userView }

func createUser(c *call, in *createUserInput) (*userOutput, error) {
	u, err := c.create(users, in.UserName, in.creation, in.PermissionsBoundary)
	if err != nil {
		return nil, err
	}
	return &userOutput{wholeUser(u)}, c.add(u)
}

func getUser(c *call, in *subject) (*userOutput, error) {
	switch u, err := c.openOwner(in); {
	case err != nil:
		return nil, err
	case u == nil:
		return &userOutput{c.rootView()}, nil
	default:
		return &userOutput{wholeUser(u)}, nil
	}
}

type usersOutput struct {
	Users []userView
	paged
}

func listUsers(c *call, in *listing) (*usersOutput, error) {
	views, end, err := list(c, users, in, userSummary)
	return &usersOutput{views, end}, err
}

type updateUserInput struct {
	subject
	NewPath     string `valid:"max=512" pattern:"/|/[!-~]+/"`
	NewUserName string `valid:"max=64" pattern:"[\\w+=,.@-]+"`
}

// updateUser keeps the user's id, so its keys and devices and the policies that are bound to it
// go along.
func updateUser(c *call, u *entity, in *updateUserInput) (*none, error) {
	if err := c.move(u, in.NewPath, in.NewUserName); err != nil {
		return nil, err
	}
	for _, k := range c.accessKeys(u) {
		k.User = u.Name
		c.saveKey(k)
	}
	for _, d := range c.devicesOf(u) {
		d.device.User = u.Name
		c.save(d)
	}
	return nil, nil
}

func deleteUser(c *call, u *entity, _ *subject) (*none, error) {
	switch {
	case len(u.user.Groups) > 0:
		return nil, deleteConflict("Cannot delete entity, must remove users from group first.")
	case len(c.accessKeys(u)) > 0:
		return nil, deleteConflict("Cannot delete entity, must delete access keys first.")
	case len(c.devicesOf(u)) > 0:
		return nil, deleteConflict("Cannot delete entity, must delete MFA device first.")
	}
	return nil, c.removeHolder(u)
}

// Cairn's users have no passwords, SSH keys, certificates or credentials of single services.
// Tools that take a user apart, such as Terraform, ask for each, and are told so.

func noLoginProfile(c *call, in *subject) (*none, error) {
	if _, err := c.openOwner(in); err != nil {
		return nil, err
	}
	return nil, noSuchEntity("Login Profile for User %s cannot be found.", in.UserName)
}

type sshKeysOutput struct {
	SSHPublicKeys []none
	paged
}

func listSSHPublicKeys(c *call, in *subject) (*sshKeysOutput, error) {
	_, err := c.openOwner(in)
	return &sshKeysOutput{}, err
}

type certificatesOutput struct {
	Certificates []none
	paged
}

func listSigningCertificates(c *call, in *subject) (*certificatesOutput, error) {
	_, err := c.openOwner(in)
	return &certificatesOutput{}, err
}

type serviceCredentialsOutput struct{ ServiceSpecificCredentials []none }

func listServiceSpecificCredentials(c *call, in *subject) (*serviceCredentialsOutput, error) {
	_, err := c.openOwner(in)
	return &serviceCredentialsOutput{}, err
}
