package migrate

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cdcd/binlog"
	"cdcd/connector/property"
	"cdcd/event"
)

// toCdcd is the direction from Kafka Connect to cdcd.
type toCdcd struct{ *move }

func (m toCdcd) convert(props property.Map) error {
	if m.debezium == (release{}) && m.Set[debeziumVersion] == "" {
		return errors.New("cannot determine the Debezium version; pass --set debezium.version=3.6 or 3.7")
	}
	if err := errors.Join(m.checkReferences(), m.convertWorker(props)); err != nil {
		return err
	}
	if m.Set[debeziumVersion] == "" {
		props[debeziumVersion] = m.debezium.recordFormat()
	}
	if m.debezium.atLeast(3, 7) && props[offsetProperty]+props["cdcd.tinyint.int16.columns"] == "" {
		m.note(Warning, "if this connector first ran before Debezium 3.7, list its older TINYINT columns with --set cdcd.tinyint.int16.columns=...")
	}
	delete(props, offsetProperty)
	if !strings.EqualFold(props["exactly.once.support"], "disabled") {
		m.note(Warning, "cdcd writes Kafka transactions, so consumers with isolation.level=read_uncommitted, the Java default, also see aborted records. Set read_committed first")
	}
	if props["producer.override.batch.size"] == "" {
		m.note(Differs, "batches have up to 1 MiB instead of 16 KiB; if a consumer's quota is below 110 KB/s, pass --set producer.override.batch.size=16384")
	}
	m.note(Differs, "Prometheus must scrape cdcd, and only alerts on the debezium_metrics_ names of Debezium's example exporter keep working; see docs/guides/moving.md")
	return nil
}

// checkReferences requires consent before a remote configuration reads local secrets, because
// even a dry run sends them to the servers that this configuration names.
func (m toCdcd) checkReferences() error {
	var found []string
	for _, name := range namesWithReferences(m.source.config) {
		if _, replaced := m.Set[name]; !replaced {
			for public, value := range property.Mask(property.Map{name: m.source.config[name]}) {
				found = append(found, public+"="+value)
			}
		}
	}
	if len(found) == 0 || m.AllowReferences {
		return nil
	}
	return fmt.Errorf("the references %q would be resolved on this machine and sent to the connector's servers; review its configuration and pass --allow-references, or replace them with --set", found)
}

func (m toCdcd) convertWorker(props property.Map) error {
	for _, name := range []string{keyConverter, valueConverter, headerConverter} {
		if strings.TrimSpace(props[name]) != "" {
			continue
		}
		deletePrefixes(props, name) // Kafka Connect ignored these options
		switch {
		case m.ConnectWorker != nil:
		case name == headerConverter:
			m.note(Warning, "header.converter is assumed to be Kafka Connect's default; if the worker sets it, pass --worker FILE")
		default:
			return errors.New(name + " comes from the Kafka Connect worker, whose settings the REST API does not show; pass --worker FILE")
		}
	}
	inheritConverters(props, m.ConnectWorker)
	if names := namesWithPrefix(m.ConnectWorker, "producer.", "topic.creation.enable"); len(names) > 0 {
		m.note(Differs, "these worker settings are not copied: %s; if needed, use cdcd.yaml or --set producer.override.NAME=VALUE", strings.Join(names, ", "))
	}
	return nil
}

// disableStreaming also disables snapshots, in case the connector is resumed without an offset.
func (toCdcd) disableStreaming(props property.Map) {
	deletePrefixes(props, "notification.", snapshotMode)
	props[snapshotMode], props["include.schema.changes"] = "configuration_based", "false"
}

func (m toCdcd) hasLoaded(ctx context.Context) (bool, error) {
	state, err := m.State(ctx, m.target.name)
	return state.Schema != 0, err // a reset keeps no definitions while streaming is disabled
}

func (m toCdcd) finishLoading(ctx context.Context, _ offset) error {
	return m.target.configureStopped(ctx, m.config)
}

func (m toCdcd) hasPublished(at offset, txn *event.Txn) (bool, error) {
	published, err := binlog.NewCover(at.position(m.db.config.Flavor))
	if err != nil {
		return false, err
	}
	return published.HasTxn(txn)
}
