package pulsar

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"syscall"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/problem"
	"cdcd/sink/target"
)

var errCredentials = problem.New("pulsar.credentials", "cannot load the Pulsar credentials")

// remedy is the response to an error. As with Kafka, a missing permission or topic is retried,
// so that the connector resumes as soon as an operator has fixed it.
type remedy struct {
	permanent bool
	fix       string
}

const (
	fixBroker  = "if this continues, check the broker's log"
	fixNetwork = "check that the brokers are running and reachable, at client.serviceUrl and at their advertised addresses"
	fixQuota   = "consume or clear the backlog, or raise its quota with pulsar-admin namespaces set-backlog-quota"
	fixClosed  = "this is normal if the topic moves to another broker; if it repeats, check the topic's backlog quota and the broker's log"
	fixShared  = "stop the other producer, which pulsar-admin topics stats lists; if it is another cluster's replicator, " +
		"stop replicating into this topic, or set cdcd.sink.pulsar.producer.accessMode=Shared and accept duplicates"
	fixOwner = "after a failover, wait until the broker drops the previous owner; if another connector or program writes to the topic, stop it, or set cdcd.sink.pulsar.producer.accessMode=Shared and accept duplicates"
)

// serverErrors lists the values of the protocol's ServerError that a producer or reader can get.
var serverErrors = map[string]struct {
	number int32
	remedy
}{
	"UnknownError":                          {0, remedy{fix: fixBroker}},
	"MetadataError":                         {1, remedy{fix: "check that the tenant and namespace exist, and that Pulsar's metadata store is available"}},
	"PersistenceError":                      {2, remedy{fix: "this is normal while a topic moves to another broker; if it continues, check that enough bookies are writable"}},
	"AuthenticationError":                   {3, remedy{fix: "check client.authPluginClassName and client.authParams, and that the token or certificate has not expired"}},
	"AuthorizationError":                    {4, remedy{fix: "check the tenant and namespace, and run pulsar-admin namespaces grant-permission TENANT/NAMESPACE --role ROLE --actions produce,consume"}},
	"ConsumerBusy":                          {5, remedy{fix: "raise the topic's limit of consumers, because cdcd reads the topic after a restart"}},
	"ServiceNotReady":                       {6, remedy{fix: fixBroker}},
	"ProducerBlockedQuotaExceededError":     {7, remedy{fix: fixQuota}},
	"ProducerBlockedQuotaExceededException": {8, remedy{fix: fixQuota}},
	"ChecksumError":                         {9, remedy{fix: fixBroker}},
	"UnsupportedVersionError":               {10, remedy{true, "upgrade the broker"}},
	"TopicNotFound":                         {11, remedy{fix: "check the tenant and namespace; create the topic, or allow it with pulsar-admin namespaces set-auto-topic-creation"}},
	"TooManyRequests":                       {14, remedy{fix: fixBroker}},
	"TopicTerminatedError":                  {15, remedy{true, "delete the terminated topic, or route the records to another"}},
	"ProducerBusy":                          {16, remedy{fix: fixOwner}},
	"InvalidTopicName":                      {17, remedy{true, "change topic.prefix, or rename the topic with a transform"}},
	"IncompatibleSchema":                    {18, remedy{true, "use a converter that matches the topic's schema, or remove the schema with pulsar-admin schemas delete"}},
	"NotAllowedError":                       {22, remedy{true, "change the topic or namespace policy that the broker names"}},
	"ProducerFenced":                        {25, remedy{fix: fixOwner}},
}

func errorName(number int32) string {
	for name, e := range serverErrors {
		if e.number == number {
			return name
		}
	}
	return "UnknownError"
}

// serverError formats a broker's error as the library does.
func serverError(code, text any) error { return fmt.Errorf("server error: %v: %v", code, text) }

// codePattern matches an error code in the library's untyped errors: after "server error", or
// as the last clause.
var codePattern = regexp.MustCompile(`server error: (\w+)|(?:^|: |\n)(\w+)$`)

