package cdcd.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Holds changes of one connector until their transaction is complete. It is not thread-safe.
 *
 * <p>The connector needs cdcd.event.headers and provide.transaction.metadata, and one consumer must
 * read all partitions of the table and transaction topics. Create a new Assembler after a seek or
 * rebalance, because the old one would discard the records as duplicates.
 *
 * <p>Transactions may overtake each other; a Ledger keeps each row correct. Snapshot rows,
 * truncates and the changes of contracts are returned individually, even if repeated. A delete and
 * its tombstone are one change. The limit counts records, regardless of their size.
 *
 * <p>Restarts, duplicates beyond the limit, filtering transforms and XA transactions, which have no
 * END, produce incomplete transactions. Apply them anyway, and call expire even while no records
 * arrive.
 */
public final class Assembler {
  /** A partition of a topic. */
  public record Partition(String topic, int partition) {}

  /**
   * The key for detecting duplicates. A change that cdcd wrote again with a new revision is not a
   * duplicate, because it must reach the ledger.
   *
   * @param place -1 for END
   * @param version the revision of a change, the offset of END
   */
  private record Identity(String transaction, long place, long version) {}

  private static final class Pending {
    final long since = System.nanoTime();
    final Map<Long, Change> changes = new TreeMap<>();
    final List<KafkaRecord> records = new ArrayList<>();
    long expected = -1;

    boolean complete() {
      return changes.size() == expected;
    }
  }

  private final int limit;
  private final Set<String> tables;
  private final Map<String, Pending> pending = new LinkedHashMap<>();
  private final Set<Identity> seen = new LinkedHashSet<>();
  private int held;

  /**
   * Holds at most limit records, and recognizes duplicates among the last limit records.
   *
   * @param tables the "database.table" names that you consume; empty means all
   */
  public Assembler(int limit, Collection<String> tables) {
    if (limit < 1) {
      throw new IllegalArgumentException("the limit must be positive");
    }
    this.limit = limit;
    this.tables = Set.copyOf(tables);
  }

  /**
   * Returns the transaction that the change completes, or the oldest one if the limit is exceeded.
   */
  public List<Transaction> add(Change change) {
    String id = change.transaction();
    if (id.isEmpty()) {
      return List.of(new Transaction("", List.of(change), true));
    }
    if (change.source() != null) {
      String table = change.source().get("db") + "." + change.source().get("table");
      if (!consumes(table)) {
        throw new RecordException(change.record(), table + " is not among the assembler's tables");
      }
    }
    // The create of a changed key follows its delete.
    long place = 2 * change.seq() + (change.op() == Op.DELETE ? 0 : 1);
    if (isDuplicate(new Identity(id, place, change.revision()))) {
      return List.of();
    }
    var changes = hold(id, change.record()).changes;
    changes.merge(place, change, (old, next) -> old.revision() < next.revision() ? next : old);
    return ready(id);
  }

  /** Does the same as {@link #add(Change)} for a record of the transaction topic. */
  public List<Transaction> add(Boundary boundary) {
    String id = boundary.transaction();
    var counts = boundary.counts();
    long expected = counts.keySet().stream().filter(this::consumes).mapToLong(counts::get).sum();
    if (expected == 0 || isDuplicate(new Identity(id, -1, boundary.record().offset()))) {
      return List.of();
    }
    hold(id, boundary.record()).expected = expected;
    return ready(id);
  }

  /** Returns the incomplete transactions that have waited for at least age. */
  public List<Transaction> expire(Duration age) {
    List<Transaction> overdue = new ArrayList<>();
    while (!pending.isEmpty() && System.nanoTime() - pending.get(oldest()).since >= age.toNanos()) {
      overdue.addAll(release(oldest()));
    }
    return overdue;
  }

  /** Returns the first held offset of each partition. Do not commit beyond it. */
  public Map<Partition, Long> heldOffsets() {
    Map<Partition, Long> offsets = new HashMap<>();
    for (Pending transaction : pending.values()) {
      for (KafkaRecord r : transaction.records) {
        offsets.merge(new Partition(r.topic(), r.partition()), r.resumeOffset(), Math::min);
      }
    }
    return offsets;
  }

  private boolean consumes(String table) {
    return tables.isEmpty() || tables.contains(table);
  }

  private boolean isDuplicate(Identity identity) {
    boolean added = seen.add(identity);
    if (seen.size() > limit) {
      seen.remove(seen.iterator().next());
    }
    return !added;
  }

  private Pending hold(String id, KafkaRecord record) {
    Pending transaction = pending.computeIfAbsent(id, unused -> new Pending());
    transaction.records.add(record);
    held++;
    return transaction;
  }

  private String oldest() {
    return pending.keySet().iterator().next();
  }

  private List<Transaction> ready(String id) {
    if (pending.get(id).complete()) {
      return release(id);
    }
    return held > limit ? release(oldest()) : List.of();
  }

  private List<Transaction> release(String id) {
    Pending transaction = pending.remove(id);
    held -= transaction.records.size();
    List<Change> changes = List.copyOf(transaction.changes.values());
    return changes.isEmpty()
        ? List.of()
        : List.of(new Transaction(id, changes, transaction.complete()));
  }
}
