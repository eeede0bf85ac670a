package kmsapi

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

// dry is a part of the input of an operation that can be tried.
type dry struct{ DryRun bool }

// stop returns what ends a request after its checks have ended with err.
func (d dry) stop(err error) error {
	if err != nil || !d.DryRun {
		return err
	}
	return access.Errorf(http.StatusPreconditionFailed, "DryRunOperationException", "The request would have succeeded, but the DryRun option is set.")
}

// enclave is a part of the input of an operation whose answer AWS can seal for an enclave. Who
// asks for that must not get it in clear.
type enclave struct{ Recipient *struct{} }

func (e enclave) check() error {
	if e.Recipient != nil {
		return refuse("UnsupportedOperationException", "Cairn does not encrypt for a Recipient.")
	}
	return nil
}

func checkAlgorithm(names ...string) error {
	for _, name := range names {
		if name != "" && name != symmetric {
			return refuse("InvalidKeyUsageException", "The only supported algorithm is %s.", symmetric)
		}
	}
	return nil
}

// seal encrypts under the key of a name, and returns that key too.
func (a *api) seal(q *access.Request, name string, message []byte, u kms.Use) (kms.Key, []byte, error) {
	k, err := a.find(q, name, u.Action)
	if err != nil {
		return k, nil, err
	}
	sealed, err := a.keys.Encrypt(q.Context(), k.ID, message, u)
	return k, sealed, a.discreet(q, &k, u.Action, err)
}

// open decrypts, and returns the key too. If name is not empty, it must be that key's.
func (a *api) open(q *access.Request, name string, sealed []byte, u kms.Use) (k kms.Key, message []byte, err error) {
	id, err := kms.KeyOf(sealed)
	if err != nil {
		return k, nil, refuse("InvalidCiphertextException", "The ciphertext was not produced by this service.")
	}
	if name == "" {
		if k, err = a.keys.Get(q.Context(), id); store.Is(err, store.KindNotFound) {
			err = noAccess(q, u.Action)
		}
	} else if k, err = a.find(q, name, u.Action); err == nil && k.ID != id {
		if err = a.discreet(q, &k, u.Action, a.keys.Permit(q.Context(), k.ID, u)); err == nil {
			err = refuse("IncorrectKeyException", "The key in the request is not the one that encrypted the ciphertext.")
		}
	}
	if err != nil {
		return k, nil, err
	}
	message, err = a.keys.Decrypt(q.Context(), sealed, u)
	return k, message, a.discreet(q, &k, u.Action, err)
}

type encryptInput struct {
	ofKey
	granted
	dry
	Plaintext           []byte `valid:"required,min=1,max=4096" audit:"-"`
	EncryptionContext   kms.Context
	EncryptionAlgorithm string
}

// result is what the operations on data answer, as far as each has it.
type result struct {
	KeyId               string
	CiphertextBlob      []byte
	Plaintext           []byte `audit:"-"`
	EncryptionAlgorithm string
}

func (a *api) encrypt(q *access.Request, in *encryptInput) (*result, error) {
	u, err := in.use(q.Operation, in.KeyId, in.EncryptionContext)
	if err = cmp.Or(err, checkAlgorithm(in.EncryptionAlgorithm)); err != nil {
		return nil, err
	}
	k, sealed, err := a.seal(q, in.KeyId, in.Plaintext, u)
	return &result{KeyId: k.ARN(a.region), CiphertextBlob: sealed, EncryptionAlgorithm: symmetric}, in.stop(err)
}

type decryptInput struct {
	granted
	dry
	enclave
	KeyId               string `valid:"max=2048"`
	CiphertextBlob      []byte `valid:"required,min=1,max=6144"`
	EncryptionContext   kms.Context
	EncryptionAlgorithm string
}

func (a *api) decrypt(q *access.Request, in *decryptInput) (*result, error) {
	u, err := in.use(q.Operation, in.KeyId, in.EncryptionContext)
	if err = cmp.Or(err, in.check(), checkAlgorithm(in.EncryptionAlgorithm)); err != nil {
		return nil, err
	}
	k, message, err := a.open(q, in.KeyId, in.CiphertextBlob, u)
	return &result{KeyId: k.ARN(a.region), Plaintext: message, EncryptionAlgorithm: symmetric}, in.stop(err)
}

