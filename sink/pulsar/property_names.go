package pulsar

import (
	"maps"
	"slices"
	"strings"

	"cdcd/internal/base/message"
)

const (
	serviceURL = "client.serviceUrl"
	authPlugin = "client.authPluginClassName"
	authParams = "client.authParams"
)

// The client.* and producer.* names are the fields of the Java client's ClientConfigurationData
// and ProducerConfigurationData.
var (
	identityProperties = []string{
		authPlugin, authParams, "client.tlsCertificateFilePath", "client.tlsKeyFilePath",
		"client.tlsKeyStorePath", "client.tlsKeyStorePassword", "client.tlsKeyStoreType",
	}
	trustProperties = []string{
		"client.tlsTrustCertsFilePath", "client.tlsTrustStorePath", "client.tlsTrustStorePassword", "client.tlsTrustStoreType",
	}
	generalProperties = []string{
		"tenant", "namespace", "null.key", "timeout", serviceURL,
		"client.connectionTimeoutMs", "client.connectionsPerBroker", "client.description", "client.enableTransaction",
		"client.keepAliveIntervalSeconds", "client.listenerName", "client.memoryLimitBytes", "client.operationTimeoutMs",
		"client.tlsAllowInsecureConnection", "client.tlsHostnameVerificationEnable", "client.tlsProtocols",
		"client.useKeyStoreTls", "client.useTls",
		"producer.accessMode", "producer.batcherBuilder", "producer.batchingEnabled", "producer.batchingMaxBytes",
		"producer.batchingMaxMessages", "producer.batchingMaxPublishDelayMicros", "producer.chunkMaxMessageSize",
		"producer.chunkingEnabled", "producer.compressionType", "producer.hashingScheme", "producer.maxPendingMessages",
		"producer.messageRoutingMode", "producer.producerName", "producer.sendTimeoutMs",
	}
	ignoredProperties = []string{
		"client.autoCertRefreshSeconds", "client.clock", "client.concurrentLookupRequest", "client.connectionMaxIdleSeconds",
		"client.enableBusyWait", "client.initialBackoffIntervalNanos", "client.lookupTimeoutMs", "client.maxBackoffIntervalNanos",
		"client.maxLookupRedirects", "client.maxLookupRequest", "client.maxNumberOfRejectedRequestPerConnection",
		"client.numIoThreads", "client.numListenerThreads", "client.openTelemetry", "client.readTimeoutMs", "client.requestTimeoutMs",
		"client.serviceUrlQuarantineInitDurationMs", "client.serviceUrlQuarantineMaxDurationMs", "client.sslProvider",
		"client.statsIntervalSeconds", "client.tracingEnabled", "client.useTcpNoDelay",
		"producer.autoUpdatePartitions", "producer.autoUpdatePartitionsIntervalSeconds",
		"producer.batchingPartitionSwitchFrequencyByPublishDelay", "producer.blockIfQueueFull", "producer.compressMinMsgBodySize",
		"producer.lazyStartPartitionedProducers", "producer.maxPendingMessagesAcrossPartitions", "producer.multiSchema",
	}
	// refusedProperties maps each name to the reason.
	refusedProperties = map[string]string{
		"client.authParamMap":                    "use client.authParams instead",
		"client.authentication":                  "use client.authPluginClassName instead",
		"client.dnsLookupBindAddress":            noResolver,
		"client.dnsLookupBindPort":               noResolver,
		"client.dnsServerAddresses":              noResolver,
		"client.lookupProperties":                "lookup properties are not supported",
		"client.originalPrincipal":               brokerOnly,
		"client.proxyProtocol":                   noProxy,
		"client.proxyServiceUrl":                 noProxy,
		"client.serviceUrlProvider":              noJava + "; use client.serviceUrl",
		"client.socks5ProxyAddress":              noProxy,
		"client.socks5ProxyPassword":             noProxy,
		"client.socks5ProxyUsername":             noProxy,
		"client.sslFactoryPlugin":                noJava + "; use the client.tls* properties",
		"client.sslFactoryPluginParams":          noJava + "; use the client.tls* properties",
		"client.tlsCiphers":                      "cipher suites can only be restricted on the broker",
		"producer.cryptoFailureAction":           noEncryption,
		"producer.cryptoKeyReader":               noEncryption,
		"producer.customMessageRouter":           noJava + "; the key selects the partition, and message.key.columns changes the key",
		"producer.encryptionKeys":                noEncryption,
		"producer.initialSequenceId":             "cdcd assigns the sequence ids",
		"producer.initialSubscriptionName":       "create the subscription with pulsar-admin topics create-subscription instead",
		"producer.isNonPartitionedTopicExpected": brokerOnly,
		"producer.isReplProducer":                brokerOnly,
		"producer.messageCrypto":                 noEncryption,
		"producer.properties":                    "producer metadata is not supported",
		"producer.topicName":                     "topic.prefix and the transforms name the topics",
	}
)

