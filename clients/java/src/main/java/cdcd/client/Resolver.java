package cdcd.client;

import cdcd.client.Assembler.Partition;
import cdcd.client.LargeHeaders.Part;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Restores values that were too large for their topic: it fetches references and joins parts. Pass
 * it every record, in each partition's order, before the {@link Decoder}. It is not thread-safe.
 *
 * <p>It verifies each value's size and SHA-256 checksum. Small records and tombstones pass through.
 *
 * <p>A value reserves its memory at its first part, so the limit should be the largest value times
 * the number of assigned partitions. References are fetched one at a time. Returned records do not
 * count, and decoding needs several times a value's size.
 *
 * <p>Seek back only to a committed offset or a record's resumeOffset, because a poll can start
 * inside a value. Backward seeks are detected, and repeated parts of the latest value are ignored.
 * Remove the header cdcd.resume.offset if you republish a record.
 *
 * <p>A value must be smaller than 2 GiB.
 */
public final class Resolver {
  // Charged for each value, so that the limit also bounds the number of values.
  private static final int VALUE_OVERHEAD = 1024;
  private static final int MAX_ARRAY_BYTES = Integer.MAX_VALUE - 8;

  private static final class PartitionState {
    final Map<String, UnfinishedValue> unfinished = new HashMap<>();
    long last; // the offset of the latest record
    long commit; // advances only while no value is unfinished
    RuntimeException blockedBy; // the retryable exception of the latest record
    // The id, the resume offset and the offset of the latest joined value.
    String joinedId;
    long joinedFrom;
    long joinedAt;

    RuntimeException blockedException(KafkaRecord record) {
      String message =
          "follows a failed record: seek to offset %s, or call forget to skip it: %s"
              .formatted(last, blockedBy.getMessage());
      if (blockedBy instanceof StoreException) {
        return new StoreException(record, message, blockedBy);
      }
      return blockedBy instanceof BufferFullException
          ? new BufferFullException(record, message)
          : new MissingObjectException(record, message);
    }
  }

  private static final class UnfinishedValue {
    final long first; // offsets
    long last;
    Part expected;
    long updated = System.nanoTime();
    ByteBuffer data; // null after an error, while the remaining parts are skipped

    UnfinishedValue(Part part, long offset) {
      expected = part;
      first = offset;
      last = offset;
    }

    /** A seek repeats a part at the same offset, and a mirror at a new one. */
    boolean isDuplicate(KafkaRecord record, Part part) {
      return record.offset() <= last || (0 < part.index() && part.index() < expected.index());
    }

    /** Returns the value that the part completes, or null. */
    byte[] append(KafkaRecord record, Part part) {
      last = record.offset();
      updated = System.nanoTime();
      if (data == null) {
        return null;
      }
      if (part.index() > expected.index()) {
        throw missingPart(record);
      }
      byte[] bytes = record.value() == null ? new byte[0] : record.value();
      if (!part.equals(expected) || bytes.length > data.remaining()) {
        throw new RecordException(
            record, "the part does not match the earlier parts or the declared size");
      }
      data.put(bytes);
      expected = expected.next();
      if (!part.isLast()) {
        return null;
      }
      if (data.hasRemaining() || !part.digest().matches(data.array())) {
        throw new RecordException(record, "the joined value does not match its size or checksum");
      }
      return data.array();
    }

    IncompleteValueException missingPart(KafkaRecord record) {
      return new IncompleteValueException(record, "part " + expected.index() + " is missing");
    }
  }

  private final long limit;
  private final Store store;
  private final Map<Partition, PartitionState> partitions = new HashMap<>();
  private long reserved;

  /** Buffers at most limit bytes over all partitions. A value needs its size plus 1 KiB. */
  public Resolver(long limit) {
    this(limit, null);
  }

