package policy

import (
	"slices"
	"strings"
)

// vocabulary has the condition keys of Cairn's services, in lower case and by their namespace. A key
// that ends with "*" stands for a family. A key must be listed here before a policy can test it.
//
// In each entry, the first list has the keys that Cairn sets. The second has the keys of features
// that Cairn lacks, such as VPCs, organizations and instance types. No request has these, as on AWS
// when the feature is not used.
// Source: https://docs.aws.amazon.com/service-authorization/latest/reference/
var vocabulary = map[string][]string{
	"aws": names(`calledvia calledviafirst calledvialast currenttime epochtime federatedprovider multifactorauthage
		multifactorauthpresent principalaccount principalarn principalisawsservice principalservicename principalservicenameslist
		principaltag/* principaltype referer requestedregion requesttag/* resourceaccount resourcetag/* securetransport sourceaccount
		sourcearn sourceidentity sourceip tagkeys tokenissuetime useragent userid username viaawsmcpservice viaawsservice`,
		`assumedroot calledviaawsmcp chatbotsourcearn ec2instancesourceprivateipv4 ec2instancesourcevpc ismcpserviceaction principalorgid
		principalorgmasteraccountid principalorgpaths resourceorgid resourceorgpaths sourceorgid sourceorgpaths sourceowner
		sourcevpc sourcevpcarn sourcevpce vpceaccount vpceorgid vpceorgpaths vpcsourceip`),

	"iam": names(`associatedresourcearn passedtoservice permissionsboundary policyarn resourcetag/*`,
		`accountpropertynamespaces awsservicename certificateauthorityaccount delegationduration delegationrequestowner
		enableidentitycenterassociation enableidentitypropagation fido-certification fido-fips-140-2-certification
		fido-fips-140-3-certification notificationchannel organizationspolicyid registersecuritykey requestidentitycenterinstancearn
		requestsigninsessionduration resourceidentitycenterinstancearn roletemplatearn servicespecificcredentialagedays
		servicespecificcredentialservicename templatearn workloadidentity*`),

	"sts": names(`durationseconds externalid roleauthorizedbyidp rolesessionname sourceidentity transitivetagkeys`,
		`awsservicename identitytokenaudience identitytokenscope requestcontext/* requestcontextproviders signingalgorithm subjectmode
		taskpolicyarn tokentype`),

	"saml": names(`aud cn commonname doc eduorghomepageuri eduorgidentityauthnpolicyuri eduorglegalname eduorgsuperioruri
		eduorgwhitepagesuri edupersonaffiliation edupersonassurance edupersonentitlement edupersonnickname edupersonorgdn
		edupersonorgunitdn edupersonprimaryaffiliation edupersonprimaryorgunitdn edupersonprincipalname edupersonscopedaffiliation
		edupersontargetedid givenname iss mail name namequalifier organizationstatus primarygroupsid sub sub_type surname uid
		x500uniqueidentifier`, ``),

	"kms": names(`bypasspolicylockoutsafetycheck calleraccount customermasterkeyspec customermasterkeyusage encryptionalgorithm
		encryptioncontext:* encryptioncontextkeys grantconstrainttype granteeprincipal grantisforawsresource grantoperations keyorigin
		keyspec keyusage multiregion policyname reencryptonsamekey requestalias resourcealiases retiringprincipal rotationperiodindays
		schedulekeydeletionpendingwindowindays viaservice`,
		`datakeypairspec encapsulationalgorithm expirationmodel grantconstraintsourcearn granteeserviceprincipal keyagreementalgorithm
		macalgorithm messagetype multiregionkeytype primaryregion recipientattestation:* replicaregion retiringserviceprincipal
		signingalgorithm validto wrappingalgorithm wrappingkeyspec`),

	"s3": names(`authtype buckettag/* delimiter existingobjecttag/* if-match if-none-match locationconstraint max-keys
		object-lock-legal-hold object-lock-mode object-lock-remaining-retention-days object-lock-retain-until-date
		objectcreationoperation prefix requestobjecttag/* requestobjecttagkeys resourceaccount signatureage signatureversion tlsversion
		versionid x-amz-acl x-amz-content-sha256 x-amz-copy-source x-amz-grant-full-control x-amz-grant-read x-amz-grant-read-acp
		x-amz-grant-write x-amz-grant-write-acp x-amz-metadata-directive x-amz-object-ownership x-amz-server-side-encryption
		x-amz-server-side-encryption-aws-kms-key-id x-amz-server-side-encryption-customer-algorithm x-amz-storage-class
		x-amz-website-redirect-location`,
		`accessgrantscope accessgrantsinstancearn accessgrantslocationscope accesspointnetworkorigin accesspointtag/* annotation-prefix
		dataaccesspointaccount dataaccesspointarn deliverysourcearn destinationregion isreplicationpauserequest logtype
		max-annotation-results object-lock-event-hold object-lock-event-hold-duration-days resourcearnbeingauthorized
		x-amz-bucket-namespace x-amz-object-annotation-directive x-amz-object-if-match`),

	"ec2": names(`add/group add/userid availabilityzone availabilityzoneid createaction encrypted instanceid owner parentsnapshot
		parentvolume region remove/group remove/userid resourcetag/* snapshotid snapshottime volumeid volumeiops volumesize
		volumethroughput volumetype`,
		`acceptervpc allocationid associatepublicipaddress authenticationtype authorizedservice authorizeduser autoplacement
		bootmodeoverride capacityreservationfleet clientrootcertificatechainarn cloudwatchloggrouparn cloudwatchlogstreamarn
		commitmentduration cpuoptionsamdsevsnp createdate destinationcapacityreservationid dhcpoptionsid directoryarn domain
		dpdtimeoutseconds ebsoptimized elasticgputype enddate enddatetype ephemeralstorage fisactionid fistargetarns
		futurecapacityspecification gatewaytype hostrecovery ikeversions imageid imagetype imagewatermarkkeys insidetunnelcidr
		insidetunnelipv6cidr instanceautorecovery instancebandwidthweighting instancecount instancemarkettype instancematchcriteria
		instancemetadatatags instanceplatform instanceprofile instancetype internetgatewayid interruptiblecapacityreservationid
		interruptiontype ipamprefixlistresolvertargetid ipv4ipampoolid ipv6ipampoolid isinterruptible islaunchtemplateresource
		keypairname keypairtype launchtemplate location managedresourceoperator metadatahttpendpoint metadatahttpputresponsehoplimit
		metadatahttptokens networkaclid networkinterfaceid newinstanceprofile outpostarn permission phase1dhgroup
		phase1encryptionalgorithms phase1integrityalgorithms phase1lifetimeseconds phase2dhgroup phase2encryptionalgorithms
		phase2integrityalgorithms phase2lifetimeseconds placementgroup placementgroupname placementgroupstrategy productcode public
		publicipaddress quantity rekeyfuzzpercentage rekeymargintimeseconds replaywindowsizepackets requestervpc
		reservedinstancesofferingtype roledelivery rootdevicetype routetableid routingtype samlproviderarn securitygroupid
		servercertificatearn snapshotcooloffperiod snapshotlockduration sourceavailabilityzone sourcecapacityreservationid
		sourceinstancearn sourceoutpostarn subnet subnetid targetinstancecount tenancy transitgatewayattachmentid
		transitgatewayconnectpeerid transitgatewayid transitgatewaymeteringpolicyid transitgatewaymulticastdomainid
		transitgatewaypolicytableid transitgatewayroutetableannouncementid transitgatewayroutetableid vpc vpcemultiregion
		vpceprivatednspreference vpceprivatednsspecifieddomains vpceservicename vpceserviceowner vpceserviceprivatednsname
		vpceserviceregion vpcesupportedregion vpcid vpcpeeringconnectionid`),

	"ebs": names(`description parentsnapshot volumesize`, ``),
	"elasticfilesystem": names(`accessedviamounttarget accesspointarn createaction encrypted`,
		`accessedviaregionalendpoint`),
	"cloudwatch": names(`alarmactions namespace`,
		`alarmtagspropagationenabled hasaccessgrant requestinsightruleloggroups requestmanagedresourcearns resourcearn`),

	// These have no keys. The last two are MinIO's.
	"cloudtrail": nil, "cairn": nil, "jwt": nil, "ldap": nil,
}

