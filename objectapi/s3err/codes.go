package s3err

// The codes that Cairn answers with.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html
const (
	AccessControlListNotSupported     Code = "AccessControlListNotSupported"
	AccessDenied                      Code = "AccessDenied"
	AccessForbidden                   Code = "AccessForbidden"
	AuthorizationHeaderMalformed      Code = "AuthorizationHeaderMalformed"
	AuthorizationQueryParametersError Code = "AuthorizationQueryParametersError"
	BadDigest                         Code = "BadDigest"
	BadRequestException               Code = "BadRequestException"
	BadRequest                        Code = "BadRequest"
	BucketAlreadyExists               Code = "BucketAlreadyExists"
	BucketAlreadyOwnedByYou           Code = "BucketAlreadyOwnedByYou"
	BucketNotEmpty                    Code = "BucketNotEmpty"
	ConditionalRequestConflict        Code = "ConditionalRequestConflict"
	EncryptionConfigurationNotFound   Code = "ServerSideEncryptionConfigurationNotFoundError"
	EntityTooLarge                    Code = "EntityTooLarge"
	EncryptionTypeMismatch            Code = "EncryptionTypeMismatch"
	EntityTooSmall                    Code = "EntityTooSmall"
	IllegalVersioningConfiguration    Code = "IllegalVersioningConfigurationException"
	IdempotencyException              Code = "IdempotencyException"
	IncompleteBody                    Code = "IncompleteBody"
	IdempotencyParameterMismatch      Code = "IdempotencyParameterMismatch"
	InternalError                     Code = "InternalError"
	InvalidAccessKeyID                Code = "InvalidAccessKeyId"
	InvalidArgument                   Code = "InvalidArgument"
	InvalidBucketACLWithOwnership     Code = "InvalidBucketAclWithObjectOwnership"
	InvalidBucketName                 Code = "InvalidBucketName"
	InvalidBucketState                Code = "InvalidBucketState"
	InvalidChunkSizeError             Code = "InvalidChunkSizeError"
	InvalidDigest                     Code = "InvalidDigest"
	InvalidEncryptionAlgorithm        Code = "InvalidEncryptionAlgorithmError"
	InvalidLocationConstraint         Code = "InvalidLocationConstraint"
	InvalidObjectState                Code = "InvalidObjectState"
	InvalidNextTokenException         Code = "InvalidNextTokenException"
	InvalidPart                       Code = "InvalidPart"
	InvalidPartNumber                 Code = "InvalidPartNumber"
	InvalidPartOrder                  Code = "InvalidPartOrder"
	InvalidPolicyDocument             Code = "InvalidPolicyDocument"
	InvalidRange                      Code = "InvalidRange"
	InvalidRedirectLocation           Code = "InvalidRedirectLocation"
	InvalidRequest                    Code = "InvalidRequest"
	InvalidRetentionPeriod            Code = "InvalidRetentionPeriod"
	InvalidStorageClass               Code = "InvalidStorageClass"
	InvalidTag                        Code = "InvalidTag"
	InvalidTargetBucketForLogging     Code = "InvalidTargetBucketForLogging"
	ExpiredToken                      Code = "ExpiredToken"
	InvalidToken                      Code = "InvalidToken"
	InvalidURI                        Code = "InvalidURI"
	InvalidWriteOffset                Code = "InvalidWriteOffset"
	KMSDisabled                       Code = "KMS.DisabledException"
	KMSNotFound                       Code = "KMS.NotFoundException"
	JobStatusException                Code = "JobStatusException"
	KeyTooLong                        Code = "KeyTooLongError"
	MalformedACL                      Code = "MalformedACLError"
	MalformedPolicy                   Code = "MalformedPolicy"
	MalformedPOSTRequest              Code = "MalformedPOSTRequest"
	MalformedTrailer                  Code = "MalformedTrailerError"
	MalformedXML                      Code = "MalformedXML"
	MaxMessageLengthExceeded          Code = "MaxMessageLengthExceeded"
	MetadataTooLarge                  Code = "MetadataTooLarge"
	MethodNotAllowed                  Code = "MethodNotAllowed"
	MissingContentLength              Code = "MissingContentLength"
	MissingRequestBody                Code = "MissingRequestBodyError"
	MissingSecurityHeader             Code = "MissingSecurityHeader"
	NoSuchBucket                      Code = "NoSuchBucket"
	NoSuchBucketPolicy                Code = "NoSuchBucketPolicy"
	NoSuchConfiguration               Code = "NoSuchConfiguration"
	NoSuchCORSConfiguration           Code = "NoSuchCORSConfiguration"
	NoSuchKey                         Code = "NoSuchKey"
	NoSuchLifecycleConfiguration      Code = "NoSuchLifecycleConfiguration"
	NoSuchObjectLockConfiguration     Code = "NoSuchObjectLockConfiguration"
	NoSuchPublicAccessBlock           Code = "NoSuchPublicAccessBlockConfiguration"
	NoSuchTagSet                      Code = "NoSuchTagSet"
	NoSuchUpload                      Code = "NoSuchUpload"
	NoSuchVersion                     Code = "NoSuchVersion"
	NoSuchWebsiteConfiguration        Code = "NoSuchWebsiteConfiguration"
	NotFoundException                 Code = "NotFoundException"
	NotImplemented                    Code = "NotImplemented"
	NotModified                       Code = "NotModified"
	ObjectAlreadyInActiveTier         Code = "ObjectAlreadyInActiveTierError"
	ObjectLockConfigurationNotFound   Code = "ObjectLockConfigurationNotFoundError"
	OperationAborted                  Code = "OperationAborted"
	OwnershipControlsNotFound         Code = "OwnershipControlsNotFoundError"
	PreconditionFailed                Code = "PreconditionFailed"
	QuotaExceeded                     Code = "QuotaExceeded" // not S3's: its buckets have no limits
	ReplicationConfigurationNotFound  Code = "ReplicationConfigurationNotFoundError"
	RequestHeaderSectionTooLarge      Code = "RequestHeaderSectionTooLarge"
	RequestTimeTooSkewed              Code = "RequestTimeTooSkewed"
	TooManyRequestsException          Code = "TooManyRequestsException"
	RequestTimeout                    Code = "RequestTimeout"
	RestoreAlreadyInProgress          Code = "RestoreAlreadyInProgress"
	ServiceUnavailable                Code = "ServiceUnavailable"
	SignatureDoesNotMatch             Code = "SignatureDoesNotMatch"
	SlowDown                          Code = "SlowDown"
	TooManyBuckets                    Code = "TooManyBuckets"
	TooManyConfigurations             Code = "TooManyConfigurations"
	TooManyParts                      Code = "TooManyParts"
	UnexpectedContent                 Code = "UnexpectedContent"
	UnresolvableGrantByEmailAddress   Code = "UnresolvableGrantByEmailAddress"
	XAmzContentSHA256Mismatch         Code = "XAmzContentSHA256Mismatch"
)