  /** Also fetches references, which are an error without a store. */
  public Resolver(long limit, Store store) {
    if (limit < 1) {
      throw new IllegalArgumentException("the limit must be positive");
    }
    this.limit = limit;
    this.store = store;
  }

  /**
   * Returns the record with its whole value, or nothing for a part that completes no value. A
   * joined record has the offset of its last part.
   *
   * <p>After {@link StoreException}, {@link MissingObjectException} or {@link BufferFullException},
   * the partition's later records fail in the same way until you pass the failed record again, or
   * skip it with {@link #forget}. After other exceptions, the next record skips the failed value.
   *
   * <p>If the buffer is full, raise the limit, or pause the partition until another value is
   * finished. If an object is missing, or its fetch always ends early, restore it or skip the
   * record. Snapshot the row of any skipped value. Such a value is reported once, or for each part
   * if less than 1 KiB of the limit is free.
   *
   * <p>To retry decoding or applying a joined value, reuse the returned record.
   */
  public Optional<KafkaRecord> resolve(KafkaRecord record) {
    PartitionState state = advanceTo(record);
    KafkaRecord whole = record;
    try {
      if (LargeHeaders.isPart(record)) {
        byte[] value = addPart(state, record);
        whole = value == null ? null : LargeHeaders.resolved(record, value, state.commit);
      } else if (LargeHeaders.isReference(record)) {
        whole = LargeHeaders.resolved(record, fetch(state, record), state.commit);
      } else if (record.resumeOffset() != state.commit) {
        whole = LargeHeaders.resolved(record, record.value(), state.commit);
      }
    } catch (StoreException | MissingObjectException | BufferFullException e) {
      state.blockedBy = e;
      throw e;
    }
    if (state.unfinished.isEmpty()) {
      state.commit = record.offset() + 1;
    }
    return Optional.ofNullable(whole);
  }

  /**
   * Returns the offsets to commit once all returned records are processed. They are never inside a
   * value, or beyond a record that has just failed. With an {@link Assembler}, commit the smaller
   * of these and its held offsets.
   */
  public Map<Partition, Long> offsets() {
    Map<Partition, Long> offsets = new HashMap<>();
    partitions.forEach((name, state) -> offsets.put(name, state.commit));
    return offsets;
  }

  /**
   * Discards a partition's parts and offset. Call it when the partition is revoked or lost, and
   * when you seek forward.
   */
  public void forget(String topic, int partition) {
    PartitionState state = partitions.remove(new Partition(topic, partition));
    if (state != null) {
      removeFrom(state, 0);
    }
  }

  /**
   * Discards the values that have received no part for at least age, such as those of aborted
   * transactions under read_uncommitted. Returns those that have not been reported yet.
   *
   * <p>A value also remains unfinished if retention deletes its unread parts, and holds its memory
   * and offset until it expires. Choose a long age, because valid values expire too if the consumer
   * stalls.
   */
  public List<IncompleteValueException> expire(Duration age) {
    List<IncompleteValueException> errors = new ArrayList<>();
    for (var entry : partitions.entrySet()) {
      Partition p = entry.getKey();
      for (UnfinishedValue value : List.copyOf(entry.getValue().unfinished.values())) {
        if (System.nanoTime() - value.updated < age.toNanos()) {
          continue;
        }
        if (value.data != null) {
          var first = new KafkaRecord(p.topic(), p.partition(), value.first, null, null, null);
          errors.add(value.missingPart(first));
        }
        remove(entry.getValue(), value.expected.id());
      }
    }
    return errors;
  }

  private PartitionState advanceTo(KafkaRecord record) {
    var name = new Partition(record.topic(), record.partition());
    PartitionState state = partitions.computeIfAbsent(name, unused -> new PartitionState());
    if (record.offset() <= state.last) {
      // A backward seek delivers these values again from their start.
      removeFrom(state, record.offset());
    } else if (state.blockedBy != null) {
      throw state.blockedException(record);
    }
    state.blockedBy = null;
    state.last = record.offset();
    if (state.unfinished.isEmpty()) {
      state.commit = record.offset();
    }
    return state;
  }

