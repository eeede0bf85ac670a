package iamapi

import (
	"maps"
	"sync"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// Service is the name that requests are signed for.
const Service = "iam"

const namespace = "https://iam.amazonaws.com/doc/2010-05-08/"

// API is an http.Handler.
type API struct {
	*query.Handler
	names store.Names
	iam   *iam.Service
	turns sync.Map // by canonical id, a chan struct{} that is full while a change of the account runs
}

// New returns the API over the registry that cfg.IAM reads. It also serves more, operations
// of IAM that other packages implement and authorize.
func New(cfg access.Config, names store.Names, more map[string]query.Operation) (a *API, err error) {
	a = &API{names: names, iam: cfg.IAM}
	operations := a.operations()
	maps.Copy(operations, more)
	for name, op := range operations {
		if !onlyReads(name) {
			operations[name] = op.After(a.confirmCaller)
		}
	}
	cfg.Service, cfg.Global = Service, true
	if a.Handler, err = query.New(cfg, &query.API{Namespace: namespace, Operations: operations, Errors: wordError}); err != nil {
		return nil, err
	}
	return a, nil
}

// operations is the table of all that is served.
func (a *API) operations() map[string]query.Operation {
	all := map[string]query.Operation{
		"CreateUser": writes(a, createUser), "GetUser": reads(a, getUser), "ListUsers": reads(a, listUsers),
		"UpdateUser": writesOne(a, users, updateUser), "DeleteUser": writesOne(a, users, deleteUser),

		"CreateGroup": writes(a, createGroup), "GetGroup": readsOne(a, groups, getGroup), "ListGroups": reads(a, listGroups),
		"UpdateGroup": writesOne(a, groups, updateGroup), "DeleteGroup": writesOne(a, groups, deleteGroup), "ListGroupsForUser": readsOne(a, users, listGroupsForUser),
		"AddUserToGroup": writes(a, addUserToGroup), "RemoveUserFromGroup": writes(a, removeUserFromGroup),

		"CreateRole": writes(a, createRole), "GetRole": readsOne(a, roles, getRole), "ListRoles": reads(a, listRoles),
		"UpdateRole": writes(a, updateRole), "UpdateRoleDescription": writes(a, updateRoleDescription),
		"UpdateAssumeRolePolicy": writesOne(a, roles, updateAssumeRolePolicy), "DeleteRole": writesOne(a, roles, deleteRole),

		"CreatePolicy": writes(a, createPolicy), "GetPolicy": readsOne(a, policies, getPolicy), "ListPolicies": reads(a, listPolicies),
		"DeletePolicy": writesOne(a, policies, deletePolicy), "ListEntitiesForPolicy": readsOne(a, policies, listEntitiesForPolicy),
		"CreatePolicyVersion": writesOne(a, policies, createPolicyVersion), "GetPolicyVersion": reads(a, getPolicyVersion),
		"ListPolicyVersions": readsOne(a, policies, listPolicyVersions), "DeletePolicyVersion": writes(a, deletePolicyVersion),
		"SetDefaultPolicyVersion": writes(a, setDefaultPolicyVersion),

		"CreateAccessKey": writes(a, createAccessKey), "ListAccessKeys": reads(a, listAccessKeys),
		"UpdateAccessKey": writes(a, updateAccessKey), "DeleteAccessKey": writes(a, deleteAccessKey),
		"GetAccessKeyLastUsed": reads(a, getAccessKeyLastUsed),

		"CreateVirtualMFADevice": writes(a, createVirtualMFADevice), "ListVirtualMFADevices": reads(a, listVirtualMFADevices),
		"DeleteVirtualMFADevice": writesOne(a, devices, deleteVirtualMFADevice), "ListMFADevices": reads(a, listMFADevices),
		"EnableMFADevice": writes(a, enableMFADevice), "ResyncMFADevice": writes(a, resyncMFADevice),
		"DeactivateMFADevice": writes(a, deactivateMFADevice),

		"CreateInstanceProfile": writes(a, createInstanceProfile), "GetInstanceProfile": readsOne(a, profiles, getInstanceProfile),
		"ListInstanceProfiles": reads(a, listInstanceProfiles), "ListInstanceProfilesForRole": readsOne(a, roles, listInstanceProfilesForRole),
		"DeleteInstanceProfile": writesOne(a, profiles, deleteInstanceProfile), "AddRoleToInstanceProfile": writesOne(a, profiles, addRoleToInstanceProfile),
		"RemoveRoleFromInstanceProfile": writesOne(a, profiles, removeRoleFromInstanceProfile),

		"CreateAccountAlias": writes(a, createAccountAlias), "ListAccountAliases": reads(a, listAccountAliases),
		"DeleteAccountAlias": writes(a, deleteAccountAlias), "GetAccountSummary": reads(a, getAccountSummary),
		"GetAccountAuthorizationDetails": reads(a, getAccountAuthorizationDetails),

		"SimulatePrincipalPolicy": reads(a, simulatePrincipalPolicy), "SimulateCustomPolicy": reads(a, simulateCustomPolicy),

		"GetLoginProfile": reads(a, noLoginProfile), "DeleteLoginProfile": reads(a, noLoginProfile),
		"ListSSHPublicKeys": reads(a, listSSHPublicKeys), "ListSigningCertificates": reads(a, listSigningCertificates),
		"ListServiceSpecificCredentials": reads(a, listServiceSpecificCredentials),
	}
	for _, k := range []*kind{users, groups, roles} {
		all["Put"+k.title+"Policy"] = writesOne(a, k, k.putInline)
		all["Get"+k.title+"Policy"] = reads(a, k.getInline)
		all["List"+k.title+"Policies"] = readsOne(a, k, k.listInline)
		all["Delete"+k.title+"Policy"] = writes(a, k.deleteInline)
		all["Attach"+k.title+"Policy"] = writes(a, k.attach)
		all["Detach"+k.title+"Policy"] = writes(a, k.detach)
		all["ListAttached"+k.title+"Policies"] = readsOne(a, k, k.listAttached)
	}
	for _, k := range []*kind{users, roles} {
		all["Put"+k.title+"PermissionsBoundary"] = writes(a, k.putBoundary)
		all["Delete"+k.title+"PermissionsBoundary"] = writesOne(a, k, k.deleteBoundary)
	}
	for _, k := range []*kind{users, roles, policies, profiles, devices} {
		all["Tag"+k.title] = writes(a, k.tag)
		all["Untag"+k.title] = writes(a, k.untag)
		all["List"+k.title+"Tags"] = readsOne(a, k, k.listTags)
	}
	return all
}