type reEncryptInput struct {
	granted
	dry
	CiphertextBlob                                            []byte `valid:"required,min=1,max=6144"`
	SourceKeyId                                               string `valid:"max=2048"`
	DestinationKeyId                                          string `valid:"required,max=2048"`
	SourceEncryptionContext, DestinationEncryptionContext     kms.Context
	SourceEncryptionAlgorithm, DestinationEncryptionAlgorithm string
}

type reEncrypted struct {
	CiphertextBlob                                            []byte
	SourceKeyId, KeyId                                        string
	SourceEncryptionAlgorithm, DestinationEncryptionAlgorithm string
}

func (a *api) reEncrypt(q *access.Request, in *reEncryptInput) (*reEncrypted, error) {
	from, fromErr := in.use("ReEncryptFrom", in.SourceKeyId, in.SourceEncryptionContext)
	to, toErr := in.use("ReEncryptTo", in.DestinationKeyId, in.DestinationEncryptionContext)
	if err := cmp.Or(fromErr, toErr, checkAlgorithm(in.SourceEncryptionAlgorithm, in.DestinationEncryptionAlgorithm)); err != nil {
		return nil, err
	}
	// What is wrong with either is told below, in an order that gives nothing away.
	sourceID, _ := kms.KeyOf(in.CiphertextBlob)
	destination, _ := a.find(q, in.DestinationKeyId, to.Action)
	for _, u := range []kms.Use{from, to} {
		u.Keys.Set("kms:ReEncryptOnSameKey", strconv.FormatBool(sourceID == destination.ID))
	}
	source, message, err := a.open(q, in.SourceKeyId, in.CiphertextBlob, from)
	if err != nil {
		return nil, err
	}
	k, sealed, err := a.seal(q, in.DestinationKeyId, message, to)
	if err == nil && k.ID != destination.ID {
		err = store.Errorf(store.KindUnavailable, "encrypt again", "the destination alias was moved to another key during the request")
	}
	return &reEncrypted{sealed, source.ARN(a.region), k.ARN(a.region), symmetric, symmetric}, in.stop(err)
}

type dataKeyInput struct {
	ofKey
	granted
	dry
	enclave
	KeySpec           string `valid:"enum=AES_256|AES_128"`
	NumberOfBytes     *int   `valid:"min=1,max=1024"`
	EncryptionContext kms.Context
}

func (a *api) generateDataKey(q *access.Request, in *dataKeyInput) (*result, error) {
	u, err := in.use(q.Operation, in.KeyId, in.EncryptionContext)
	if err = cmp.Or(err, in.check()); err != nil {
		return nil, err
	}
	if (in.KeySpec == "") == (in.NumberOfBytes == nil) {
		return nil, refuse("ValidationException", "Please specify either number of bytes or key spec.")
	}
	plain := random(*cmp.Or(in.NumberOfBytes, new(map[string]int{"AES_256": 32, "AES_128": 16}[in.KeySpec])))
	k, sealed, err := a.seal(q, in.KeyId, plain, u)
	return &result{KeyId: k.ARN(a.region), CiphertextBlob: sealed, Plaintext: plain}, in.stop(err)
}

func (a *api) generateDataKeyWithoutPlaintext(q *access.Request, in *dataKeyInput) (*result, error) {
	out, err := a.generateDataKey(q, in)
	if err == nil {
		out.Plaintext = nil
	}
	return out, err
}

type randomInput struct {
	enclave
	NumberOfBytes    int `valid:"required,min=1,max=1024"`
	CustomKeyStoreId string
}

func (a *api) generateRandom(q *access.Request, in *randomInput) (*result, error) {
	if err := cmp.Or(permit(q), in.check()); err != nil {
		return nil, err
	}
	if in.CustomKeyStoreId != "" {
		return nil, refuse("CustomKeyStoreNotFoundException", "Cairn has no custom key stores.")
	}
	return &result{Plaintext: random(in.NumberOfBytes)}, nil
}

func random(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // never fails
	return b
}
