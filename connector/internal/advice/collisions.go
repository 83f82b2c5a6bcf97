package advice

import (
	"fmt"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/topicname"
	"cdcd/sink/target"
)

// FindCollisions returns a warning for each needed topic that Kafka would refuse to create, because it treats
// '.' and '_' as equal.
func FindCollisions(cfg config.Config, needed []target.Destination, existing []string) (found []event.Finding) {
	if cfg.SinkType != "" {
		return nil
	}
	effect := "the connector would stop at its first record"
	if cfg.MarksFailedTables {
		effect = "its table would be marked instead of published"
	}
	names := map[string]string{}
	for _, name := range existing {
		names[topicname.Fold(name)] = name
	}
	for _, d := range needed {
		switch other := names[topicname.Fold(d.Name)]; other {
		case "":
			names[topicname.Fold(d.Name)] = d.Name
		case d.Name:
		default:
			found = append(found, event.Finding{
				Text: fmt.Sprintf("topic %s collides with %s, because Kafka treats . and _ as equal, so %s", d.Name, other, effect),
				Fix:  "for a new connector, set topic.delimiter=-; otherwise route the table with a RegexRouter, or rename it",
			})
		}
	}
	return found
}
