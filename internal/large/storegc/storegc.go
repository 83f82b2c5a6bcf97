package storegc

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"cdcd/internal/base/topicname"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/large/largevalue"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

const (
	// minGrace covers clock differences, and the delay between an upload and its record.
	minGrace = 24 * time.Hour
	// deleteBatch is the number of objects that are deleted between two progress reports.
	deleteBatch = 1000
)

// Options holds the settings of a run.
type Options struct {
	Now              time.Time
	Grace            time.Duration
	Timeout          time.Duration // limits each Kafka request, including its retries
	ExtraTopics      []string      // further topics with references, scanned last and in this order
	DeletedTopics    []string      // topics that count as empty if they do not exist
	SkipClusterCheck bool
	DryRun           bool
	// Progress receives the current step and its counts. The total is 0 if it is unknown.
	Progress func(step string, done, total int64)
}

// Validate checks the options. Its errors name the flags of cdcd store gc.
func (o Options) Validate() error {
	if o.Grace < minGrace {
		return errors.New("--grace must be at least 1d, because an object is uploaded before its record is written")
	}
	if o.Timeout <= 0 {
		return errors.New("--timeout must be positive")
	}
	for _, topic := range slices.Concat(o.ExtraTopics, o.DeletedTopics) {
		if !topicname.Valid(topic) {
			return fmt.Errorf("invalid topic name %q", topic)
		}
	}
	return nil
}

// Count is a number of objects and their total size.
type Count struct {
	Objects int64 `json:"objects"`
	Bytes   int64 `json:"bytes"`
}

func (c *Count) add(size int64) { c.Objects, c.Bytes = c.Objects+1, c.Bytes+size }

// Summary is the result of a run.
type Summary struct {
	Topics       int64 `json:"topics"`  // scanned
	Records      int64 `json:"records"` // scanned
	Recent       Count `json:"recent"`  // kept because of the grace period
	Referenced   Count `json:"referenced"`
	Unrecognized Count `json:"unrecognized"` // kept because the key has another form
	Garbage      Count `json:"garbage"`      // unreferenced objects and stale temporary files
}

// candidate is an object that is older than the grace period.
type candidate struct {
	checksum   [sha256.Size]byte
	size       int64
	referenced bool
}

func compareCandidates(a, b candidate) int { return bytes.Compare(a.checksum[:], b.checksum[:]) }

// collector holds the state of one run.
type collector struct {
	Options
	store      objectstore.Store
	kafka      kafka.Target
	candidates map[topicDay][]candidate // sorted by checksum
	temporary  []objectstore.Object
	topics     map[string]bool
	summary    Summary
}

// Run deletes the unreferenced objects of the connector k.Connector. It deletes nothing unless it
// has read every topic completely.
func Run(ctx context.Context, store objectstore.Store, k kafka.Target, o Options) (Summary, error) {
	if err := o.Validate(); err != nil {
		return Summary{}, err
	}
	c := &collector{Options: o, store: store, kafka: k, candidates: map[topicDay][]candidate{}, topics: map[string]bool{}}
	for _, step := range []func(context.Context) error{c.listObjects, c.checkCluster, c.scanTopics} {
		if err := step(ctx); err != nil {
			return Summary{}, fmt.Errorf("nothing was deleted: %w", err)
		}
	}
	for _, size := range c.garbage {
		c.summary.Garbage.add(size)
	}
	if o.DryRun {
		return c.summary, nil
	}
	return c.summary, c.deleteGarbage(ctx)
}

func (c *collector) listObjects(ctx context.Context) error {
	const step = "listing objects"
	prefix, cutoff := largevalue.Prefix(c.kafka.Connector), c.Now.Add(-c.Grace)
	isDirectory := strings.HasPrefix(c.store.URL(prefix), "file:")
	var listed int64
	c.Progress(step, 0, 0)
	for object, err := range c.store.List(ctx, prefix) {
		if err != nil {
			return objectstore.NameHungFile(c.store, err)
		}
		listed++
		c.Progress(step, listed, 0)
		key, hasPrefix := strings.CutPrefix(object.Key, prefix)
		suffix := strings.LastIndex(key, ".tmp-")
		temporary := isDirectory && suffix > strings.LastIndexByte(key, '/')
		if temporary {
			key = key[:suffix]
		}
		name, ok := parseName(key)
		switch {
		case !ok && strings.HasPrefix(key, largevalue.ProbeName):
			continue
		case !ok || !hasPrefix:
			c.summary.Unrecognized.add(object.Size)
			continue
		case !name.day.AddDate(0, 0, 1).Before(cutoff) || !object.Modified.Before(cutoff) || object.Modified.IsZero():
			c.summary.Recent.add(object.Size)
		case temporary:
			c.temporary = append(c.temporary, object)
		default:
			c.candidates[name.topicDay] = append(c.candidates[name.topicDay], candidate{checksum: name.checksum, size: object.Size})
		}
		if !temporary {
			c.topics[name.topic] = true
		}
	}
	for day, list := range c.candidates {
		slices.SortFunc(list, compareCandidates)
		// If a listing repeated a key, a reference would protect only one of the entries.
		c.candidates[day] = slices.CompactFunc(list, func(a, b candidate) bool { return a.checksum == b.checksum })
	}
	return nil
}

