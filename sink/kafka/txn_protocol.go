package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// txnProtocol is one of Kafka's two transaction protocols.
type txnProtocol interface {
	produceFormat(id string) wireFormat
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
		return nil, fmt.Errorf("%w: AddPartitionsToTxn version is %d (need %d), metadata.version is %d (need %d); "+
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
