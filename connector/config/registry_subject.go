package config

import (
	"strings"

	"cdcd/sink/printer/avro"
	"cdcd/sink/registry"
)

// parseSubjectStrategy returns a printer with only subject and association set.
func (p *parser) parseSubjectStrategy(prefix, side string) (r registryPrinter) {
	name, fallback := prefix+side+".subject.name.strategy", prefix+"subject.name.strategy.fallback.type"
	cluster := prefix + "subject.name.strategy.kafka.cluster.id"
	r.association = registry.Association{Side: side, Cluster: strings.TrimSpace(p.v.Text(cluster))}
	naming := registry.ByTopic
	switch strings.TrimPrefix(strings.TrimSpace(p.v.Text(name)), "io.confluent.kafka.serializers.subject.") {
	case "TopicNameStrategy":
	case "RecordNameStrategy":
		naming = registry.ByRecord
	case "TopicRecordNameStrategy":
		naming = registry.ByTopicAndRecord
	case "AssociatedNameStrategy":
		r.association.Mode = registry.PreferAssociation
		p.use(cluster)
		switch p.v.Choice(p.use(fallback)) {
		case "RECORD":
			naming = registry.ByRecord
		case "TOPIC_RECORD":
			naming = registry.ByTopicAndRecord
		case "NONE":
			r.association.Mode = registry.RequireAssociation
		}
	default:
		p.fail(name, "want TopicNameStrategy, RecordNameStrategy, TopicRecordNameStrategy or AssociatedNameStrategy")
	}
	if !p.v.Set(name) {
		// Confluent 8.3 defaults to AssociatedNameStrategy. That default would change the subjects
		// of existing connectors, and possibly their schema ids and partitions.
		r.association.Mode = registry.ReportAssociation
		if p.v.Choice(fallback) != "TOPIC" {
			p.warn(fallback, "has no effect unless "+name+" is AssociatedNameStrategy")
		}
	}
	r.subject = func(s avro.Schema) (string, error) { return naming.Subject(s.Topic, side, s.Name) }
	return r
}

// registrySchema returns s with the names under which the registry stores it.
func (r registryPrinter) registrySchema(s avro.Schema) (schema registry.Schema, err error) {
	schema.Text = s.Text
	if r.group != nil {
		schema.Group = r.group(s)
	}
	if r.association.Mode != 0 {
		schema.Association = r.association
		schema.Association.Topic = s.Topic
	}
	if schema.Subject, err = r.subject(s); err != nil && r.association.Mode == registry.PreferAssociation {
		// The fallback needs a record name, but an associated subject does not.
		schema.Association.Mode = registry.RequireAssociation
		schema.Subject, err = registry.ByTopic.Subject(s.Topic, r.association.Side, "")
	}
	return schema, err
}
