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

// Subject returns the subject name for a schema. The side argument is "key" or "value". The
// record argument is the name of the schema's record type, or "" for other types.
func (n Naming) Subject(topic, side, record string) (string, error) {
	switch {
	case n == ByTopic:
		return topic + "-" + side, nil
	case record == "":
		return "", errors.New("the subject name strategy requires a schema of type record, but the " + side + " is not a record; use TopicNameStrategy")
	case n == ByRecord:
		return record, nil
	}
	return topic + "-" + record, nil
}
