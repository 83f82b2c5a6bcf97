package cdcd.client;

/**
 * A record of a topic that a contract defines.
 *
 * @param type the event type, such as OrderPaid; empty for a tombstone
 * @param time the time of the commit or snapshot, in microseconds since 1970; 0 for a tombstone
 * @param change the input for a {@link Table} or {@link Ledger}. Its after and before are the
 *     record's data and previous. It has no source. It also has no transaction, because END records
 *     do not count it.
 */
public record Event(String type, long time, Change change) {}