// unsupportedKeys are the keys that AWS sets for actions that Cairn has, while Cairn does not. A
// statement may test one only if it is about none of those actions.
var unsupportedKeys = map[string][]string{
	"ec2:attribute":                {"ec2:ModifyVolume", "ec2:ModifyVolumeAttribute", "ec2:ModifySnapshotAttribute", "ec2:ResetSnapshotAttribute"},
	"ec2:attribute/*":              {"ec2:ModifyVolume", "ec2:ModifyVolumeAttribute", "ec2:ModifySnapshotAttribute"},
	"ec2:kmskeyid":                 {"ec2:CreateVolume"},
	"ec2:volumeinitializationrate": {"ec2:CreateVolume"},

	"iam:requestidentityproviderissuers":  {"iam:CreateOpenIDConnectProvider", "iam:CreateSAMLProvider", "iam:UpdateSAMLProvider"},
	"iam:resourceidentityproviderissuers": {"iam:DeleteOpenIDConnectProvider", "iam:DeleteSAMLProvider", "iam:UpdateSAMLProvider"},

	"kms:trailingdayswithoutkeyusage": {"kms:DisableKey", "kms:ScheduleKeyDeletion"},

	"s3:existingjoboperation":              {"s3:UpdateJobPriority", "s3:UpdateJobStatus"},
	"s3:existingjobpriority":               {"s3:UpdateJobPriority", "s3:UpdateJobStatus"},
	"s3:jobsuspendedcause":                 {"s3:UpdateJobStatus"},
	"s3:requestjoboperation":               {"s3:CreateJob"},
	"s3:requestjobpriority":                {"s3:CreateJob", "s3:UpdateJobPriority"},
	"s3:inventoryaccessibleoptionalfields": {"s3:PutInventoryConfiguration"},
}

