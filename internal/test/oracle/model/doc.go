// Package model is a model checker for cdcd's takeover and commit protocol. It explores every
// reachable state, and contains no product code.
//
//	go test ./internal/test/oracle/model -v                              # a few seconds
//	CDCD_TEST_ALL=1 go test ./internal/test/oracle/model -v -run Larger  # half a minute
//
// # The model
//
// Two processes run one connector. Each can crash, stop or pause at any point; a pause means
// that the other takes the next steps. After a crash, a process knows only what raft and Kafka
// have stored. The raft leader may move the connector at any time. Kafka consists of the
// coordinator of one transactional ID, one data partition and one state partition. A takeover
// is Confirm, InitProducerID, a read of the last state, and Session. A commit is the records of
// whole source transactions, a state record, and EndTxn. An owner takes over again if a request
// is rejected or its EndTxn gets no reply.
//
// A request has four possible fates: it is answered, its reply is lost, it is lost, or its
// client abandons it and it arrives later, once and in any order. A late EndTxn(commit) can
// therefore hit the next transaction of the same epoch under TV1 (KAFKA-17754), or a new epoch
// under TV2. The broker may abort any transaction on timeout. EndTxn returns before its markers
// are written, and InitProducerID succeeds only after they are. Under TV2, AddPartitionsToTxn is
// optional and overlaps other requests, so one may open a transaction at any time. With a stale
// epoch, or in an open transaction, it has no effect.
//
// These rules must hold in every state:
//
//   - The committed records are a prefix of the source, without duplicates.
//   - A committed Kafka transaction contains whole source transactions and one state record.
//   - The position of the last state is the end of the committed records.
//   - N grows by one.
//   - Sessions and their generations never decrease along the committed states.
//
// The end of the source must also be reachable from every state (TestProtocol_NeverStuck,
// without abandoned requests).
//
// # Bounds and size
//
// Two things are bounded: the source, and the number of abandoned requests in flight that can
// still have an effect. Crashes, pauses, moves, timeouts and takeovers are unbounded. The state
// space is still finite, because states that differ only in names and numbering are merged (see
// canonicalize). Two tests compare this reduction with unreduced runs.
//
//	source     abandoned  TV1 states  TV2 states  runs
//	{1,2}      1              78,550     111,315  always
//	{1,2}      3             508,360     703,446  CDCD_TEST_ALL=1
//	{2,1,1}    2             538,237     645,025  CDCD_TEST_ALL=1
//	{1,2,1,2}  1             514,909     538,093  CDCD_TEST_ALL=1
//
// The rules hold in all of these configurations, which take a few seconds each.
//
// # The purpose of Confirm and Session
//
// Exactly-once delivery depends on neither. It depends on reading the state after
// InitProducerID: by then every transaction of an earlier epoch is decided, and no other owner
// can commit without fencing the reader. Without Session, Confirm or both, no record is lost or
// duplicated and no transaction is torn (TestVariants_Hold). Session may come before or after
// the read. Reading the state before InitProducerID is unsafe even with both, because an
// in-doubt commit may become visible after the read.
//
// Session preserves the order of owners. Without it, an owner that pauses after Confirm can
// take over from its successor and commit under an obsolete generation. Session protects the
// tables and mirrors in raft from that.
//
// An owner that keeps a rejected batch in memory and resends it after reinitialising duplicates
// the batch. cdcd's owners keep nothing. If one ever did, Session would prevent the duplicate
// only if raft rejected a session as soon as the connector moved (Strict). Package offsets
// rejects it only once a later generation has opened a session, which allows this sequence:
//
//	A Confirm(1): yes; raft places the connector on B, 2; B Confirm(2): yes
//	B InitProducerID; A InitProducerID, Session(1): done, because B has none yet
//	B Session(2): done; A commits; B is rejected, and would resend its batch
//
// Confirm usually keeps a zombie from aborting its successor's transaction. It cannot always do
// so, because the zombie may pause after Confirm.
//
// The session ID is chosen after the read, and exceeds that of the last state. Otherwise a raft
// cluster that lost its disks would count from 1 again, and sessions would decrease (ReadLast
// with RaftLost).
//
// # Comparing raft and Kafka
//
// An owner halts the connector if raft's mirror is ahead of the state that it read, or if the
// state's session is ahead of raft's. Neither may happen unless data was lost. Avoiding false
// alarms depends on when raft is queried:
//
//   - The mirror must be read before InitProducerID (ComparedEarly). If it is read after the
//     state (ComparedLate), an owner that pauses in between sees its successor's commits.
//     Confirming ownership before halting (ComparedConfirmed) helps only with a Strict raft;
//     otherwise a predecessor may have written, and the rightful owner halts.
//   - The newest session must be read after the state. An earlier value may be older than the
//     state's session (ComparedTooEarly).
//
// # Simplifications, and why they are sound
//
//   - Confirm and the read of the last state are one step each. Any delay before or after the
//     instant of their answer is equivalent to a pause.
//   - A broker validates and appends a Produce in one step, and knows the coordinator's epoch.
//     Brokers since 3.6 verify every first batch with the coordinator (KIP-890), and the sink
//     rejects older brokers.
//   - Each record is one batch, the records and their state are written sequentially, and there
//     is one data partition. Nothing reads the records before all are acknowledged, and the
//     coordinator decides for all partitions together. The first batch of an epoch may have any
//     sequence number, which is more permissive than a broker that knows the producer.
//   - The markers of all partitions are written at once, because the reader waits for all of
//     them.
//   - Raft is a single copy that applies commands in one order. A stale follower that confirms
//     nothing is equivalent to a paused owner.
//   - Epoch exhaustion, expiry of producer IDs and of the transactional ID, compaction, and
//     loss of acknowledged Kafka writes are not modelled.
//   - There are no clocks, so nothing can depend on time.
package model
