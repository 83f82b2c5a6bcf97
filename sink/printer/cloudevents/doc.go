// Package cloudevents encodes changes as Debezium's CloudEventsConverter does.
//
// An event is a struct of attributes, with the change as its data. Another printer encodes it
// as JSON or Avro. composer.go builds the event from the record, attribute.go converts the
// attributes, and data.go builds the data, which may be Avro-encoded bytes.
package cloudevents
