package targets

// Kind is the protocol that a target speaks. The words are stored.
type Kind string

// The kinds.
const (
	Webhook     Kind = "webhook"
	SQS         Kind = "sqs"
	SNS         Kind = "sns"
	EventBridge Kind = "eventbridge"
	Kafka       Kind = "kafka"
	NATS        Kind = "nats"
	AMQP        Kind = "amqp"
	Redis       Kind = "redis"
	MQTT        Kind = "mqtt"
	S3          Kind = "s3"
)

// The names of secrets.
const (
	User      = "user"
	Password  = "password"
	Token     = "token"
	HMACKey   = "hmac_key"
	AccessKey = "access_key"
	SecretKey = "secret_key"
	// SessionToken goes with temporary keys. Who adds the target replaces them before they expire.
	SessionToken = "session_token"
)

// form is what the targets of a kind look like.
type form struct {
	example    string
	plain, tls scheme
	path       string            // a pattern for the URL's path
	options    map[string]string // patterns by the names in the URL's query; one that is not given is ""
	secrets    []string
	// opaque says that path and query mean something to the receiver only. They are not
	// checked, and not shown: many services have their token there.
	opaque bool
}

// scheme is that of a URL, with its usual port.
type scheme struct{ name, port string }

var (
	plainHTTP, tlsHTTP = scheme{"http", "80"}, scheme{"https", "443"}
	awsKeys            = []string{AccessKey, SecretKey, SessionToken}
	login              = []string{User, Password}
)

const regionPattern = `[a-z0-9-]{0,32}`

var forms = map[Kind]form{
	Webhook: {
		example: "https://HOST/PATH", plain: plainHTTP, tls: tlsHTTP, opaque: true,
		secrets: []string{Token, HMACKey, User, Password},
	},
	SQS: {
		example: "https://HOST/ACCOUNT/QUEUE[?region=REGION]", plain: plainHTTP, tls: tlsHTTP, path: `/.+`,
		options: map[string]string{"region": regionPattern}, secrets: awsKeys,
	},
	SNS: {
		example: "https://HOST?topic=ARN[&region=REGION]", plain: plainHTTP, tls: tlsHTTP, path: `.*`,
		options: map[string]string{"topic": `arn:\S+`, "region": regionPattern}, secrets: awsKeys,
	},
	EventBridge: {
		example: "https://HOST[?bus=NAME&source=SOURCE&region=REGION]", plain: plainHTTP, tls: tlsHTTP, path: `.*`,
		options: map[string]string{"bus": `\S*`, "source": `\S*`, "region": regionPattern}, secrets: awsKeys,
	},
	Kafka: {
		example: "kafka[s]://HOST/TOPIC[?brokers=HOST:PORT,…&sasl=plain|scram-sha-256|scram-sha-512]",
		plain:   scheme{"kafka", "9092"}, tls: scheme{"kafkas", "9093"}, path: `/[A-Za-z0-9._-]{1,249}`,
		options: map[string]string{"brokers": `\S*`, "sasl": `|plain|scram-sha-256|scram-sha-512`}, secrets: login,
	},
	NATS: {
		example: "nats[s]://HOST/SUBJECT[?jetstream=true]",
		plain:   scheme{"nats", "4222"}, tls: scheme{"natss", "4222"}, path: `/[^\s*>.]+(\.[^\s*>.]+)*`,
		options: map[string]string{"jetstream": `|true|false`}, secrets: []string{User, Password, Token},
	},
	AMQP: {
		example: "amqp[s]://HOST[/VHOST]?routing_key=KEY[&exchange=NAME]",
		plain:   scheme{"amqp", "5672"}, tls: scheme{"amqps", "5671"}, path: `.{0,255}`,
		options: map[string]string{"routing_key": `.{1,255}`, "exchange": `.{0,255}`}, secrets: login,
	},
	Redis: {
		example: "redis[s]://HOST[/DB]?key=KEY[&type=stream|list]",
		plain:   scheme{"redis", "6379"}, tls: scheme{"rediss", "6379"}, path: `/?|/[0-9]{1,5}`,
		options: map[string]string{"key": `.+`, "type": `|stream|list`}, secrets: login,
	},
	MQTT: {
		example: "mqtt[s]://HOST/TOPIC",
		plain:   scheme{"mqtt", "1883"}, tls: scheme{"mqtts", "8883"}, path: `/[^#+\x00]+`, secrets: login,
	},
	S3: {
		example: "https://HOST[?region=REGION]", plain: plainHTTP, tls: tlsHTTP, path: `/?`,
		options: map[string]string{"region": regionPattern}, secrets: awsKeys,
	},
}
