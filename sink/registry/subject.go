package registry

import "errors"

// Naming is a subject name strategy.
type Naming uint8

// The strategies of Confluent's serializers.
const (
	ByTopic          Naming = iota // TopicNameStrategy
	ByRecord                       // RecordNameStrategy
	ByTopicAndRecord               // TopicRecordNameStrategy
)

// Subject returns the subject name for a schema. side is "key" or "value". record is the
// schema's record name, or "" if the schema is not a record.
func (n Naming) Subject(topic, side, record string) (string, error) {
	switch {
	case n == ByTopic:
		return topic + "-" + side, nil
	case record == "":
		return "", errors.New("the subject name strategy requires a record, but the " + side + " is not a record; use TopicNameStrategy")
	case n == ByRecord:
		return record, nil
	}
	return topic + "-" + record, nil
}
