// Package registry resolves schema IDs with the schema registries of Confluent, Apicurio and AWS Glue.
//
// Transient failures, such as a registry restart, are retried for [Config.Patience] and then
// reported as an [UnavailableError]. Permanent failures are reported as a [RefusedError].
//
// [Breaks] lists the schema changes that violate backward compatibility. [Reader] decodes
// values for display. [Memory] is an in-process registry.
//
// While a registry is unavailable, the connector waits, and aborts an open Kafka transaction after
// ten seconds. A token is renewed after 80% of its lifetime, or after a 401 response. Rejected
// credentials are reloaded; a new connector stops if the current ones are rejected too.
//
// A request follows up to five redirects within its origin, or to HTTPS on the same host. A POST
// needs status 307 or 308. An associated subject is looked up once per schema.
package registry
