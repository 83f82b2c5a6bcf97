// Package property defines and validates the properties of Debezium's MySQL and MariaDB
// connectors and of Kafka Connect source connectors.
//
// [Table] defines each property's name, type, default, validation and degree of support.
// docs/reference/properties.md is generated from it. [Parse] validates a configuration against
// the table: it reports all problems at once, rejects values that are unsafe to ignore, and
// warns about unknown names. A [Key] seals (encrypts) the secrets in a configuration for
// storage.
//
// Providers resolve references such as ${env:NAME}. They are the only code in this package that
// performs I/O. Package config interprets the values.
package property
