package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/position"
)

const (
	historyTopic = "schema.history.internal.kafka.topic"
	// offsetProperty is the offset for which a move has verified Debezium's schema history.
	offsetProperty = "migrate.offset"
)

var historySuffix = regexp.MustCompile(`\.moved-\d+$`)

// toDebezium is the direction from cdcd to Kafka Connect.
type toDebezium struct{ *move }

func (m toDebezium) convert(props property.Map) error {
	if err := errors.Join(inlineSecrets(m.source.name, props), m.checkSupported(props)); err != nil {
		return err
	}
	if format := cmp.Or(props[debeziumVersion], m.Worker.Properties[debeziumVersion], "3.6"); format != m.debezium.recordFormat() {
		m.note(Differs, "records change from the format of Debezium %s to that of %s, in which TINYINT has another type", format, m.debezium.recordFormat())
	}
	if names := namesWithPrefix(props, "cdcd."); len(names) > 0 {
		m.note(Differs, "Debezium has no equivalent of %s", strings.Join(names, ", "))
	}
	if !strings.EqualFold(props["exactly.once.support"], "required") {
		delete(props, "exactly.once.support")
		m.note(Differs, "delivery is at least once, unless the worker has exactly.once.source.support=enabled")
	}
	deletePrefixes(props, "cdcd.", debeziumVersion)
	inheritConverters(props, m.Worker.Properties)
	for _, name := range namesWithReferences(props) {
		m.note(Warning, "%s contains a ${…} reference; list its provider in the worker's config.providers, and write a file reference as ${file:PATH:KEY}", property.PublicName(name))
	}
	// The old name remains a prefix, so that prefixed ACLs still apply.
	base := historySuffix.ReplaceAllString(cmp.Or(props[historyTopic], "schema-history."+m.prefix), "")
	props[historyTopic] = fmt.Sprintf("%s.moved-%d", base, time.Now().UnixMilli())
	setDefault(props, "schema.history.internal.kafka.bootstrap.servers", strings.Join(m.Kafka.Brokers, ","))
	if len(namesWithPrefix(props, "topic.creation.default.")) > 0 {
		enableTopicCreation(props)
	}
	return nil
}

func (m toDebezium) checkSupported(props property.Map) error {
	differs := func(name, usual string) bool {
		return !strings.EqualFold(simpleName(cmp.Or(props[name], usual)), usual)
	}
	var errs []error
	for _, c := range []struct {
		blocks bool
		reason string
	}{
		{!m.connectRelease.atLeast(3, 6), "setting an offset requires Kafka Connect 3.6; upgrade it"},
		{!m.connectRelease.atLeast(3, 7) && m.target.config == nil, "creating a stopped connector requires Kafka Connect 3.7; upgrade it"},
		{!m.debezium.atLeast(2, 7), "the worker needs this connector class from Debezium 2.7 or later; install it"},
		{strings.EqualFold(m.source.config["cdcd.sink.type"], "pulsar"), "the connector writes to Pulsar, but Kafka Connect writes only to Kafka"},
		{props[property.Contracts] != "", "Debezium would not publish the topics of contracts; to accept that, pass --set cdcd.contracts="},
		{differs("cdcd.topic.escape.names", "false"), "Debezium would choose other topics for names with special characters; to accept that, pass --set cdcd.topic.escape.names="},
		{differs("cdcd.exact.values", "false"), "Debezium would write other keys and values; to accept that, pass --set cdcd.exact.values="},
		{differs("cdcd.large.values", "fail"), "Debezium would fail at a large value; to accept that, pass --set cdcd.large.values="},
		{referenceStart.MatchString(strings.Join(namesWithPrefix(props, "column.mask.hash."), " ")), "Kafka Connect does not resolve a reference in the salt of column.mask.hash, so the hashes would change; replace that property with --set"},
		{strings.Contains(props[hostname], ","), "Debezium does not support a list of servers; pass --set database.hostname=HOST"},
		{differs("schema.history.internal", "KafkaSchemaHistory"), "the new schema history must be in Kafka; pass --set schema.history.internal="},
	} {
		if c.blocks {
			errs = append(errs, errors.New(c.reason))
		}
	}
	return errors.Join(errs...)
}

func enableTopicCreation(props property.Map) {
	setDefault(props, "topic.creation.default.replication.factor", "-1")
	setDefault(props, "topic.creation.default.partitions", "-1")
}

// disableStreaming makes Debezium recover its schema history and then wait. A heartbeat
// follows the recovery, even on an idle server, in a topic that is unique to this move.
func (toDebezium) disableStreaming(props property.Map) {
	deletePrefixes(props, "notification.", "signal.", "heartbeat.", "topic.heartbeat.", "topic.naming.strategy", "transforms", "predicates", keyConverter, valueConverter)
	maps.Copy(props, property.Map{
		snapshotMode:                   "recovery",
		"snapshot.locking.mode":        "none",          // needs no RELOAD; the binlog search detects concurrent DDL
		"include.schema.changes":       "false",         // recovery would publish DROP TABLE
		"streaming.delay.ms":           "3000000000000", // 95 years
		"executor.shutdown.timeout.ms": "100",           // interrupts the delay
		"heartbeat.interval.ms":        "2000000000",
		"topic.heartbeat.prefix":       props[historyTopic],
		keyConverter:                   jsonConverter,
		valueConverter:                 jsonConverter,
	})
	enableTopicCreation(props)
}

// hasLoaded prefers the list of active topics, because offsets are committed only once a minute
// by default.
func (m toDebezium) hasLoaded(ctx context.Context) (bool, error) {
	var active map[string]struct{ Topics []string }
	err := m.target.call(ctx, http.MethodGet, m.target.path("topics"), nil, &active)
	if hasCode(err, http.StatusForbidden) { // topic tracking is disabled
		at, err := m.target.readOffset(ctx, m.prefix)
		return at.Seconds != 0, err
	}
	return slices.ContainsFunc(active[m.target.name].Topics, func(topic string) bool { return strings.HasPrefix(topic, m.config[historyTopic]) }), err
}

func (m toDebezium) finishLoading(ctx context.Context, at offset) error {
	if err := m.target.setOffset(ctx, m.prefix, at); err != nil { // the heartbeat has replaced it
		return err
	}
	m.config[offsetProperty] = at.String()
	return m.target.configureStopped(ctx, m.config)
}

// hasPublished accepts an offset inside txn, because Debezium commits a later one only with its
// next record.
func (toDebezium) hasPublished(at offset, txn *event.Txn) (bool, error) {
	return at.ServerID != 0 && position.CompareOffsets(at.File, at.Pos, txn.File, txn.Pos) >= 0, nil
}
