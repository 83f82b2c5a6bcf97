// Package clustertest runs a cluster of real cdcd processes connected through proxies. Its
// tests inject process and network faults.
//
//	n1 ──▶ proxy ──▶ n2      one proxy for each ordered pair of nodes
//	n1 ◀── proxy ◀── n2
//	n1 ──▶ proxy.Kafka ──▶ brokers
//	n1 ──▶ proxy ──▶ MySQL
//
// A node's peers are its own address and its proxies to the other nodes. All nodes have the
// same connectors, which read the MySQL address from the node's environment.
//
//   - TestChaos (make chaos) injects random faults for CDCD_CHAOS_MINUTES and then runs the
//     checker. It prints its seed; set CDCD_SEED to repeat a run. CDCD_CHAOS_DELAY adds a round
//     trip to Kafka. With CDCD_CHAOS_MINUTES, it also checks the archive, contracts, dead letters
//     and large values.
//   - TestUpgrade upgrades a cluster of each release under load. TestUpgrade_NewFeatures then uses
//     every new feature.
//   - TestPauses suspends the owner during a transaction, and resumes it after another node has
//     taken over.
//   - TestFailover (make failover) measures the duration of a failover.
//   - TestArchiveOutage stops Kafka while the servers purge their archived binlog files.
//     TestArchiveOutage_Large writes CDCD_OUTAGE_MB megabytes of binlog during the outage.
//   - TestMutants verifies that injected bugs are detected.
package clustertest
