package cdcd.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One ledger's rows in cdcd_revisions, which hold a revision for each key. */
record Revisions(Dialect dialect, String name) {
  /** Locks keys, and inserts the missing ones with revision 0. */
  void reserve(Connection db, List<String> keys) throws SQLException {
    var rows = keys.stream().map(key -> row(key, 0, null)).toList();
    upsert(db, rows, "revision = cdcd_revisions.revision");
  }

  /** Returns the revisions of those keys that exist. */
  Map<String, Long> read(Connection db, List<String> keys) throws SQLException {
    Map<String, Long> found = new HashMap<>();
    for (var chunk : Dialect.splitRows("?", ", ", keys.stream().map(List::<Object>of).toList())) {
      found.putAll(select(db, " AND key_hash IN (" + chunk.sql() + ")", chunk.values()));
    }
    return found;
  }

  Map<String, Long> readAll(Connection db) throws SQLException {
    return select(db, "");
  }

  /** Admits each entry that is later than its key's revision, and stores the new revisions. */
  void advance(Connection db, List<Entry> entries) throws SQLException {
    // A fixed lock order avoids deadlocks.
    var keys = entries.stream().map(e -> e.keyHash).distinct().sorted().toList();
    reserve(db, keys);
    if (entries.size() == 1) {
      entries.get(0).admitted = update(db, keys.get(0), entries.get(0).change);
      return;
    }
    var stored = read(db, keys);
    Map<String, List<Object>> rows = new HashMap<>();
    for (Entry e : entries) {
      e.admitted = e.revision() > stored.get(e.keyHash);
      if (e.admitted) {
        stored.put(e.keyHash, e.revision());
        rows.put(e.keyHash, row(e.keyHash, e.revision(), deletedAt(e.change)));
      }
    }
    String assignments =
        "revision = %s, deleted_at = %s"
            .formatted(dialect.inserted("revision"), dialect.inserted("deleted_at"));
    upsert(db, List.copyOf(rows.values()), assignments);
  }

  /** Advances one reserved key. An upsert's row count would depend on MySQL's driver options. */
  boolean update(Connection db, String key, Change change) throws SQLException {
    String sql =
        "UPDATE cdcd_revisions SET revision = ?, deleted_at = ?"
            + " WHERE ledger = ? AND key_hash = ? AND revision < ?";
    return dialect.run(db, sql, change.revision(), deletedAt(change), name, key, change.revision())
        > 0;
  }

  int purge(Connection db, Duration retention) throws SQLException {
    long limit = System.currentTimeMillis() - retention.toMillis();
    return dialect.run(
        db, "DELETE FROM cdcd_revisions WHERE ledger = ? AND deleted_at <= ?", name, limit);
  }

  void deleteBefore(Connection db, long revision) throws SQLException {
    dialect.run(db, "DELETE FROM cdcd_revisions WHERE ledger = ? AND revision < ?", name, revision);
  }

  void deleteAll(Connection db) throws SQLException {
    dialect.run(db, "DELETE FROM cdcd_revisions WHERE ledger = ?", name);
  }

  private Map<String, Long> select(Connection db, String condition, Object... values)
      throws SQLException {
    // MySQL's REPEATABLE READ shows the latest committed rows only to a locking read.
    String lock = dialect == Dialect.MYSQL ? " LOCK IN SHARE MODE" : "";
    String sql = "SELECT key_hash, revision FROM cdcd_revisions WHERE ledger = ?";
    Map<String, Long> found = new HashMap<>();
    try (var query = db.prepareStatement(sql + condition + lock)) {
      query.setString(1, name);
      for (int i = 0; i < values.length; i++) {
        query.setObject(i + 2, values[i]);
      }
      try (var rows = query.executeQuery()) {
        while (rows.next()) {
          found.put(rows.getString(1), rows.getLong(2));
        }
      }
    }
    return found;
  }

  private void upsert(Connection db, List<List<Object>> rows, String assignments)
      throws SQLException {
    for (var chunk : Dialect.splitRows("(?, ?, ?, ?)", ", ", rows)) {
      String sql =
          "INSERT INTO cdcd_revisions (ledger, key_hash, revision, deleted_at) VALUES "
              + chunk.sql()
              + dialect.onConflict("ledger, key_hash")
              + assignments;
      dialect.run(db, sql, chunk.values());
    }
  }

  private List<Object> row(String key, long revision, Long deletedAt) {
    return Arrays.asList(name, key, revision, deletedAt);
  }

  private static Long deletedAt(Change change) {
    return change.op() == Op.DELETE ? System.currentTimeMillis() : null;
  }
}
