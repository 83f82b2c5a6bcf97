package kafka

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// level is one of Kafka's two transaction protocols.
type level interface {
	dialect(id string) dialect
	// join lets partitions into the open transaction.
	join(ctx context.Context, t *Transactional, ps []*partition) error
	// end ends the transaction and returns who writes the next one.
	end(ctx context.Context, t *Transactional, owner producer, commit bool) (producer, error)
}

// chooseLevel asks what the brokers can, and chooses the protocol.
func (t *Transactional) chooseLevel(ctx context.Context) (l level, err error) {
	err = t.insist(ctx, "versions", Write, func(ctx context.Context) (bool, error) {
		shown, err := t.k.client.abilities(ctx)
		if err != nil {
			return true, err
		}
		t.k.client.versions = shown.versions
		l, err = shown.level(t.cfg.Classic)
		return true, err
	})
	return l, err
}

// abilities are what brokers say of themselves.
type abilities struct {
	versions map[int16]int16  // the highest of each request
	features map[string]int16 // finalized: that all brokers of the cluster have
}

func abilitiesOf(resp *kmsg.ApiVersionsResponse) abilities {
	a := abilities{map[int16]int16{}, map[string]int16{}}
	for i := range resp.ApiKeys {
		a.versions[resp.ApiKeys[i].ApiKey] = resp.ApiKeys[i].MaxVersion
	}
	for i := range resp.FinalizedFeatures {
		a.features[resp.FinalizedFeatures[i].Name] = resp.FinalizedFeatures[i].MaxVersionLevel
	}
	return a
}

// What shows a Kafka of 3.6 or later. Its brokers refuse a delayed produce to a
// transaction that is over, which would leave one that hangs (KIP-890). For that they ask
// each other with AddPartitionsToTxn 4, which clients may not be shown for ever
// (KAFKA-15757).
const (
	verifyingRequest  = 4
	verifyingMetadata = 12 // 3.6-IV0
)

// level goes by the finalized feature transaction.version: a cluster at level 1 accepts
// the requests of level 2 as well, and does not mean it.
func (a abilities) level(classic bool) (level, error) {
	join, metadata := a.versions[kmsg.AddPartitionsToTxn.Int16()], a.features["metadata.version"]
	switch {
	case classic:
		return level1{}, nil
	case join < verifyingRequest && metadata < verifyingMetadata:
		return nil, fmt.Errorf("%w: the request AddPartitionsToTxn goes up to version %d there, not %d, and the feature metadata.version is %d, not %d; "+
			"upgrade Kafka, set cdcd.transaction.protocol=classic for brokers that are not Kafka, or exactly.once.support=disabled",
			ErrTooOld, join, verifyingRequest, metadata, verifyingMetadata)
	case a.features["transaction.version"] >= 2:
		return level2{}, nil
	}
	return level1{}, nil
}

// level2 is KIP-890: a partition joins a transaction by being written to, and
// every end gives a new epoch, which a late request of the transaction before
// does not have.
type level2 struct{}

func (level2) dialect(id string) dialect {
	return dialect{version: 12, id: id, attributes: attrTransactional}
}

func (level2) join(context.Context, *Transactional, []*partition) error { return nil }

func (level2) end(ctx context.Context, t *Transactional, owner producer, commit bool) (next producer, err error) {
	err = t.endTxn(ctx, EndTxn2, 5, owner, commit, func(resp *kmsg.EndTxnResponse) {
		next = producer{id: resp.ProducerID, epoch: resp.ProducerEpoch}
	})
	if err == nil && next.id < 0 {
		next = owner
	}
	return next, err
}

// level1 is the protocol of KIP-98: the coordinator is told of each partition,
// and the epoch changes with the owner only.
type level1 struct{}

func (level1) dialect(id string) dialect {
	return dialect{version: 8, id: id, attributes: attrTransactional}
}

func (level1) end(ctx context.Context, t *Transactional, owner producer, commit bool) (producer, error) {
	return owner, t.endTxn(ctx, EndTxn, 3, owner, commit, func(*kmsg.EndTxnResponse) {})
}

func (level1) join(ctx context.Context, t *Transactional, ps []*partition) error {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.SetVersion(t.k.client.at(kmsg.AddPartitionsToTxn, 3))
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = t.id, t.k.owner.id, t.k.owner.epoch
	req.Topics = joinTopics(ps)
	return t.insist(ctx, "add partitions", Coordinate, func(ctx context.Context) (bool, error) {
		r, sent, err := t.coords.ask(ctx, req)
		if err == nil {
			err = worst(r.(*kmsg.AddPartitionsToTxnResponse))
		}
		return sent, err
	})
}

func joinTopics(ps []*partition) []kmsg.AddPartitionsToTxnRequestTopic {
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

// codeNotAttempted is OPERATION_NOT_ATTEMPTED: another partition was at fault.
const codeNotAttempted = 55

// worst is the error that matters most of a response: one that says why.
func worst(resp *kmsg.AddPartitionsToTxnResponse) error {
	var found error
	var class Class
	for i := range resp.Topics {
		for _, p := range resp.Topics[i].Partitions {
			err := codeError(p.ErrorCode)
			if err == nil || p.ErrorCode == codeNotAttempted {
				continue
			}
			if c := Classify(Coordinate, err); found == nil || c > class {
				found, class = lacking(err, "Write", resp.Topics[i].Topic), c
			}
		}
	}
	return cmp.Or(found, codeError(resp.ErrorCode))
}
