package cdcd.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A change of one row, or a TRUNCATE. Rows that the record lacks are null; missing headers leave 0
 * or an empty string. Values are null, Boolean, Long, Double, BigDecimal, String, byte[], List and
 * Map.
 *
 * <p>The context field contains all headers as written, except those that start with "cdcd.",
 * "apicurio." or "__".
 *
 * @param transaction the header cdcd.gtid; empty outside of a transaction, as for a snapshot row
 * @param seq the index of the row in its transaction
 * @param context the application's headers, such as traceparent
 * @param unavailable the columns that the binlog omitted; in after, they contain null or a
 *     placeholder
 */
public record Change(
    KafkaRecord record,
    Op op,
    Map<String, Object> key,
    Map<String, Object> before,
    Map<String, Object> after,
    Map<String, Object> source,
    long revision,
    String stream,
    String transaction,
    long seq,
    Map<String, String> context,
    List<String> unavailable) {
  /** Reads the unavailable columns from the record's header. */
  public Change(
      KafkaRecord record,
      Op op,
      Map<String, Object> key,
      Map<String, Object> before,
      Map<String, Object> after,
      Map<String, Object> source,
      long revision,
      String stream,
      String transaction,
      long seq,
      Map<String, String> context) {
    this(
        record,
        op,
        key,
        before,
        after,
        source,
        revision,
        stream,
        transaction,
        seq,
        context,
        readUnavailable(record));
  }

  private static List<String> readUnavailable(KafkaRecord record) {
    String names = record == null ? "" : record.header("cdcd.unavailable", "");
    return new ArrayList<>(names.isEmpty() ? List.of() : List.of(names.split(",", -1)));
  }
}