// foreignCallerKeys are keys of other AWS services that describe the caller, so that a statement about
// any action may test them. No request has them.
var foreignCallerKeys = strings.Fields(`codebuild:buildarn codebuild:projectarn glue:credentialissuingservice glue:roleassumedby
	identitystore:* lambda:sourcefunctionarn ssm:sourceinstancearn graph.facebook.com:* www.amazon.com:*`)

// The keys of an identity provider that stay with a session. The others exist only for the trust policy.
var (
	sessionClaims = []string{"amr", "aud", "email", "oaud", "sub"}
	sessionSAML   = []string{"namequalifier", "sub", "sub_type"}
)

// trustActions are all that a trust policy is asked.
var trustActions = []string{
	"sts:AssumeRole", "sts:AssumeRoleWithSAML", "sts:AssumeRoleWithWebIdentity", "sts:SetContext", "sts:SetSourceIdentity", "sts:TagSession",
}

func names(set, absent string) []string { return strings.Fields(set + " " + absent) }

// isKey reports whether key is the listed one, or a member of its family.
func isKey(listed, key string) bool {
	family, isFamily := strings.CutSuffix(listed, "*")
	if isFamily {
		return len(key) > len(family) && strings.HasPrefix(key, family)
	}
	return key == listed
}

func amongKeys(list []string, key string) bool {
	return slices.ContainsFunc(list, func(listed string) bool { return isKey(listed, key) })
}

// GlobalKey reports whether a key, in lower case, is one that policies of every service may test.
func GlobalKey(key string) bool {
	name, ok := strings.CutPrefix(key, "aws:")
	return ok && amongKeys(vocabulary["aws"], name)
}
