package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"cdcd/offsets"
	"cdcd/sink/kafka"
)

// letterFetchBytes limits a fetch from the dead letter topic.
const letterFetchBytes = 1 << 20

// ReadDeadLetters calls visit for each committed dead letter of a connector of the running cluster.
// A letter is JSON, and is valid only during the call.
func (f Finder) ReadDeadLetters(ctx context.Context, name string, visit func(written time.Time, letter []byte) error) error {
	a, err := f.fetchApplied(ctx, name, "start the daemon")
	if err != nil {
		return err
	}
	if a.Stored.Config == nil {
		return fmt.Errorf("%w: %s", offsets.ErrUnknownConnector, name)
	}
	cfg, target, err := f.resolve(name, a, false)
	if err == nil {
		err = f.checkSystems(ctx, cfg, target, kafkaSystem)
	}
	if err != nil {
		return err
	}
	visitOwn := func(written time.Time, value []byte) error {
		var letter struct{ Name string }
		if json.Unmarshal(value, &letter) == nil && letter.Name == cfg.Format.TopicPrefix {
			return visit(written, value)
		}
		return nil
	}
	topic := cfg.Format.DeadLetterTopic
	switch {
	case topic == "":
		return fmt.Errorf("connector %s has no cdcd.dead.letter.topic; set it to report rejected rows instead of stopping", name)
	case cfg.SinkType == pulsarType:
		err = pulsarTarget{f.Config, cfg, zap.NewNop()}.scan(ctx, topic, visitOwn)
	default:
		err = scanCommitted(ctx, target.Config, topic, visitOwn)
	}
	if err == nil || (errors.Is(err, kafka.ErrMissingTopic) && a.Stored.Offset.DeadLetterTotal == 0) { // the first letter creates the topic
		return nil
	}
	return fmt.Errorf("read the dead letter topic %s: %w", topic, err)
}

// scanCommitted reads each partition up to its current end. It waits for open transactions.
func scanCommitted(ctx context.Context, cfg kafka.Config, topic string, visit func(time.Time, []byte) error) error {
	consumer, err := kafka.NewConsumer(cfg, 0)
	if err != nil {
		return err
	}
	defer consumer.Close()
	info, err := consumer.Describe(ctx, topic)
	cursor := consumer.NewCursor(topic, letterFetchBytes, nil)
	for p := 0; p < len(info.End) && err == nil; p++ {
		for cursor.MoveTo(int32(p), info.Start[p]); err == nil; {
			var r *kafka.ConsumedRecord
			if r, err = cursor.Next(ctx, 0, info.End[p]); r == nil {
				break
			}
			err = visit(time.UnixMilli(r.Timestamp), r.Value)
		}
	}
	return err
}
