package overview

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/sink/contract"
)

// Definition is the part of a connector's configuration that its detail needs.
type Definition struct {
	File                    string
	HasRegistry, HasArchive bool
	Setup                   status.Setup

	contracts           []*contract.Contract
	hasInvalidContracts bool
	isSnapshotOnly      bool
}

// ParseDefinition reads the registry and the contracts from the properties of a connector and of
// the worker. It resolves no references, so it also works if the connector cannot start.
func ParseDefinition(props, worker property.Map) Definition {
	d := Definition{HasRegistry: usesRegistry("key.converter", props, worker) || usesRegistry("value.converter", props, worker)}
	d.isSnapshotOnly = strings.EqualFold(strings.TrimSpace(props["snapshot.mode"]), "initial_only")
	if text := props[property.Contracts]; strings.TrimSpace(text) != "" {
		var err error
		d.contracts, err = contract.Parse(property.Contracts, []byte(text))
		d.hasInvalidContracts = err != nil
	}
	return d
}

func usesRegistry(converter string, props, worker property.Map) bool {
	if props[converter] == "" {
		props = worker
	}
	for key, value := range props {
		if value != "" && strings.HasPrefix(key, converter+".") && strings.HasSuffix(key, ".registry.url") {
			return !strings.HasPrefix(props[converter], "org.apache.kafka.") // these ignore the URL
		}
	}
	return false
}

// listContracts returns one entry for each table of each contract. The limit on the size of a
// configuration bounds the list.
func (o observation) listContracts(d Definition, signals *event.Signals) (all []status.Contract) {
	if d.hasInvalidContracts {
		return []status.Contract{{Topic: property.Contracts, Health: status.Unknown, Text: "cannot parse the contracts; run cdcd check on the connector's file"}}
	}
	if len(d.contracts) == 0 {
		return nil
	}
	health, _ := o.assessHealth()
	backfills, queues := signals.Backfilling(), valueOrZero(signals)
	for _, c := range d.contracts {
		for _, source := range c.Sources {
			matches := func(b event.Backfill) bool { return b.Contract == c.Topic && source.Matches(b.Table) }
			entry := status.Contract{Topic: c.Topic, Table: joinTables(source)}
			entry.Health, entry.Text = o.describeContract(c.Topic, health)
			if slices.ContainsFunc(backfills, matches) {
				entry = withBackfill(entry, slices.ContainsFunc(queues.Backfill, matches), queues.Paused)
			}
			all = append(all, entry)
		}
	}
	return all
}

func joinTables(source *contract.Source) string {
	names := make([]string, len(source.Tables))
	for i, id := range source.Tables {
		names[i] = id.String()
	}
	return strings.Join(names, " or ")
}

func (o observation) describeContract(topic string, connector status.Health) (status.Health, string) {
	switch {
	case o.Target != stateRunning:
		return status.Inactive, o.Target
	case connector == status.Failing:
		return status.Failing, cmp.Or(valueOrZero(o.run.Violations)[topic], "the connector is failing")
	case !o.isWorking():
		return status.Unknown, o.state
	case o.run.Blocking:
		return status.Healthy, "snapshot in progress"
	}
	return status.Healthy, "publishing"
}

func withBackfill(c status.Contract, waiting, paused bool) status.Contract {
	switch {
	case c.Health != status.Healthy:
		c.Text += "; the backfill is incomplete"
	case waiting:
		c.Health, c.Text = status.Warning, "the backfill is waiting or has failed; see the log"
	case paused:
		c.Health, c.Text = status.Inactive, "the backfill is paused"
	default:
		c.Text = "backfilling"
	}
	return c
}