// errorCode returns the name of the broker's error, such as "ProducerFenced", or "".
func errorCode(err error) string {
	if e, ok := errors.AsType[*clientError](err); ok {
		err = e.cause
	}
	switch {
	case err == nil:
		return ""
	case errors.Is(err, pulsar.ErrTopicTerminated):
		return "TopicTerminatedError"
	}
	if m := codePattern.FindStringSubmatch(err.Error()); m != nil {
		if _, ok := serverErrors[m[1]+m[2]]; ok {
			return m[1] + m[2]
		}
	}
	return ""
}

// classify returns err as a [target.Error] that includes the fix. topic may be empty. Nil and
// classified errors are returned unchanged.
func classify(topic string, err error) error {
	if _, ok := errors.AsType[target.Error](err); ok || err == nil {
		return err
	}
	return &clientError{topic, err, chooseRemedy(err)}
}

func chooseRemedy(err error) remedy {
	_, badFile := errors.AsType[*PropertyError](err)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, plaintext := errors.AsType[tls.RecordHeaderError](err)
	switch code := errorCode(err); {
	case badFile:
		return remedy{fix: "repair the file, or correct the property"}
	case errors.Is(err, errCredentials):
		return remedy{fix: "check client.authParams and the OAuth2 issuer"}
	case errors.Is(err, errScanGap):
		return remedy{fix: "if this repeats, raise the namespace's retention and message TTL"}
	case errors.Is(err, errDisconnected), errors.Is(err, errReaderClosed):
		return remedy{fix: fixClosed}
	case strings.Contains(err.Error(), "existing shared producers"):
		return remedy{fix: fixShared}
	case code == "IncompatibleSchema" && strings.Contains(err.Error(), "auto updating is disabled"):
		return remedy{true, "upload a STRING schema with pulsar-admin schemas upload, or run pulsar-admin namespaces set-is-allow-auto-update-schema --enable"}
	case code == "NotAllowedError" && strings.Contains(err.Error(), "maximum message size"):
		return remedy{true, "cdcd knows only the broker's limit, so remove the topic's with pulsar-admin topicPolicies remove-max-message-size"}
	case code != "":
		return serverErrors[code].remedy
	case strings.Contains(err.Error(), "server error: "):
		return remedy{fix: fixBroker}
	case errors.Is(err, pulsar.ErrMessageTooLarge), errors.Is(err, pulsar.ErrMetaTooLarge):
		return remedy{true, "raise the broker's maxMessageSize, or set cdcd.sink.pulsar.producer.chunkingEnabled=true"}
	case untrusted:
		return remedy{fix: "set client.tlsTrustCertsFilePath to the broker's CA, and use a hostname that its certificate contains"}
	case strings.Contains(err.Error(), "remote error: tls:"): // crypto/tls exports no type for a peer's alert
		return remedy{fix: "use a client certificate and a TLS version that the broker accepts"}
	case plaintext, errors.Is(err, errProtocol), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET):
		return remedy{fix: "check that the scheme of client.serviceUrl matches the port, usually pulsar:// for 6650 and pulsar+ssl:// for 6651, and whether the broker requires a client certificate"}
	}
	return remedy{fix: fixNetwork}
}

// clientError is a classified error of the library or a broker.
type clientError struct {
	topic string
	cause error
	remedy
}

func (e *clientError) Error() string { return "pulsar: " + e.problem() + "; " + e.fix }
func (e *clientError) Unwrap() error { return e.cause }

// problem returns the message without the fix, on one line.
func (e *clientError) problem() string {
	cause := strings.ReplaceAll(e.cause.Error(), "\n", ": ")
	if e.topic == "" {
		return cause
	}
	return "topic " + e.topic + ": " + cause
}

func (e *clientError) Retry() (class string, ok bool) {
	if e.permanent {
		return "fatal", false
	}
	return "sink", true
}

// RejectedTopic returns the topic without its namespace and partition, as the connector names it.
func (e *clientError) RejectedTopic() string {
	if errorCode(e) == "" {
		return ""
	}
	name, _, _ := strings.Cut(e.topic[strings.LastIndexByte(e.topic, '/')+1:], partitionInfix)
	return name
}