  private byte[] fetch(PartitionState state, KafkaRecord record) {
    if (store == null) {
      throw new RecordException(
          record,
          "cannot fetch a reference: create the Resolver with a Store for cdcd.large.store.url");
    }
    var want = LargeHeaders.parseReference(record);
    checkCapacity(state, record, want.size());
    return store.fetch(record, want);
  }

  private byte[] addPart(PartitionState state, KafkaRecord record) {
    Part part = LargeHeaders.parsePart(record);
    UnfinishedValue value = state.unfinished.get(part.id());
    if (value != null && value.isDuplicate(record, part)) {
      return null;
    }
    if (value == null && part.index() > 0 && part.id().equals(state.joinedId)) {
      if (record.offset() > state.joinedAt) { // repeated by a mirror
        return null;
      }
      state.commit = Math.min(state.commit, state.joinedFrom);
      throw new RecordException(
          record, "redelivery started inside a value: seek to offset " + state.commit);
    }
    if (value == null || part.index() == 0) {
      value = startValue(state, record, part);
    }
    try {
      byte[] joined = value.append(record, part);
      if (joined != null) {
        state.joinedId = part.id();
        state.joinedFrom = state.commit;
        state.joinedAt = record.offset();
      }
      return joined;
    } catch (IncompleteValueException | RecordException e) {
      releaseData(value);
      throw e;
    } finally {
      if (part.isLast()) {
        remove(state, part.id());
      }
    }
  }

  /** Reserves the whole size, so that every started value can finish. */
  private UnfinishedValue startValue(PartitionState state, KafkaRecord record, Part part) {
    remove(state, part.id());
    var value = new UnfinishedValue(part, record.offset());
    try {
      if (part.index() > 0) {
        throw new IncompleteValueException(
            record, "the first part has expired, or the consumer started inside the value");
      }
      checkCapacity(state, record, part.digest().size());
    } catch (IncompleteValueException | RecordException e) {
      if (!part.isLast() && fits(0)) { // skip the remaining parts
        state.unfinished.put(part.id(), value);
        reserved += VALUE_OVERHEAD;
      }
      throw e;
    }
    value.data = ByteBuffer.allocate((int) part.digest().size());
    state.unfinished.put(part.id(), value);
    reserved += VALUE_OVERHEAD + part.digest().size();
    return value;
  }

  private boolean fits(long size) {
    return size + VALUE_OVERHEAD <= limit - reserved;
  }

  /** Lets a partition wait only if it reserves no memory, or two could wait for each other. */
  private void checkCapacity(PartitionState state, KafkaRecord record, long size) {
    if (size > MAX_ARRAY_BYTES) {
      throw new RecordException(record, "a value of " + size + " bytes does not fit in an array");
    }
    if (fits(size)) {
      return;
    }
    String reason =
        "a value of %s bytes does not fit, with %s of %s bytes in use: raise the resolver's limit"
            .formatted(size, reserved, limit);
    if (size + VALUE_OVERHEAD > limit || !state.unfinished.isEmpty()) {
      throw new RecordException(record, reason);
    }
    throw new BufferFullException(
        record, reason + ", or pause this partition until another value is finished");
  }

  private void releaseData(UnfinishedValue value) {
    if (value.data != null) {
      reserved -= value.data.capacity();
      value.data = null;
    }
  }

  private void remove(PartitionState state, String id) {
    UnfinishedValue value = state.unfinished.remove(id);
    if (value != null) {
      releaseData(value);
      reserved -= VALUE_OVERHEAD;
    }
  }

  private void removeFrom(PartitionState state, long offset) {
    for (UnfinishedValue value : List.copyOf(state.unfinished.values())) {
      if (value.first >= offset) {
        remove(state, value.expected.id());
      }
    }
  }
}
