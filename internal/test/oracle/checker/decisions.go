package checker

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionLog is the topic in which transaction coordinators store their state.
const transactionLog = "__transaction_state"

// The states in __transaction_state that record a decision to commit or abort. The checker
// reads these because later states no longer list the transaction's partitions.
const (
	prepareCommit kmsg.TransactionState = 2
	prepareAbort  kmsg.TransactionState = 3
)

// readDecisions returns the commit and abort decisions in __transaction_state, or nothing if
// that topic does not exist. Each producer's decisions are in order, because they are all in
// one partition.
func readDecisions(ctx context.Context, cl *kgo.Client, parts []*partition) ([]decision, error) {
	index := map[string]map[int32]int32{}
	for i, p := range parts {
		if index[p.topic] == nil {
			index[p.topic] = map[int32]int32{}
		}
		index[p.topic][p.number] = int32(i)
	}
	found, err := listExtents(ctx, cl, transactionLog)
	if err != nil {
		return nil, err
	}
	var out []decision
	for _, e := range found {
		r := &rawReader{client: cl, decompressor: kgo.DefaultDecompressor(), extent: e}
		err := r.read(ctx, func(b batch) error {
			for i := range b.records {
				d, ok, err := parseDecision(&b.records[i], index)
				if err != nil {
					return fmt.Errorf("%s-%d at %d: %w", e.topic, e.number, b.records[i].offset, err)
				}
				if ok {
					out = append(out, d)
				}
			}
			return nil
		}, func(abortedTxn) {})
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// parseDecision reads a commit or abort decision from a record of __transaction_state. ok is
// false for any other record. It is also false if the index map contains none of the
// transaction's partitions.
func parseDecision(r *rawRecord, index map[string]map[int32]int32) (d decision, ok bool, err error) {
	if r.value == nil || len(r.key) < 2 || r.key[0] != 0 || r.key[1] != 0 {
		return d, false, nil
	}
	var v kmsg.TxnMetadataValue
	if err := v.ReadFrom(r.value); err != nil {
		return d, false, fmt.Errorf("parse transaction metadata: %w", err)
	}
	if v.State != prepareCommit && v.State != prepareAbort {
		return d, false, nil
	}
	d = decision{producer: v.ProducerID, commit: v.State == prepareCommit}
	for _, t := range v.Topics {
		for _, number := range t.Partitions {
			if part, ok := index[t.Topic][number]; ok {
				d.parts = append(d.parts, part)
			}
		}
	}
	return d, len(d.parts) > 0, nil
}
