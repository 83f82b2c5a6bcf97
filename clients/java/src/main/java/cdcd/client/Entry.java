package cdcd.client;

/** A change together with the ledger's decision about it. */
final class Entry {
  final Change change;

  /** Empty for a TRUNCATE. */
  final String keyHash;

  /** Empty for tombstones and unwrapped rows, which do not name their table. */
  final String sourceHash;

  /** Why the caller cannot write the change. The ledger throws it unless it skips the change. */
  RecordException invalid;

  boolean admitted;

  /** Runs the checks that need no database. */
  Entry(Change change) {
    if (change.revision() <= 0 || change.stream().isEmpty()) {
      throw new RecordException(
          change.record(), "no revision or no stream: set cdcd.revision.headers=true");
    }
    this.change = change;
    keyHash = isTruncate() ? "" : KeyHash.of(change);
    sourceHash =
        change.source() != null
                && change.source().get("db") instanceof String db
                && change.source().get("table") instanceof String table
            ? KeyHash.ofPair(db, table)
            : "";
  }

  boolean isTruncate() {
    return change.op() == Op.TRUNCATE;
  }

  long revision() {
    return change.revision();
  }
}