type row struct {
	status  int
	message string
}

var table = map[Code]row{
	AccessControlListNotSupported:     {400, "The bucket does not allow ACLs."},
	AccessDenied:                      {403, "Access Denied"},
	AccessForbidden:                   {403, "CORSResponse: CORS is not enabled for this bucket."},
	AuthorizationHeaderMalformed:      {400, "The authorization header that you provided is not valid."},
	AuthorizationQueryParametersError: {400, "The authorization query parameters that you provided are not valid."},
	BadDigest:                         {400, "The Content-MD5 or checksum value that you specified did not match what the server received."},
	BadRequestException:               {400, "The request is not valid."},
	BadRequest:                        {400, "Bad Request"},
	BucketAlreadyExists:               {409, "The requested bucket name is not available. The bucket namespace is shared by all users of the system. Select a different name and try again."},
	BucketAlreadyOwnedByYou:           {409, "The bucket that you tried to create already exists, and you own it."},
	BucketNotEmpty:                    {409, "The bucket that you tried to delete is not empty."},
	ConditionalRequestConflict:        {409, "A conflicting operation occurred during this conditional request. Retry it."},
	EncryptionConfigurationNotFound:   {404, "The server side encryption configuration was not found."},
	EntityTooLarge:                    {400, "Your proposed upload exceeds the maximum allowed object size."},
	EncryptionTypeMismatch:            {400, "The existing object was created with a different encryption type. Subsequent write requests must include the appropriate encryption parameters."},
	EntityTooSmall:                    {400, "Your proposed upload is smaller than the minimum allowed object size."},
	IllegalVersioningConfiguration:    {400, "The versioning configuration specified in the request is not valid."},
	IdempotencyException:              {400, "The token was used for another request."},
	IncompleteBody:                    {400, "You did not provide the number of bytes specified by the Content-Length HTTP header."},
	IdempotencyParameterMismatch:      {400, "The client token was used before, for a request with other parameters."},
	InternalError:                     {500, "An internal error occurred. Try again."},
	InvalidAccessKeyID:                {403, "The access key ID that you provided does not exist in our records."},
	InvalidArgument:                   {400, "Invalid Argument"},
	InvalidBucketACLWithOwnership:     {400, "A bucket cannot have an ACL while its ownership is BucketOwnerEnforced."},
	InvalidBucketName:                 {400, "The specified bucket is not valid."},
	InvalidBucketState:                {409, "The request is not valid for the current state of the bucket."},
	InvalidChunkSizeError:             {400, "Only the last chunk is allowed to have a size less than 8192 bytes."},
	InvalidDigest:                     {400, "The Content-MD5 or checksum value that you specified is not valid."},
	InvalidEncryptionAlgorithm:        {400, "The encryption request that you specified is not valid. The valid value is AES256."},
	InvalidLocationConstraint:         {400, "The specified location constraint is not valid."},
	InvalidObjectState:                {403, "The operation is not valid for the object's storage class. Restore the object first."},
	InvalidNextTokenException:         {400, "The token is not valid. List again from the beginning."},
	InvalidPart:                       {400, "One or more of the specified parts could not be found. The part might not have been uploaded, or the specified entity tag might not match the part's entity tag."},
	InvalidPartNumber:                 {416, "The requested partnumber is not satisfiable."},
	InvalidPartOrder:                  {400, "The list of parts was not in ascending order. The parts list must be specified in order by part number."},
	InvalidPolicyDocument:             {400, "The content of the form does not meet the conditions specified in the policy document."},
	InvalidRange:                      {416, "The requested range is not satisfiable."},
	InvalidRedirectLocation:           {400, "The website redirect location must begin with http://, https:// or /."},
	InvalidRequest:                    {400, "Invalid Request"},
	InvalidRetentionPeriod:            {400, "The default retention period must be 1 day to 100 years."},
	InvalidStorageClass:               {400, "The storage class that you specified is not valid."},
	InvalidTag:                        {400, "The tag provided was not a valid tag."},
	InvalidTargetBucketForLogging:     {400, "The target bucket for logging does not exist or is not owned by you."},
	ExpiredToken:                      {400, "The provided token has expired."},
	InvalidToken:                      {400, "The provided token is malformed or otherwise not valid."},
	InvalidURI:                        {400, "The specified URI couldn't be parsed."},
	InvalidWriteOffset:                {400, "The write offset value that you specified does not match the current object size."},
	KMSDisabled:                       {400, "The KMS key is disabled or pending deletion."},
	KMSNotFound:                       {400, "The KMS key does not exist."},
	JobStatusException:                {400, "The job cannot change to that status."},
	KeyTooLong:                        {400, "Your key is too long."},
	MalformedACL:                      {400, "The ACL that you provided was not well formed or did not validate against our published schema."},
	MalformedPolicy:                   {400, "The policy is not valid."},
	MalformedPOSTRequest:              {400, "The body of your POST request is not well-formed multipart/form-data."},
	MalformedTrailer:                  {400, "The request contained trailing data that was not well-formed or did not conform to our published schema."},
	MalformedXML:                      {400, "The XML that you provided was not well formed or did not validate against our published schema."},
	MaxMessageLengthExceeded:          {400, "Your request was too large."},
	MetadataTooLarge:                  {400, "Your metadata headers exceed the maximum allowed metadata size."},
	MethodNotAllowed:                  {405, "The specified method is not allowed against this resource."},
	MissingContentLength:              {411, "You must provide the Content-Length HTTP header."},
	MissingRequestBody:                {400, "You sent an empty XML document as a request."},
	MissingSecurityHeader:             {400, "Your request is missing a required header."},
	NoSuchBucket:                      {404, "The specified bucket does not exist."},
	NoSuchBucketPolicy:                {404, "The bucket policy does not exist."},
	NoSuchConfiguration:               {404, "The specified configuration does not exist."},
	NoSuchCORSConfiguration:           {404, "The CORS configuration does not exist."},
	NoSuchKey:                         {404, "The specified key does not exist."},
	NoSuchLifecycleConfiguration:      {404, "The lifecycle configuration does not exist."},
	NoSuchObjectLockConfiguration:     {404, "The specified object does not have an Object Lock configuration."},
	NoSuchPublicAccessBlock:           {404, "The public access block configuration was not found."},
	NoSuchTagSet:                      {404, "The TagSet does not exist."},
	NoSuchUpload:                      {404, "The specified multipart upload does not exist. The upload ID might not be valid, or the multipart upload might have been aborted or completed."},
	NoSuchVersion:                     {404, "The version ID specified in the request does not match an existing version."},
	NoSuchWebsiteConfiguration:        {404, "The specified bucket does not have a website configuration."},
	NotFoundException:                 {404, "The specified resource does not exist."},
	NotImplemented:                    {501, "A header or operation that you provided implies functionality that is not implemented."},
	NotModified:                       {304, "Not Modified"},
	ObjectAlreadyInActiveTier:         {403, "The object is not archived and needs no restore."},
	ObjectLockConfigurationNotFound:   {404, "Object Lock configuration does not exist for this bucket."},
	OperationAborted:                  {409, "A conflicting conditional operation is currently in progress against this resource. Try again."},
	OwnershipControlsNotFound:         {404, "The bucket ownership controls were not found."},
	PreconditionFailed:                {412, "At least one of the preconditions that you specified did not hold."},
	QuotaExceeded:                     {403, "The quota of the filesystem, the directory or its user is reached. Delete data or raise the quota."},
	ReplicationConfigurationNotFound:  {404, "There is no replication configuration for this bucket."},
	RequestHeaderSectionTooLarge:      {400, "Your request headers exceed the maximum allowed size of 8192 bytes."},
	RequestTimeTooSkewed:              {403, "The difference between the request time and the server's time is too large."},
	TooManyRequestsException:          {429, "There are too many requests."},
	RequestTimeout:                    {400, "Your socket connection to the server was not read from or written to within the timeout period."},
	RestoreAlreadyInProgress:          {409, "Object restore is already in progress."},
	ServiceUnavailable:                {503, "Service is unable to handle the request. Retry later."},
	SignatureDoesNotMatch:             {403, "The request signature that the server calculated does not match the signature that you provided. Check your secret access key and signing method."},
	SlowDown:                          {503, "Reduce your request rate."},
	TooManyBuckets:                    {400, "The account has as many buckets as its quota allows."},
	TooManyConfigurations:             {400, "You are attempting to create a new configuration but have already reached the 1,000-configuration limit."},
	TooManyParts:                      {400, "The object has 10,000 parts. Copy it onto itself with new metadata to merge them, and then append again."},
	UnexpectedContent:                 {400, "This request does not support content."},
	UnresolvableGrantByEmailAddress:   {400, "Users have no email addresses. Specify the grantee by canonical ID."},
	XAmzContentSHA256Mismatch:         {400, "The provided 'x-amz-content-sha256' header does not match what was computed."},
}
