package cdcd.client;

import static java.util.stream.Collectors.joining;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Writes changes to an application table, through a {@link Ledger} of the same name.
 *
 * <p>Different keys arrive in any order, so the table should have no other unique key and no
 * foreign key. On MySQL, a text key needs a binary collation.
 *
 * <p>Shards can share a Table if their keys are distinct and they are never truncated. Otherwise
 * use one Table per shard and a UNION ALL view. Select it by the change's source, and skip
 * tombstones, which have none.
 */
public final class Table {
  private record Column(String name, String source, UnaryOperator<Object> convert) {
    Object read(Change change, Map<String, Object> row) {
      Object value = row.get(source);
      try {
        return value == null || convert == null ? value : convert.apply(value);
      } catch (RuntimeException e) {
        throw new RecordException(change.record(), "cannot convert column " + source, e);
      }
    }
  }

  private final Dialect dialect;
  private final Ledger ledger;
  private final String schema; // null for the connection's default
  private final String name;
  private final String quoted;
  private final List<Column> columns; // the key comes first
  private final int keyLength;

  /**
   * Describes a table that has key as its primary key, the other columns, and {@code cdcd_revision
   * BIGINT NOT NULL}.
   */
  public Table(Dialect dialect, String name, List<String> key, List<String> columns) {
    this(
        dialect,
        null,
        name,
        Stream.concat(key.stream(), columns.stream()).map(c -> new Column(c, c, null)).toList(),
        key.size());
  }

  private Table(Dialect dialect, String schema, String name, List<Column> columns, int keyLength) {
    this.dialect = dialect;
    this.ledger = new Ledger(dialect, schema == null ? name : schema + "." + name);
    this.schema = schema;
    this.name = name;
    this.quoted = (schema == null ? "" : dialect.quote(schema) + ".") + dialect.quote(name);
    this.columns = columns;
    this.keyLength = keyLength;
  }

  /**
   * Returns a copy for the table of this name in another schema. Its ledger is schema.name.
   *
   * <p>The ledger's own tables stay in the default schema. A dot in a table name does not select a
   * schema.
   */
  public Table withSchema(String schema) {
    return new Table(dialect, schema, name, columns, keyLength);
  }

  /**
   * Returns a copy that fills the column name from the source's column source. The column is added
   * unless the table lists it. If convert is not null, it is applied to values other than NULL.
   *
   * <p>A conversion must keep keys distinct. Its errors are wrapped in RecordException.
   *
   * <p>In JSON without schemas, decode binary columns from base64, and convert FLOAT and DOUBLE
   * columns with (double) n.floatValue() and n.doubleValue(). A database may otherwise reject or
   * round extreme values.
   */
  public Table withColumn(String name, String source, UnaryOperator<Object> convert) {
    var copy = new ArrayList<>(columns);
    int index = columns.stream().map(Column::name).toList().indexOf(name);
    if (index >= 0) {
      copy.set(index, new Column(name, source, convert));
    } else {
      copy.add(new Column(name, source, convert));
    }
    return new Table(dialect, schema, this.name, copy, keyLength);
  }

  /** See {@link Ledger#install}. You create the table itself. */
  public void install(Connection db) throws SQLException {
    ledger.install(db);
  }

  /**
   * Writes a change and returns true, unless it or a later one was applied. A {@link
   * RecordException} leaves the database unchanged. Roll back after any other exception.
   *
   * <p>A change that lacks one of the table's columns is rejected, unless it is outdated. If the
   * record is older than an ADD COLUMN, add a value to the change's after row.
   *
   * <p>The same applies to a column in the change's unavailable list. Set binlog_row_image=FULL,
   * skip the rejected records and snapshot the table. Alternatively, supply the value, remove its
   * name from the list and retry; your stored value is correct only if all earlier changes were
   * applied. The list contains source names, so rename columns with withColumn instead of a
   * transform.
   */
  public boolean apply(Connection db, Change change) throws SQLException {
    return applyAll(db, List.of(change)).get(0);
  }

