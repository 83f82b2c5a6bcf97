// Package chaos contains only tests. They inject faults around the real daemon and verify
// exactly-once delivery.
//
// TestCrash injects a fault at each of a fixed list of crash points. A proxy in front of the
// brokers holds back the relevant Kafka protocol frame, so each point is reached reliably and
// without hooks in the daemon. The test then kills a process, drops a reply or delays the
// frame.
//
// TestRandom injects random faults while a verifiable workload runs. It prints its seed; set
// CDCD_SEED to repeat a run.
//
// TestContracts kills the daemon at random Kafka requests, and checks its published topics.
//
// TestMutants builds daemons with one bug each and requires that the bug is detected, to show
// that the checks work.
//
// TestPulsarChaos injects random faults into three Pulsar-only nodes and their broker (make
// chaos-pulsar). TestPulsarTakeover measures takeover times (make failover-pulsar).
//
// TestMutants and the longer variants run with CDCD_TEST_ALL=1 (make test-all).
package chaos