// checkCluster verifies that the connector has written to this Kafka cluster. Another cluster may
// have topics with the same names. At-least-once delivery leaves no state topic to check.
func (c *collector) checkCluster(ctx context.Context) error {
	if c.SkipClusterCheck || c.kafka.AtLeastOnce || len(c.topics) == 0 {
		return nil
	}
	c.Progress("checking the Kafka cluster", 0, 0)
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	state, err := c.kafka.Peek(ctx)
	problem := "is missing or empty"
	switch {
	case err != nil:
		return err
	case state.Foreign != nil:
		problem = fmt.Sprintf("was written by another deployment (cluster.name %q, Kafka cluster %q)", state.Last.Cluster, state.Last.Kafka)
	case state.Last != nil:
		return nil
	}
	return fmt.Errorf("%s may be the wrong Kafka cluster: the state topic %s %s; if the cluster is correct, use --skip-cluster-check",
		strings.Join(c.kafka.Brokers, ","), target.StateTopic(c.kafka.Connector), problem)
}

// scanTopics reads the extra topics last, so that it finds a reference that is copied and then
// expires during the run.
func (c *collector) scanTopics(ctx context.Context) error {
	for _, topic := range c.ExtraTopics {
		delete(c.topics, topic)
	}
	topics := append(slices.Sorted(maps.Keys(c.topics)), c.ExtraTopics...)
	for i, topic := range topics {
		step := fmt.Sprintf("scanning topic %d of %d, %s", i+1, len(topics), topic)
		c.Progress(step, 0, 0)
		err := kafka.Scanner{
			Config: c.kafka.Config, Timeout: c.Timeout, Record: c.markReferenced,
			Progress: func(done, total int64) { c.Progress(step, done, total) },
		}.Scan(ctx, topic)
		switch {
		case err == nil:
			c.summary.Topics++
		case !errors.Is(err, kafka.ErrMissingTopic):
			return fmt.Errorf("cannot read topic %s: %w", topic, err)
		case !slices.Contains(c.DeletedTopics, topic):
			return fmt.Errorf("cannot read topic %s: %w; check the name, the Kafka cluster and the ACLs or, if the topic was deleted, use --deleted-topic %[1]s", topic, err)
		}
	}
	return nil
}

func (c *collector) markReferenced(r kafka.ScannedRecord) error {
	c.summary.Records++
	name, ok, err := parseReference(r)
	if !ok {
		return err
	}
	list := c.candidates[name.topicDay]
	if i, found := slices.BinarySearchFunc(list, candidate{checksum: name.checksum}, compareCandidates); found && !list[i].referenced {
		list[i].referenced = true
		c.summary.Referenced.add(list[i].size)
	}
	return nil
}

// garbage iterates over the keys and sizes of the objects to delete.
func (c *collector) garbage(yield func(key string, size int64) bool) {
	for _, object := range c.temporary {
		if !yield(object.Key, object.Size) {
			return
		}
	}
	for day, list := range c.candidates {
		for _, object := range list {
			if !object.referenced && !yield(objectName{day, object.checksum}.key(c.kafka.Connector), object.size) {
				return
			}
		}
	}
}

func (c *collector) deleteGarbage(ctx context.Context) error {
	var keys []string
	var deleted int64
	total := c.summary.Garbage.Objects
	for key := range c.garbage {
		if keys = append(keys, key); len(keys) < deleteBatch && deleted+int64(len(keys)) < total {
			continue
		}
		c.Progress("deleting objects", deleted, total)
		err := ctx.Err()
		if err == nil {
			err = objectstore.NameHungFile(c.store, c.store.Delete(ctx, keys...))
		}
		if err != nil {
			return fmt.Errorf("stopped after deleting at least %d of %d objects: %w", deleted, total, err)
		}
		deleted, keys = deleted+int64(len(keys)), keys[:0]
	}
	return nil
}
