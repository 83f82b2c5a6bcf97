package cdcd.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers the latest revision of each key of one source table.
 *
 * <p>Its methods run in the caller's transaction and never commit. Roll back after an exception.
 * Threads and processes may share a ledger.
 *
 * <p>Use one ledger name per source table and read model. A row is identified by a hash of its
 * key's names and values, so keyless rows are rejected. Rebuild the read model if the key's columns
 * or representation change; a new schema id or a wider integer is safe.
 *
 * <p>Consumers in different languages can share a ledger. A change locks its key until the commit.
 * Truncates, purge, deleteStale, switchStream and a process's first changes lock the whole ledger.
 * After a deadlock, roll back and retry.
 *
 * <p>On Postgres, use READ COMMITTED: truncates, deleteStale and switchStream reject REPEATABLE
 * READ. The first key of the advisory locks is 1667523428. SQLite must be 3.35 or later, and needs
 * a busy timeout.
 */
public final class Ledger {
  /** The ledger's row. Changes up to the revision truncated are skipped. */
  private record State(String stream, long truncated, boolean hasSource) {}

  private final Dialect dialect;
  private final String name;
  private final Revisions keys;
  // Until the stream is known, locks are exclusive: upgrading shared ones would deadlock.
  private volatile boolean hasStream;

  /** Refers to the ledger with the given name. */
  public Ledger(Dialect dialect, String name) {
    this.dialect = dialect;
    this.name = name;
    this.keys = new Revisions(dialect, name);
  }

  /**
   * Creates the ledger unless it exists. Commit before consuming.
   *
   * <p>Call it from one process, in its own transaction.
   */
  public void install(Connection db) throws SQLException {
    for (String statement : dialect.schema()) {
      dialect.run(db, statement);
    }
    String insert =
        "INSERT INTO cdcd_ledgers (name, stream, truncated) VALUES (?, '', 0)"
            + dialect.onConflict("name")
            + "truncated = cdcd_ledgers.truncated";
    dialect.run(db, insert, name);
  }

  /**
   * Records a change and returns true, unless it or a later one was recorded.
   *
   * <p>On true, apply the change in the same transaction. For a TRUNCATE, delete only rows with a
   * smaller revision: later rows may have arrived first.
   *
   * <p>Unlike a Table, a Ledger does not check the change's unavailable list.
   *
   * <p>To protect merged shards, it rejects a truncate once it has seen two source tables, and a
   * change that precedes another table's truncate. Skip that record, snapshot all shards and delete
   * the stale rows. If the table was only renamed, call deleteStale with the change's revision
   * instead.
   *
   * @throws StreamMismatchException if the ledger follows another stream
   */
  public boolean admit(Connection db, Change change) throws SQLException {
    var entry = new Entry(change);
    admitAll(db, List.of(entry));
    return entry.admitted;
  }

  /**
   * Forgets keys whose delete was applied at least retention ago, and returns their number.
   *
   * <p>Deleted keys are kept so that a late insert cannot restore a row, and are never purged
   * automatically. The retention is measured by the consumer's clock. It must exceed the delay of
   * any record, including one from a dead letter topic.
   */
  public int purge(Connection db, Duration retention) throws SQLException {
    lock(db, true, "", "");
    return keys.purge(db, retention);
  }

  /**
   * Skips all changes up to and including revision from now on, because a snapshot has replaced
   * them. Delete your rows with these revisions in the same transaction.
   */
  public void deleteStale(Connection db, long revision) throws SQLException {
    State state = lock(db, true, "", "");
    checkIsolation(db);
    if (revision > state.truncated()) {
      truncate(db, revision);
    }
  }

  /**
   * Forgets all revisions and follows another stream. Returns false if the ledger follows it
   * already.
   */
  public boolean switchStream(Connection db, String stream) throws SQLException {
    String current = lock(db, true, "", "").stream();
    if (current.equals(stream)) {
      return false;
    }
    checkIsolation(db);
    follow(db, stream);
    keys.deleteAll(db);
    sources(current).deleteAll(db);
    return true;
  }

