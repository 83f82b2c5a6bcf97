package verify

import (
	"context"
	"errors"
	"io/fs"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/topic"
	"cdcd/sink/kafka"
)

// kafkaTopic is the topicReader of a Kafka topic. A topic that does not exist has no partitions,
// because the connector creates it only for the first record.
type kafkaTopic struct {
	client   *topic.Client
	name     string
	info     topic.Info
	comparer *compare.Comparer
	form     compare.Form // that of the table
}

func openTopic(ctx context.Context, client *topic.Client, output *compare.Output, form compare.Form) (*kafkaTopic, error) {
	comparer, err := output.NewComparer()
	if err != nil {
		return nil, tableError{err}
	}
	t := &kafkaTopic{client: client, name: output.Topic, comparer: comparer, form: form}
	return t, t.refreshInfo(ctx)
}

func (t *kafkaTopic) refreshInfo(ctx context.Context) (err error) {
	if t.info, err = t.client.Describe(ctx, t.name); errors.Is(err, kafka.ErrMissingTopic) {
		return nil
	}
	return err
}

func (t *kafkaTopic) startOffsets() topic.Offsets { return t.info.Start }

func (t *kafkaTopic) endOffsets(ctx context.Context) (topic.Offsets, error) {
	end, err := t.client.EndOffsets(ctx, t.name)
	if errors.Is(err, kafka.ErrMissingTopic) {
		return nil, nil
	}
	return end, err
}

func (t *kafkaTopic) offsetsAt(ctx context.Context, timestamp int64) (topic.Offsets, error) {
	return t.client.OffsetsAt(ctx, t.name, timestamp)
}

func (t *kafkaTopic) read(ctx context.Context, from, to topic.Offsets, visit func(*record) error) error {
	return t.client.Read(ctx, t.name, from, to, t.digestRecords(ctx, visit))
}

func (t *kafkaTopic) readAt(ctx context.Context, partition int32, offsets []int64, visit func(*record) error) error {
	return t.client.ReadAt(ctx, t.name, partition, offsets, t.digestRecords(ctx, visit))
}

func (t *kafkaTopic) digestRecords(ctx context.Context, visit func(*record) error) func(*topic.Record) error {
	var r record
	return func(raw *topic.Record) error {
		d, err := t.comparer.Record(ctx, raw, t.form)
		if err != nil {
			return err
		}
		r = record{key: d.Key, raw: raw, recordDigest: recordDigest{
			Location: Location{raw.Partition, raw.Offset}, encoding: d.Encoding, value: d.Value, size: roundSize(raw.Size()), kind: d.Kind,
		}}
		return visit(&r)
	}
}

func (t *kafkaTopic) decode(ctx context.Context, r *record) error {
	if r.kind != compare.Live || r.raw.Value == nil { // see rereadDuplicates
		return nil
	}
	d, err := t.comparer.Record(ctx, r.raw, compare.Decoded)
	r.value, r.kind = d.Value, d.Kind
	return err
}

// newLocator first decodes a key, whose schema the locator can then recognize.
func (t *kafkaTopic) newLocator(ctx context.Context, output *compare.Output) (*compare.Locator, error) {
	err := t.read(ctx, t.info.Start, t.info.End, func(r *record) error {
		if r.hasKey() {
			return fs.SkipAll
		}
		return nil
	})
	if err != nil && !errors.Is(err, fs.SkipAll) {
		return nil, err
	}
	locator, err := output.NewLocator(ctx, len(t.info.End))
	return locator, wrapTableError(err)
}
