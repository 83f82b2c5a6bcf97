package cdcd.client;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;

/** The kind of database that holds the read model. Use MYSQL for MariaDB. */
public enum Dialect {
  MYSQL,
  POSTGRES,
  SQLITE;

  // A statement stays below SQLite's limits of 32,766 values and 1,000 nested expressions.
  private static final int MAX_ROWS = 250;
  private static final int MAX_VALUES = 30_000;

  /** The part of a statement that lists some rows, and the values of these rows. */
  record Chunk(String sql, Object[] values) {}

  /** Returns a chunk for each statement that the rows need. It repeats pattern once per row. */
  static List<Chunk> splitRows(String pattern, String separator, List<List<Object>> rows) {
    List<Chunk> chunks = new ArrayList<>();
    int size = rows.isEmpty() ? 1 : Math.min(MAX_ROWS, MAX_VALUES / rows.get(0).size());
    for (int start = 0; start < rows.size(); start += size) {
      var part = rows.subList(start, Math.min(start + size, rows.size()));
      String sql = pattern + (separator + pattern).repeat(part.size() - 1);
      chunks.add(new Chunk(sql, part.stream().flatMap(List::stream).toArray()));
    }
    return chunks;
  }

  List<String> schema() {
    String ledgers =
        "CREATE TABLE IF NOT EXISTS cdcd_ledgers (name VARCHAR(190) NOT NULL PRIMARY KEY,"
            + " stream TEXT NOT NULL, truncated BIGINT NOT NULL)";
    String revisions =
        "CREATE TABLE IF NOT EXISTS cdcd_revisions (ledger VARCHAR(190) NOT NULL,"
            + " key_hash VARCHAR(64) NOT NULL, revision BIGINT NOT NULL, deleted_at BIGINT,"
            + " PRIMARY KEY (ledger, key_hash)";
    if (this == MYSQL) {
      String innoDb = " ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin";
      return List.of(ledgers + innoDb, revisions + ", KEY cdcd_deleted (deleted_at))" + innoDb);
    }
    return List.of(
        ledgers,
        revisions + ")",
        "CREATE INDEX IF NOT EXISTS cdcd_deleted ON cdcd_revisions (ledger, deleted_at)"
            + " WHERE deleted_at IS NOT NULL");
  }

  /** Returns the query that locks and reads a ledger's row. */
  String lock(boolean exclusive) {
    // The subquery reports whether a source table is recorded, which saves a statement per change.
    String state =
        "stream, truncated,"
            + " (SELECT COUNT(*) FROM cdcd_revisions WHERE ledger = ? AND key_hash = ?)";
    if (this == SQLITE) {
      return "UPDATE cdcd_ledgers SET truncated = truncated WHERE name = ? RETURNING " + state;
    }
    String query = "SELECT " + state + " FROM cdcd_ledgers";
    if (this == MYSQL) {
      return query + " WHERE name = ? " + (exclusive ? "FOR UPDATE" : "LOCK IN SHARE MODE");
    }
    // Advisory locks queue fairly. With row locks alone, busy consumers could starve a TRUNCATE.
    String function = exclusive ? "pg_advisory_xact_lock" : "pg_advisory_xact_lock_shared";
    return "%s, %s(1667523428, hashtext(name)) WHERE name = ? FOR %s OF cdcd_ledgers"
        .formatted(query, function, exclusive ? "UPDATE" : "SHARE");
  }

  /** Runs a statement, and returns the number of rows that it changed. */
  int run(Connection db, String sql, Object... values) throws SQLException {
    try (var statement = db.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        if (this == POSTGRES && values[i] instanceof String) {
          statement.setObject(i + 1, values[i], Types.OTHER); // the server infers the type
        } else if (this == SQLITE && values[i] instanceof BigDecimal number) {
          statement.setString(i + 1, number.toPlainString());
        } else {
          statement.setObject(i + 1, values[i]);
        }
      }
      return statement.executeUpdate();
    }
  }

  String quote(String name) {
    String mark = this == POSTGRES ? "\"" : "`";
    return mark + name.replace(mark, mark + mark) + mark;
  }

  /** Begins the clause of an upsert. Assignments follow. */
  String onConflict(String key) {
    return this == MYSQL
        ? " ON DUPLICATE KEY UPDATE "
        : " ON CONFLICT (" + key + ") DO UPDATE SET ";
  }

  /** Returns the SQL expression for the value that an upsert tried to insert. */
  String inserted(String column) {
    return this == MYSQL ? "VALUES(" + column + ")" : "excluded." + column;
  }
}