const (
	brokerOnly   = "only Pulsar's own brokers and proxies use it"
	noEncryption = "end-to-end encryption is not supported"
	noJava       = "cdcd cannot load Java classes"
	noProxy      = "SNI and SOCKS proxies are not supported, but client.serviceUrl may name a Pulsar proxy"
	noResolver   = "cdcd uses the system's DNS resolver"
)

// propertyNames returns every name that [ParseProperties] knows, including those that it ignores
// or refuses.
func propertyNames() []string {
	return slices.Concat(generalProperties, identityProperties, trustProperties, ignoredProperties, slices.Sorted(maps.Keys(refusedProperties)))
}

// MergeProperties returns the node's settings, overridden by the connector's. A connector with
// its own client.serviceUrl inherits no client setting, so that the node's credentials reach
// only the node's brokers. Credentials and trusted certificates are each replaced as a whole.
func MergeProperties(node, connector map[string]string) map[string]string {
	merged := map[string]string{}
	var replaced []string
	for spelling, value := range connector {
		if strings.TrimSpace(value) == "" {
			continue
		}
		merged[spelling] = value
		name, _ := canonicalName(spelling)
		for _, group := range [][]string{{name}, {"timeout", "producer.sendTimeoutMs"}, identityProperties, trustProperties} {
			if slices.Contains(group, name) {
				replaced = append(replaced, group...)
			}
		}
	}
	ownBrokers := slices.Contains(replaced, serviceURL)
	for spelling, value := range node {
		name, _ := canonicalName(spelling)
		if slices.Contains(replaced, name) || (ownBrokers && strings.HasPrefix(name, "client.")) {
			continue
		}
		merged[spelling] = value
	}
	return merged
}

// canonicalName returns the documented spelling of a property name. After the first dot, it
// ignores case and dots, which names from environment variables do not preserve.
func canonicalName(spelling string) (name string, known bool) {
	folded := foldName(spelling)
	for _, name := range propertyNames() {
		if foldName(name) == folded {
			return name, true
		}
	}
	return spelling, false
}

func foldName(name string) string {
	field := strings.IndexByte(name, '.') + 1
	if field == 0 {
		return name
	}
	return name[:field] + strings.ToLower(strings.ReplaceAll(name[field:], ".", ""))
}

// suggestName returns a clause that names the most similar property, or "".
func suggestName(unknown string) string {
	unknown = strings.ToLower(message.Abbreviate(unknown))
	lastPart := func(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }
	suggestion, nearest := "", 3+len(unknown)/8
	for _, name := range propertyNames() {
		distance := message.EditDistance(strings.ToLower(name), unknown)
		if strings.EqualFold(lastPart(name), lastPart(unknown)) {
			distance = 1 // only client. or producer. is missing or wrong
		}
		if distance < nearest {
			suggestion, nearest = "; did you mean "+name+"?", distance
		}
	}
	return suggestion
}