  /** Admits changes in order. All checks precede the first write, so a refusal records nothing. */
  void admitAll(Connection db, List<Entry> entries) throws SQLException {
    if (entries.isEmpty()) {
      return;
    }
    List<String> newSources = new ArrayList<>();
    State state = lockFor(db, entries, newSources);
    String stream = entries.get(0).change.stream();
    Revisions sources = sources(stream);
    Map<String, Long> truncates = new HashMap<>();
    newSources.forEach(source -> truncates.put(source, 0L));
    if (entries.stream().anyMatch(e -> e.isTruncate() || e.revision() <= state.truncated())) {
      truncates.putAll(sources.readAll(db));
    }

    List<Entry> candidates = new ArrayList<>();
    long truncated = state.truncated();
    Entry truncate = null;
    for (Entry e : entries) {
      checkSource(e, truncated, truncates);
      if (e.revision() <= truncated) {
        continue;
      }
      if (e.isTruncate()) {
        checkIsolation(db);
        e.admitted = true;
        truncated = e.revision();
        truncate = e;
      } else if (e.invalid == null) {
        candidates.add(e);
      } else if (keys.read(db, List.of(e.keyHash)).getOrDefault(e.keyHash, 0L) < e.revision()) {
        throw e.invalid;
      }
    }

    if (state.stream().isEmpty()) {
      follow(db, stream);
    }
    sources.reserve(db, newSources);
    keys.advance(db, candidates);
    if (truncate != null) {
      truncate(db, truncated);
      sources.update(db, truncate.sourceHash, truncate.change);
    }
  }

  /** Locks the ledger, checks the stream, and adds the source tables that are not recorded. */
  private State lockFor(Connection db, List<Entry> entries, List<String> newSources)
      throws SQLException {
    boolean exclusive = !hasStream || entries.stream().anyMatch(Entry::isTruncate);
    String first = entries.get(0).change.stream();
    State state = null;
    for (String source : entries.stream().map(e -> e.sourceHash).distinct().sorted().toList()) {
      state = lock(db, exclusive, first, source);
      if (!source.isEmpty() && !state.hasSource()) {
        newSources.add(source);
      }
    }
    hasStream = !state.stream().isEmpty();
    String stream = state.stream().isEmpty() ? first : state.stream();
    for (Entry e : entries) {
      if (!e.change.stream().equals(stream)) {
        throw new StreamMismatchException(e.change, name, stream);
      }
    }
    return state;
  }

  /** Refuses to apply one source table's TRUNCATE to the rows of another one. */
  private void checkSource(Entry e, long truncated, Map<String, Long> truncates) {
    String fix = ": use one ledger for each source table";
    if (e.revision() <= truncated) {
      if (!e.sourceHash.isEmpty()
          && truncates.getOrDefault(e.sourceHash, 0L) != truncated
          && truncates.containsValue(truncated)) {
        throw new RecordException(
            e.change.record(),
            "ledger " + name + " has applied a later TRUNCATE of another source table" + fix);
      }
    } else if (e.isTruncate() && truncates.size() > 1) {
      throw new RecordException(
          e.change.record(),
          "cannot truncate: ledger " + name + " contains rows of several source tables" + fix);
    }
  }

  /**
   * Returns the rows of cdcd_revisions that map each source table to its last TRUNCATE, or to 0.
   * They need no table of their own, so a ledger of release 0.2 works without a migration.
   */
  private Revisions sources(String stream) {
    return new Revisions(dialect, "cdcd.sources:" + KeyHash.ofPair(name, stream));
  }

  /** Locks the ledger, and reports whether a source table of a stream is recorded. */
  private State lock(Connection db, boolean exclusive, String stream, String source)
      throws SQLException {
    if (db.getAutoCommit()) {
      throw new IllegalStateException("a ledger needs a transaction: turn auto-commit off");
    }
    String sources = sources(stream).name();
    var values =
        dialect == Dialect.SQLITE ? List.of(name, sources, source) : List.of(sources, source, name);
    try (var query = db.prepareStatement(dialect.lock(exclusive))) {
      for (int i = 0; i < values.size(); i++) {
        query.setString(i + 1, values.get(i));
      }
      try (var row = query.executeQuery()) {
        if (!row.next()) {
          throw new IllegalStateException("ledger " + name + " is not installed");
        }
        return new State(row.getString(1), row.getLong(2), row.getLong(3) > 0);
      }
    }
  }

  private void follow(Connection db, String stream) throws SQLException {
    dialect.run(
        db, "UPDATE cdcd_ledgers SET stream = ?, truncated = 0 WHERE name = ?", stream, name);
  }

  private void truncate(Connection db, long revision) throws SQLException {
    dialect.run(db, "UPDATE cdcd_ledgers SET truncated = ? WHERE name = ?", revision, name);
    keys.deleteBefore(db, revision);
  }

  /** Refuses a snapshot that may hide rows which were committed while we waited for the lock. */
  private void checkIsolation(Connection db) throws SQLException {
    if (dialect == Dialect.POSTGRES
        && db.getTransactionIsolation() == Connection.TRANSACTION_REPEATABLE_READ) {
      throw new IllegalStateException(
          "REPEATABLE READ hides rows of other consumers: use READ COMMITTED");
    }
  }
}
