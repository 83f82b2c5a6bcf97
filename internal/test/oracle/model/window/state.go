package window

import "fmt"

const (
	maxRecords  = 8
	maxInFlight = 6
	producerIDs = 2 // the sender renumbers at most once
)

// fault is a set of optional broker behaviours.
type fault uint8

const (
	sizeLimit    fault = 1 << iota // every batch of several records is too large
	changedLimit                   // any attempt to write several records may be too large
	restart                        // the broker loads a producer snapshot, which contains only the last batch
	idleExpiry                     // the producer state expires between transactions
	stateLoss                      // the producer state is lost at any time
)

// variant is a set of deviations from the sender's rules.
type variant uint16

const (
	severalConnections    variant = 1 << iota // the broker handles the requests in any order
	pipelineFirst                             // the first batch of a producer ID is not sent alone
	pipelineAfterIdle                         // the first batch of a later transaction is not sent alone
	widerWindow                               // the window exceeds the broker's cache by one batch
	skipDrain                                 // an error is handled without waiting for the other replies
	trustLaterAck                             // an acknowledgement also covers the earlier batches
	renumberLaterInDoubt                      // renumbering ignores doubt about later batches
	renumberOldestInDoubt                     // renumbering ignores doubt about the oldest batch
	splitInDoubt                              // splitting ignores doubt about later batches
)

// anomaly is an undesirable event.
type anomaly string

const (
	loss      anomaly = "loss"      // an unwritten record is acknowledged
	gap       anomaly = "gap"       // a record is written before its predecessor
	duplicate anomaly = "duplicate" // a record is written twice under one producer ID
	rewrite   anomaly = "rewrite"   // a record is written under two producer IDs
	stop      anomaly = "stop"      // the sender stops
	stuck     anomaly = "stuck"     // the sender neither finishes nor stops after the faults end
)

type model struct {
	window  uint8
	batches []uint8 // record count of each batch
	faults  fault
	variant variant
}

func (m *model) allows(f fault) bool { return m.faults&f != 0 }
func (m *model) uses(v variant) bool { return m.variant&v != 0 }

// recordSet contains record i if bit i is set.
type recordSet uint8

// batch contains the records from first to end-1. Record numbers serve as sequence numbers,
// because the two differ by a constant for each producer ID.
type batch struct{ producer, first, end uint8 }

func (b batch) records() recordSet { return 1<<b.end - 1<<b.first }

func (b batch) String() string {
	return fmt.Sprintf("%c[%d:%d]", 'A'+b.producer, b.first, b.end)
}

type reply uint8

const (
	noReply reply = iota
	acknowledged
	uncertain // for example REQUEST_TIMED_OUT, or a broken connection
	rejected  // for example NOT_ENOUGH_REPLICAS
	tooLarge
	badSequence // OUT_OF_ORDER_SEQUENCE_NUMBER or UNKNOWN_PRODUCER_ID
)

func (r reply) String() string {
	return [...]string{"", "acknowledged", "uncertain", "rejected", "too large", "bad sequence"}[r]
}

type request struct {
	batch batch
	reply reply
}

type state struct {
	// The sender.
	lastRecords recordSet // the last record of each batch
	inDoubt     recordSet
	acked       uint8 // number of acknowledged records
	producer    uint8
	pipelining  bool
	stopped     bool
	failure     reply // the oldest batch's error, until it is handled

	// The network.
	requests  [maxInFlight]request
	inFlight  uint8
	abandoned [producerIDs][maxRecords]recordSet // by first record: the last records of the batches

	// The broker.
	cache   [producerIDs][maxInFlight]batch // newest first
	written [producerIDs]recordSet
}

func (s *state) isWritten(r recordSet) bool { return r&^(s.written[0]|s.written[1]) == 0 }

// step is a transition and its resulting state.
type step struct {
	state
	action  string
	subject request
	anomaly anomaly
}
