// Package api serves cdcd's HTTP endpoints: /metrics for Prometheus, /healthz and /readyz for
// liveness and readiness probes, /status for operators, connector signals, and
// /connectors/{name}/notifications, which replaces Debezium's JMX notifications. Package
// connect implements the Kafka Connect routes, and package web the status page under /ui.
//
// By default any caller may read, and no response contains a row value. Making changes and
// reading passwords require a token or, if none is configured, a request from the same machine.
package api
