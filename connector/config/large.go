package config

import (
	"errors"
	"strings"

	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/large/largevalue"
)

// LargeConfig selects how values that exceed their topic's limit are published.
type LargeConfig struct {
	Mode      string             // LargeStore, LargeChunk, or "" if such a value is an error
	Threshold int                // values above this size count as large even if they fit; 0 for none
	Store     objectstore.Config // set in every mode, for garbage collection
	// Directory precedes the topic in object keys. It is empty for Kafka. For other sinks it is
	// not a valid topic name, so that garbage collection, which reads only Kafka, keeps the objects.
	Directory string
	// Seen is set by the connector after its first large value, for all later sessions.
	Seen bool
}

// The values of cdcd.large.values that publish a large value.
const (
	LargeStore = "store" // as a reference to an object
	LargeChunk = "chunk" // in parts
)

// maxFileName limits a segment of an object key in directories and in some S3 servers.
const maxFileName = 255

func (p *parser) parseLarge(c *Config) LargeConfig {
	const mode, threshold, store = "cdcd.large.values", "cdcd.large.threshold.bytes", "cdcd.large.store."
	l := LargeConfig{Mode: p.v.Choice(mode), Threshold: int(p.v.Int(threshold)), Store: p.parseStore(store)}
	if p.v.Wrong(mode) { // invalid, or an unresolved reference
		return LargeConfig{}
	}
	switch l.Mode {
	case LargeStore:
		if l.Store == (objectstore.Config{}) {
			p.fail(store+"url", "is required with %s=store", mode)
		}
		p.checkObjectPrefix(mode, c.Name)
		return l
	case LargeChunk:
		if c.Delivery == Disabled {
			p.fail(mode, "chunk requires Kafka transactions, but exactly.once.support is disabled; use store")
		}
		if c.Topics.AutoCreate && strings.Contains(c.Topics.Configs["cleanup.policy"], "compact") {
			p.fail(mode, "chunk cannot be used with compaction, which topic.creation.default.cleanup.policy enables; use store")
		}
	default:
		l.Mode = ""
		if p.v.Set(threshold) {
			p.warn(threshold, "has no effect unless "+mode+" is store or chunk")
		}
	}
	if l.Store.URL != "" {
		p.warn(store+"url", "is used only by cdcd store gc, because "+mode+" is not store")
	}
	return l
}

// parseStore reads the object store properties under prefix.
func (p *parser) parseStore(prefix string) objectstore.Config {
	names := map[string]string{
		"URL": "url", "Endpoint": "endpoint", "Region": "region", "AccessKeyID": "access.key.id",
		"SecretAccessKey": "secret.access.key", "Encryption": "sse", "KMSKeyID": "sse.kms.key.id",
	}
	read := func(field string) string { return strings.TrimSpace(p.v.Text(prefix + names[field])) }
	c := objectstore.Config{
		URL: read("URL"), Endpoint: read("Endpoint"), Region: read("Region"), AccessKeyID: read("AccessKeyID"),
		SecretAccessKey: read("SecretAccessKey"), Encryption: p.v.Choice(prefix + names["Encryption"]), KMSKeyID: read("KMSKeyID"),
	}
	switch e, invalid := errors.AsType[*objectstore.ConfigError](c.Validate()); {
	case !invalid, c == objectstore.Config{}:
	case e.Field == "KMSKeyID" && p.v.Wrong(prefix+names["Encryption"]): // may be an unresolved reference
	case c.URL == "":
		p.fail(prefix+names["URL"], "is required with the other %s* properties", prefix)
	default:
		p.fail(prefix+names[e.Field], "%s", e.Reason)
	}
	return c
}

// checkObjectPrefix rejects the named property if the connector's name is too long for object keys.
func (p *parser) checkObjectPrefix(name, connector string) {
	if len(largevalue.Prefix(connector)) > maxFileName+len("/") {
		p.fail(name, "an object store requires a connector name of at most %d bytes, in which each special or non-ASCII byte counts as three", maxFileName)
	}
}