  /**
   * Works like {@link #apply} for each change in order, but needs few statements. A {@link
   * RecordException} rejects all changes.
   *
   * <p>It writes only each row's last state, with about six statements per 250 changes instead of
   * four per change. On MySQL, pass fewer changes if 250 rows exceed max_allowed_packet.
   */
  public List<Boolean> applyAll(Connection db, List<Change> changes) throws SQLException {
    var entries = changes.stream().map(Entry::new).toList();
    Map<Entry, List<Object>> rows = new LinkedHashMap<>();
    for (Entry e : entries) {
      try {
        rows.put(e, e.isTruncate() ? List.of() : readValues(e.change));
      } catch (RecordException invalid) {
        e.invalid = invalid;
      }
    }
    ledger.admitAll(db, entries);
    Map<String, Entry> latest = new LinkedHashMap<>();
    entries.stream().filter(e -> e.admitted).forEach(e -> latest.put(e.keyHash, e));
    final Entry truncate = latest.remove("");
    List<List<Object>> deletes = new ArrayList<>();
    List<List<Object>> upserts = new ArrayList<>();
    latest.values().forEach(e -> (e.change.op() == Op.DELETE ? deletes : upserts).add(rows.get(e)));
    deleteRows(db, deletes);
    upsertRows(db, upserts);
    if (truncate != null) {
      dialect.run(db, "DELETE FROM " + quoted + " WHERE cdcd_revision < ?", truncate.revision());
    }
    return entries.stream().map(e -> e.admitted).toList();
  }

  /** See {@link Ledger#purge}. */
  public int purge(Connection db, Duration retention) throws SQLException {
    return ledger.purge(db, retention);
  }

  /**
   * Deletes the rows up to and including revision, and returns their number. Pass the table's
   * largest revision from before a complete snapshot, after applying that snapshot. See {@link
   * Ledger#deleteStale}.
   */
  public int deleteStale(Connection db, long revision) throws SQLException {
    ledger.deleteStale(db, revision);
    return dialect.run(db, "DELETE FROM " + quoted + " WHERE cdcd_revision <= ?", revision);
  }

  /**
   * See {@link Ledger#switchStream}. Rows stay, with cdcd_revision 0 until the new stream writes
   * them.
   *
   * <p>After renaming a connector or cluster, pass "CLUSTER/CONNECTOR". Consume the new stream from
   * its start, and skip old records by the change's stream field. If the stream begins with a
   * snapshot, apply all of it, and then call deleteStale with revision 0 to remove the rows that no
   * longer exist.
   */
  public boolean switchStream(Connection db, String stream) throws SQLException {
    boolean switched = ledger.switchStream(db, stream);
    if (switched) {
      dialect.run(db, "UPDATE " + quoted + " SET cdcd_revision = 0");
    }
    return switched;
  }

  /** Returns the key for a delete, and the key, the columns and the revision for an upsert. */
  private List<Object> readValues(Change change) {
    var key = columns.subList(0, keyLength);
    if (keyLength != change.key().size()
        || key.stream().anyMatch(c -> change.key().get(c.source()) == null)) {
      String names = key.stream().map(Column::source).collect(joining(", "));
      throw new RecordException(change.record(), "the key must be (" + names + "), without NULL");
    }
    List<Object> values = new ArrayList<>();
    key.forEach(c -> values.add(c.read(change, change.key())));
    if (change.op() == Op.DELETE) {
      return values;
    }
    // The header does not escape a comma in a name.
    String unavailable = "," + String.join(",", change.unavailable()) + ",";
    for (Column column : columns.subList(keyLength, columns.size())) {
      if (change.after() == null || !change.after().containsKey(column.source())) {
        throw new RecordException(
            change.record(), "no column " + column.source() + ": add a value to the change");
      }
      if (unavailable.contains("," + column.source() + ",")) {
        throw new RecordException(
            change.record(),
            "the value of column %s is unavailable: ".formatted(column.source())
                + "set binlog_row_image=FULL and snapshot the table");
      }
      values.add(column.read(change, change.after()));
    }
    values.add(change.revision());
    return values;
  }

  private void deleteRows(Connection db, List<List<Object>> keys) throws SQLException {
    String match = String.join(" = ? AND ", quoteColumns().subList(0, keyLength)) + " = ?";
    for (var chunk : Dialect.splitRows(match, " OR ", keys)) {
      dialect.run(db, "DELETE FROM " + quoted + " WHERE " + chunk.sql(), chunk.values());
    }
  }

  private void upsertRows(Connection db, List<List<Object>> rows) throws SQLException {
    var names = quoteColumns();
    String insert = "INSERT INTO " + quoted + " (" + String.join(", ", names) + ") VALUES ";
    String update =
        dialect.onConflict(String.join(", ", names.subList(0, keyLength)))
            + names.stream()
                .skip(keyLength)
                .map(c -> c + " = " + dialect.inserted(c))
                .collect(joining(", "));
    for (var chunk : Dialect.splitRows("(?" + ", ?".repeat(columns.size()) + ")", ", ", rows)) {
      dialect.run(db, insert + chunk.sql() + update, chunk.values());
    }
  }

  /** Returns the names of all columns, with cdcd_revision last. */
  private List<String> quoteColumns() {
    return Stream.concat(columns.stream().map(Column::name), Stream.of("cdcd_revision"))
        .map(dialect::quote)
        .toList();
  }
}
