package offline

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/hide"
	"cdcd/schema"
)

// Connector is a connector from a file, or the response to GET /connectors/NAME/definitions.
type Connector struct {
	Name   string           `json:"name"`
	Config property.Map     `json:"config"`
	Worker property.Map     `json:"worker"`
	Tables []*schema.Table  `json:"tables"`         // the latest schema history entry of each table and database
	Keys   event.KeyVersion `json:"keys,omitempty"` // the running connector's choice for cdcd.key.compatibility=auto
	Local  bool             `json:"-"`              // Config is from a file, so its references are for this machine

	// Published holds the values of cdcd.contracts that the connector has run with, newest first.
	Published []string `json:"published,omitempty"`
	// Lineage holds the former names of hidden columns, and the helper tables.
	Lineage []hide.Record `json:"lineage,omitempty"`
	// ContractFiles lists the files whose contracts replace those of a running connector.
	ContractFiles []string `json:"-"`
}

var (
	// accessProperty matches the properties that affect no record's schema, and that may refer
	// to a secret, a file or a server.
	accessProperty = regexp.MustCompile(`^(database|driver|connect|producer|consumer|admin|signal|notification|heartbeat|snapshot|incremental|gtid|errors|config|openlineage|custom\.metric|topic\.creation|schema\.history|cdcd\.(archive|large|store|failover|snapshot|sink\.pulsar))\.` +
		`|^(key|value)\.converter\.(.*\.)?(ssl|sasl|auth|request|rule|proxy)\.` +
		`|^(key|value)\.converter\.(region|endpoint|proxyUrl|assumeRole\w+|description)$`)
	// recordProperty matches the exceptions to accessProperty.
	recordProperty = regexp.MustCompile(`^(database\.(.*list|server\.name)|signal\.data\.collection|schema\.history\.internal\.(store|skip)\..*)$`)
	reference      = regexp.MustCompile(`\$\{([A-Za-z][\w-]*):[^}]*\}`)
)

// Properties returns props without addresses and credentials. It replaces salts and registry URLs.
func Properties(props property.Map) property.Map {
	kept := property.Map{}
	for i, name := range slices.Sorted(maps.Keys(props)) {
		switch mask, _, salted := strings.Cut(name, ".with.salt."); {
		case accessProperty.MatchString(name) && !recordProperty.MatchString(name):
		case salted:
			kept[mask+".with.salt."+strconv.Itoa(i)] = props[name]
		case strings.HasSuffix(name, ".registry.url"):
			kept[name] = "http://registry.invalid" + apicurioPath.FindString(props[name])
		default:
			kept[name] = props[name]
		}
	}
	return kept
}

// apicurioPath matches the part of a URL that selects the version of Apicurio's API.
var apicurioPath = regexp.MustCompile(`/apis/registry/v\d`)

// Parse returns a configuration that can plan records, but cannot connect. It opens no connection.
func (c *Connector) Parse() (config.Config, error) {
	props, worker := Properties(c.Config), Properties(c.Worker)
	maps.DeleteFunc(worker, func(name, _ string) bool { return !strings.Contains(name, ".converter") && name != "debezium.version" })
	if err := cmp.Or(checkValues(props, c.Local), checkValues(worker, c.Local && c.Tables == nil)); err != nil {
		return config.Config{}, fmt.Errorf("connector %s: %w", c.Name, err)
	}
	maps.Copy(props, property.Map{"database.hostname": "database.invalid", "database.user": "none", "database.server.id": "1"})
	cfg, _, err := config.Worker{Properties: worker}.ParseConfig(c.Name, props)
	if err == nil && cfg.Keys == "" && c.Keys == event.LegacyKeys {
		cfg.Format, _, err = cfg.LegacyFormat()
	}
	if err == nil && !slices.Contains(c.Tables, nil) { // Restore reports that
		cfg.Filter.Lineage().Observe(c.Lineage, c.Tables)
	}
	return cfg, err
}

// checkValues rejects the values that the check needs but cannot know. Only a local file may
// refer to this machine's environment and files.
func checkValues(props property.Map, local bool) error {
	for _, name := range slices.Sorted(maps.Keys(props)) {
		if name == property.Contracts { // its text is literal
			continue
		}
		if !local && props[name] == "********" && !strings.Contains(name, ".converter.") { // only unused converter options are masked
			return fmt.Errorf("the node masks %s; pass the connector's file with --connector-file, or an administrator's --token", property.PublicName(name))
		}
		for _, m := range reference.FindAllStringSubmatch(props[name], -1) {
			if !local || (m[1] != "env" && m[1] != "file") {
				return fmt.Errorf("%s affects the records, but the check cannot resolve its %s reference; pass a file that contains the value with --connector-file", property.PublicName(name), m[1])
			}
		}
	}
	return nil
}

// Restore loads the connector's table definitions into a tracker.
func (c *Connector) Restore(t *schema.Tracker) error {
	if len(c.Tables) == 0 || slices.Contains(c.Tables, nil) {
		return fmt.Errorf("the cluster has no table definitions for connector %s; pass --schema or --mysql, or select other connectors with --only", c.Name)
	}
	for i, table := range c.Tables {
		table.Version = schema.Version(i + 1) // JSON omits it
	}
	return t.Restore(c.Tables, schema.Version(len(c.Tables)))
}
