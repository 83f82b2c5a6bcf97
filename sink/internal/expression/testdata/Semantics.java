import io.debezium.transforms.scripting.GraalJsEngine;
import io.debezium.transforms.scripting.Jsr223Engine;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.source.SourceRecord;
import org.codehaus.groovy.runtime.FormatHelper;

/**
 * Rewrites the second column of groovy.tsv or graal.js.tsv with the results of the real engine.
 * It needs the jars of internal/test/env/javatest, and GraalJS for the second file:
 *
 * <pre>java -Dfile.encoding=UTF-8 -cp 'jars/*' Semantics.java groovy</pre>
 */
public class Semantics {
  public static void main(String[] args) throws Exception {
    Schema schema = SchemaBuilder.struct().name("R").optional()
        .field("s", Schema.STRING_SCHEMA).field("z", Schema.OPTIONAL_STRING_SCHEMA)
        .field("sd", SchemaBuilder.string().optional().defaultValue("d").build())
        .field("h", Schema.INT16_SCHEMA).field("i", Schema.INT32_SCHEMA).field("l", Schema.INT64_SCHEMA)
        .field("big", Schema.INT64_SCHEMA).field("f", Schema.FLOAT32_SCHEMA).field("d", Schema.FLOAT64_SCHEMA)
        .field("d0", Schema.FLOAT64_SCHEMA).field("m", Decimal.schema(2)).field("m0", Decimal.schema(2))
        .field("bb", Schema.BYTES_SCHEMA).field("be", Schema.BYTES_SCHEMA)
        .field("ba", Schema.BYTES_SCHEMA).field("bae", Schema.BYTES_SCHEMA).field("t", Timestamp.SCHEMA)
        .field("v", SchemaBuilder.array(Schema.FLOAT32_SCHEMA).build())
        .field("class", Schema.STRING_SCHEMA).field("schema", Schema.STRING_SCHEMA).build();
    Struct row = new Struct(schema).put("s", "abc").put("h", (short) 2).put("i", 5).put("l", 5L)
        .put("big", 9007199254740993L).put("f", 0.1f).put("d", 1.5).put("d0", -0.0)
        .put("m", new BigDecimal("12.50")).put("m0", new BigDecimal("0.00"))
        .put("bb", ByteBuffer.wrap(new byte[] {1, 2})).put("be", ByteBuffer.wrap(new byte[0]))
        .put("ba", new byte[] {1, 2}).put("bae", new byte[0]).put("t", new java.util.Date(0))
        .put("v", List.of(1f, 2f)).put("class", "C").put("schema", "S");
    SourceRecord record = new SourceRecord(null, null, "top", null, null, null, schema, row);
    record.headers().addString("who", "me").addString("size", "sz").addStruct("st", row);

    Path file = Path.of(args[0] + ".tsv");
    List<String> lines = new ArrayList<>();
    for (String line : Files.readAllLines(file)) {
      List<String> columns = new ArrayList<>(List.of(line.split("\t")));
      if (columns.size() > 1) {
        columns.remove(1);
      }
      columns.add(1, evaluate(args[0], columns.get(0).replace("@", "value.").replace("¶", "\n"), record));
      lines.add(String.join("\t", columns));
    }
    Files.write(file, lines);
  }

  static String evaluate(String language, String expression, SourceRecord record) {
    try {
      Jsr223Engine engine = language.equals("groovy") ? new Jsr223Engine() : new GraalJsEngine();
      engine.configure(language, expression);
      Object result = engine.eval(record, Object.class);
      if (result instanceof Number n && !(n instanceof BigDecimal) && !language.equals("groovy")) {
        result = n.doubleValue();
      }
      return result == null ? "null" : result.getClass().getSimpleName().replaceAll("Impl|^Array|12$", "")
          + " " + FormatHelper.toString(result).replaceAll("@\\w+|\\R", "");
    } catch (Exception | AssertionError e) {
      return "error";
    }
  }
}
