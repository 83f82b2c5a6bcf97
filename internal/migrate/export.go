package migrate

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/base/message"
	"cdcd/textfile"
)

const (
	workerOffsetsTopic = "offset.storage.topic"
	workerStatusTopic  = "status.storage.topic"
	ownOffsetsTopic    = "offsets.storage.topic"
	stringConverter    = "org.apache.kafka.connect.storage.StringConverter"
)

// Export describes the connectors of a Kafka Connect cluster whose REST API is unavailable.
type Export struct {
	Path    string // the file with the connectors
	Release string // the Debezium release, or "" if the status reports it
	// Deleted confirms a deletion that the status topic does not show.
	Deleted bool
	// OtherConnections are the IDs of binlog connections that belong to other clients.
	OtherConnections []uint

	connectors    map[string]configfile.Connector
	defaultWorker bool // the converters are those of MSK Connect's default worker
}

// mskConnector is the output of aws kafkaconnect describe-connector.
type mskConnector struct {
	ConnectorArn           string
	ConnectorConfiguration map[string]string
	WorkerConfiguration    *struct{}
}

var (
	mskField    = regexp.MustCompile(`(?i)"connectorConfiguration"\s*:`)
	mskARN      = regexp.MustCompile(`^arn:[\w-]+:kafkaconnect:[\w-]+:\d+:connector/([\w.-]+)/([\w-]+)$`)
	fullRelease = regexp.MustCompile(`^\d+\.\d+\.\d+([.-].*)?$`)
)

// Load reads the file. It returns the worker's properties with those that MSK Connect implies.
// worker may be nil.
func (e *Export) Load(worker property.Map) (property.Map, error) {
	if e.Release != "" && !fullRelease.MatchString(e.Release) {
		return nil, errors.New("--debezium-release requires the plugin's full version, such as 2.7.4")
	}
	text, err := textfile.Read(e.Path)
	if err != nil {
		return nil, err
	}
	e.connectors = map[string]configfile.Connector{}
	if mskField.Match(text) {
		worker, err = e.loadMSK(text, worker)
	} else {
		err = e.loadConnectors()
	}
	if err != nil {
		return nil, err
	}
	for _, name := range []string{workerOffsetsTopic, workerStatusTopic} {
		topic := strings.TrimSpace(worker[name])
		if topic == "" {
			return nil, fmt.Errorf("--from-file requires the worker's %s; pass --worker with a file that sets it", name)
		}
		worker[name] = topic
	}
	return worker, nil
}

func (e *Export) loadConnectors() error {
	for _, c := range (configfile.Reader{All: true}).File(e.Path) {
		if c.Err != nil {
			return c.Err
		}
		if _, repeated := e.connectors[c.Name]; repeated {
			return fmt.Errorf("%s defines connector %s twice; remove one definition", e.Path, c.Name)
		}
		e.addConnector(c)
	}
	if len(e.connectors) == 0 {
		return fmt.Errorf("%s defines no connector; pass a connector file, or the JSON output of aws kafkaconnect describe-connector", e.Path)
	}
	return nil
}

func (e *Export) addConnector(c configfile.Connector) {
	c.Config["name"] = c.Name // the REST APIs add it too
	e.connectors[c.Name] = c
}

func (e *Export) loadMSK(text []byte, worker property.Map) (property.Map, error) {
	const fix = "pass the unchanged output of aws kafkaconnect describe-connector"
	var msk mskConnector
	if err := cmp.Or(textfile.Check(text), message.ExplainJSONError(text, json.Unmarshal(text, &msk))); err != nil {
		return nil, fmt.Errorf("%s: invalid JSON: %w; %s", e.Path, err, fix)
	}
	arn := mskARN.FindStringSubmatch(msk.ConnectorArn)
	switch {
	case arn == nil || msk.ConnectorConfiguration == nil:
		return nil, fmt.Errorf("%s: invalid connectorArn or connectorConfiguration; %s", e.Path, fix)
	case worker == nil && msk.WorkerConfiguration != nil:
		return nil, fmt.Errorf("%s names a custom worker configuration; pass its properties with --worker FILE", e.Path)
	case worker == nil:
		worker, e.defaultWorker = property.Map{keyConverter: stringConverter, valueConverter: stringConverter}, true
	}
	name, id := arn[1], arn[2]
	e.addConnector(configfile.Connector{Name: name, Config: msk.ConnectorConfiguration})
	setDefault(worker, workerOffsetsTopic, "__amazon_msk_connect_offsets_"+name+"_"+id)
	setDefault(worker, workerStatusTopic, "__amazon_msk_connect_status_"+name+"_"+id)
	return worker, nil
}

func (e *Export) list() map[string]listEntry {
	all := map[string]listEntry{}
	for name, c := range e.connectors {
		var entry listEntry
		entry.Info.Config = c.Config
		all[name] = entry
	}
	return all
}

// findRelease returns a connector's Debezium release. reported is the version in its status, if any.
func (e *Export) findRelease(name, reported string) (release, error) {
	stated, found := parseRelease(e.Release), cmp.Or(parseRelease(reported), parseRelease(e.connectors[name].PluginVersion))
	switch {
	case cmp.Or(stated, found) == release{}:
		return stated, errors.New("cannot determine the Debezium release, on which the records depend; pass --debezium-release, such as 2.7.4")
	case stated != release{} && found != release{} && stated != found:
		return stated, fmt.Errorf("the connector's status reports Debezium %s; correct or omit --debezium-release", found)
	}
	return cmp.Or(stated, found), nil
}
