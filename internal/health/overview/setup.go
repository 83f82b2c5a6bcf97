package overview

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/health/status"
)

const (
	kafkaPrefix   = "producer.override."
	kafkaBrokers  = "bootstrap.servers"
	pulsarPrefix  = "cdcd.sink.pulsar."
	pulsarBrokers = "client.serviceUrl"
	pulsarSink    = "Pulsar"
)

// DescribeSetup describes a connector. It masks all properties first, as the REST API does, so that
// no derived field can contain a secret.
func DescribeSetup(props property.Map) status.Setup {
	props = property.Mask(props)
	s := status.Setup{Database: listServers(props), User: props["database.user"], Sink: "Kafka", Brokers: strings.TrimSpace(props[kafkaPrefix+kafkaBrokers])}
	if strings.EqualFold(strings.TrimSpace(props["cdcd.sink.type"]), pulsarSink) {
		s.Sink, s.Brokers = pulsarSink, findPulsarSetting(props, pulsarPrefix+pulsarBrokers)
		s.Namespace = props[pulsarPrefix+"tenant"] + "/" + props[pulsarPrefix+"namespace"]
	}
	for _, name := range slices.Sorted(maps.Keys(props)) {
		s.Properties = append(s.Properties, status.Property{Name: name, Value: props[name]})
	}
	return s
}

// FindNodeBrokers returns [status.Setup.NodeBrokers], given the kafka and pulsar sections of cdcd.yaml.
func FindNodeBrokers(s status.Setup, kafka, pulsar map[string]string) string {
	name, value := kafkaPrefix+kafkaBrokers, kafka[kafkaBrokers]
	if s.Sink == pulsarSink {
		name, value = pulsarPrefix+pulsarBrokers, findPulsarSetting(pulsar, pulsarBrokers)
	}
	return property.Mask(property.Map{name: value})[name]
}

// findPulsarSetting ignores case and dots in the name, as the sink does.
func findPulsarSetting(props property.Map, name string) string {
	for spelling, value := range props {
		if value != "" && strings.EqualFold(strings.ReplaceAll(spelling, ".", ""), strings.ReplaceAll(name, ".", "")) {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// listServers adds database.port to the hosts that have no port. A reference or a masked value may
// include ports, and is returned unchanged.
func listServers(props property.Map) string {
	list := strings.TrimSpace(props["database.hostname"])
	if list == "" || strings.ContainsAny(list, "$*") {
		return list
	}
	var servers []string
	for server := range strings.SplitSeq(list, ",") {
		server = strings.TrimSpace(server)
		if _, _, err := net.SplitHostPort(server); err != nil {
			server = net.JoinHostPort(strings.Trim(server, "[]"), cmp.Or(strings.TrimSpace(props["database.port"]), "3306"))
		}
		servers = append(servers, server)
	}
	return strings.Join(servers, ", ")
}

// describeArchive returns nil unless a node has listed the archive.
func (o observation) describeArchive() *status.ArchiveRange {
	a := o.source.Archive
	if a == nil || a.Unlisted {
		return nil
	}
	return &status.ArchiveRange{From: a.From, To: a.To, Oldest: a.Oldest, Newest: a.Newest, Bytes: a.Bytes, Segments: a.Segments, Gaps: a.Gaps}
}
