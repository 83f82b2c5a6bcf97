package configfile

import (
	"errors"
	"fmt"
	"maps"
	"strings"
)

// addResource adds a Strimzi KafkaConnector, or a list of them as printed by kubectl. It
// ignores other Kubernetes resources.
func (f *file) addResource(object map[string]any) {
	first := len(f.found)
	if items, ok := object["items"].([]any); ok {
		for _, item := range items {
			f.addDocument(item, false)
		}
		checkMisplaced(f.found[first:], object, "spec.config")
		return
	}
	metadata, _ := object["metadata"].(map[string]any)
	spec, _ := object["spec"].(map[string]any)
	name, _ := metadata["name"].(string)
	if kind, _ := object["kind"].(string); !strings.EqualFold(kind, "KafkaConnector") {
		// Detect a misspelled kind: KafkaConnector is the only Strimzi resource with
		// spec.class.
		if version, _ := object["apiVersion"].(string); strings.HasPrefix(version, "kafka.strimzi.io/") && spec["class"] != nil {
			f.addError(name, fmt.Errorf("unexpected kind %q for a connector; want kind: KafkaConnector", kind))
		}
		return
	}
	if name == "" || spec == nil {
		f.addError(name, errors.New("a KafkaConnector needs metadata.name and spec"))
		return
	}
	if state := strings.ToLower(fmt.Sprint(spec["state"])); spec["pause"] == true || state == "paused" || state == "stopped" {
		f.addError(name, errors.New("a connector file cannot define a paused or stopped KafkaConnector; remove the resource until it should run"))
		return
	}
	config := map[string]any{}
	if given, ok := spec["config"].(map[string]any); ok {
		config = maps.Clone(given)
	} else if spec["config"] != nil {
		f.addError(name, fmt.Errorf("spec.config: %w", typeError("an object", spec["config"])))
		return
	}
	for field, property := range map[string]string{"class": "connector.class", "tasksMax": "tasks.max"} {
		if spec[field] != nil {
			config[property] = spec[field]
		}
	}
	f.addConfig(name, config)
	checkMisplaced(f.found[first:], object, "spec.config", "spec", "status")
	checkMisplaced(f.found[first:], spec, "spec.config", "config")
}
