package kafka

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// txnProtocol is one of Kafka's two transaction protocols.
type txnProtocol interface {
	produceFormat(id string) wireFormat
	// addPartitions adds partitions to the open transaction.
	addPartitions(ctx context.Context, t *Transactional, ps []*partition) error
	// endTransaction commits or aborts, and returns the producer ID and epoch for the next
	// transaction.
	endTransaction(ctx context.Context, t *Transactional, owner producer, commit bool) (producer, error)
}

// chooseProtocol selects the transaction protocol from the brokers' capabilities.
func (t *Transactional) chooseProtocol(ctx context.Context) (l txnProtocol, err error) {
	err = t.retryRequest(ctx, "versions", Write, func(ctx context.Context) (bool, error) {
		caps, err := t.k.client.fetchCapabilities(ctx)
		if err != nil {
			return true, err
		}
		t.k.client.versions = caps.versions
		l, err = caps.selectProtocol(t.cfg.Classic)
		return true, err
	})
	return l, err
}

// capabilities holds the contents of an ApiVersions response.
type capabilities struct {
	versions map[int16]int16  // the highest version per API key
	features map[string]int16 // finalized feature levels, which all brokers support
}

func parseCapabilities(resp *kmsg.ApiVersionsResponse) capabilities {
	a := capabilities{map[int16]int16{}, map[string]int16{}}
	for i := range resp.ApiKeys {
		a.versions[resp.ApiKeys[i].ApiKey] = resp.ApiKeys[i].MaxVersion
	}
	for i := range resp.FinalizedFeatures {
		a.features[resp.FinalizedFeatures[i].Name] = resp.FinalizedFeatures[i].MaxVersionLevel
	}
	return a
}

// These versions of AddPartitionsToTxn and metadata.version identify Kafka 3.6 or later. Either
// is sufficient, because future releases may stop advertising AddPartitionsToTxn v4 to clients
// (KAFKA-15757).
//
// Kafka 3.6 rejects a Produce request that arrives after its transaction has ended (KIP-890).
// Older brokers would leave a hanging transaction.
const (
	verifyingRequest  = 4
	verifyingMetadata = 12 // metadata.version 3.6-IV0
)

// selectProtocol chooses the transaction protocol from the cluster's transaction.version
// feature. API versions are not enough: a cluster at transaction.version 1 accepts version 2
// requests without providing their guarantees.
func (a capabilities) selectProtocol(classic bool) (txnProtocol, error) {
	join, metadata := a.versions[kmsg.AddPartitionsToTxn.Int16()], a.features["metadata.version"]
	switch {
	case classic:
		return protocolV1{}, nil
	case join < verifyingRequest && metadata < verifyingMetadata:
		return nil, fmt.Errorf("%w: the highest AddPartitionsToTxn version is %d (need %d), and the feature metadata.version is %d (need %d); "+
			"upgrade Kafka, set cdcd.transaction.protocol=classic for brokers that are not Apache Kafka, or set exactly.once.support=disabled",
			ErrTooOld, join, verifyingRequest, metadata, verifyingMetadata)
	case a.features["transaction.version"] >= 2:
		return protocolV2{}, nil
	}
	return protocolV1{}, nil
}

// protocolV2 implements KIP-890. Produce adds a partition to the transaction implicitly, and
// each EndTxn increments the epoch, which fences late requests from the previous transaction.
type protocolV2 struct{}

func (protocolV2) produceFormat(id string) wireFormat {
	return wireFormat{version: 12, id: id, attributes: attrTransactional}
}

func (protocolV2) addPartitions(context.Context, *Transactional, []*partition) error { return nil }

func (protocolV2) endTransaction(ctx context.Context, t *Transactional, owner producer, commit bool) (next producer, err error) {
	err = t.endTxn(ctx, EndTxn2, 5, owner, commit, func(resp *kmsg.EndTxnResponse) {
		next = producer{id: resp.ProducerID, epoch: resp.ProducerEpoch}
	})
	if err == nil && next.id < 0 {
		next = owner
	}
	return next, err
}

// protocolV1 implements the transactions of KIP-98. The client registers each partition with
// the coordinator, and the producer epoch changes only with InitProducerID.
type protocolV1 struct{}

func (protocolV1) produceFormat(id string) wireFormat {
	return wireFormat{version: 8, id: id, attributes: attrTransactional}
}

func (protocolV1) endTransaction(ctx context.Context, t *Transactional, owner producer, commit bool) (producer, error) {
	return owner, t.endTxn(ctx, EndTxn, 3, owner, commit, func(*kmsg.EndTxnResponse) {})
}

func (protocolV1) addPartitions(ctx context.Context, t *Transactional, ps []*partition) error {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.SetVersion(t.k.client.supportedVersion(kmsg.AddPartitionsToTxn, 3))
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = t.id, t.k.owner.id, t.k.owner.epoch
	req.Topics = groupByTopic(ps)
	return t.retryRequest(ctx, "add partitions", Coordinate, func(ctx context.Context) (bool, error) {
		r, sent, err := t.coordinator.send(ctx, req)
		if err == nil {
			err = mostSevereError(r.(*kmsg.AddPartitionsToTxnResponse))
		}
		return sent, err
	})
}

func groupByTopic(ps []*partition) []kmsg.AddPartitionsToTxnRequestTopic {
	at := map[*topic]int{}
	var topics []kmsg.AddPartitionsToTxnRequestTopic
	for _, p := range ps {
		i, ok := at[p.topic]
		if !ok {
			i = len(topics)
			at[p.topic] = i
			t := kmsg.NewAddPartitionsToTxnRequestTopic()
			t.Topic = p.topic.name
			topics = append(topics, t)
		}
		topics[i].Partitions = append(topics[i].Partitions, p.index)
	}
	return topics
}

// codeNotAttempted is OPERATION_NOT_ATTEMPTED: the broker skipped this partition because
// another one in the request failed.
const codeNotAttempted = 55

// mostSevereError returns the error with the highest Class in resp, ignoring
// OPERATION_NOT_ATTEMPTED.
func mostSevereError(resp *kmsg.AddPartitionsToTxnResponse) error {
	var found error
	var class Class
	for i := range resp.Topics {
		for _, p := range resp.Topics[i].Partitions {
			err := codeError(p.ErrorCode)
			if err == nil || p.ErrorCode == codeNotAttempted {
				continue
			}
			if c := Classify(Coordinate, err); found == nil || c > class {
				found, class = annotateMissingACL(err, "Write", resp.Topics[i].Topic), c
			}
		}
	}
	return cmp.Or(found, codeError(resp.ErrorCode))
}
