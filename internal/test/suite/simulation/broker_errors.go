package simulation

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// errorPeriod is the time after which an injected error ends, even if too few requests have met it.
const errorPeriod = 5 * time.Second

// brokerError is a transient error of one kind of request.
type brokerError struct {
	request kmsg.Key
	err     *kerr.Error
	applied bool // the request takes effect nevertheless
}

func (e brokerError) String() string {
	if e.applied {
		return e.request.Name() + ":" + e.err.Message + ":applied"
	}
	return e.request.Name() + ":" + e.err.Message
}

func listErrors(request kmsg.Key, applied bool, errs ...*kerr.Error) (list []brokerError) {
	for _, err := range errs {
		list = append(list, brokerError{request, err, applied})
	}
	return list
}

// produceErrors lists some codes twice. If a leader fails while it waits for its replicas, its successor
// may or may not have the batch.
func produceErrors() []brokerError {
	return slices.Concat(
		listErrors(kmsg.Produce, false, kerr.NotLeaderForPartition, kerr.RequestTimedOut, kerr.NotEnoughReplicas, kerr.KafkaStorageError, kerr.UnknownTopicOrPartition),
		listErrors(kmsg.Produce, true, kerr.NotLeaderForPartition, kerr.RequestTimedOut, kerr.NotEnoughReplicasAfterAppend),
	)
}

// coordinatorErrors includes the errors of a write to the transaction log that is replicated after all.
func coordinatorErrors() []brokerError {
	list := slices.Concat(listErrors(kmsg.FindCoordinator, false, kerr.CoordinatorNotAvailable), listErrors(kmsg.Produce, false, kerr.ConcurrentTransactions))
	for _, request := range []kmsg.Key{kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.EndTxn} {
		list = append(list, listErrors(request, false, kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress, kerr.ConcurrentTransactions)...)
		list = append(list, listErrors(request, true, kerr.NotCoordinator, kerr.CoordinatorNotAvailable)...)
	}
	return list
}

// lookupErrors occur during an election.
func lookupErrors() []brokerError {
	return slices.Concat(
		listErrors(kmsg.Metadata, false, kerr.LeaderNotAvailable),
		listErrors(kmsg.ListOffsets, false, kerr.NotLeaderForPartition, kerr.OffsetNotAvailable),
		listErrors(kmsg.Fetch, false, kerr.NotLeaderForPartition, kerr.KafkaStorageError),
		listErrors(kmsg.DescribeTransactions, false, kerr.NotCoordinator, kerr.CoordinatorLoadInProgress),
	)
}

// fail answers cdcd's next requests of one kind with an error, and calls onHit if there is one.
func (b *broker) fail(e brokerError, requests int, onHit func()) {
	if e.applied {
		b.responses.replaceCodes(e, requests, onHit)
		return
	}
	// kfake would apply some requests if it recognized the error's address.
	fault := b.cluster.Fault(kfake.Fault{Keys: []kmsg.Key{e.request}, Err: new(*e.err), Count: requests, When: func(r kmsg.Request) bool {
		if !e.appliesTo(r) {
			return false
		}
		onHit()
		return true
	}})
	time.AfterFunc(errorPeriod, fault.Remove)
}

// appliesTo excludes the requests of the broker's own client, and those that cannot have the error.
func (e brokerError) appliesTo(request kmsg.Request) bool {
	switch r := request.(type) {
	case *kmsg.FetchRequest:
		return r.Rack != checkerRack
	case *kmsg.MetadataRequest:
		return r.Topics != nil
	case *kmsg.ProduceRequest: // only with KIP-890 does a leader pass on the coordinator's error
		return e.err.Code != kerr.ConcurrentTransactions.Code || (r.Version >= 12 && r.TransactionID != nil)
	}
	return true
}
