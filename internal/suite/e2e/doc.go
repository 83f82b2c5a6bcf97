// Package e2e runs the real binary against real servers: what arrives on Kafka
// after all that can happen in between is compared with what MySQL holds.
package e2e
