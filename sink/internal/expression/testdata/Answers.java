import io.debezium.transforms.scripting.Jsr223Engine;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;

/**
 * Asks the real Groovy, through Debezium's engine for it, what each line of expressions.txt
 * says of sample records, and prints the answers as lines of JSON:
 *
 *   mvn -q -f ../../../../internal/test/env/connecttest/scripting.xml dependency:copy-dependencies -DoutputDirectory=/tmp/groovy
 *   java -cp '/tmp/groovy/*' Answers.java > answers.jsonl
 */
public class Answers {
    static final Schema ROW = SchemaBuilder.struct().optional().name("p.shop.orders.Value")
            .field("category", Schema.OPTIONAL_STRING_SCHEMA).field("n", Schema.OPTIONAL_INT16_SCHEMA)
            .field("note", Schema.OPTIONAL_STRING_SCHEMA).field("big", Schema.OPTIONAL_INT64_SCHEMA)
            .field("price", Schema.OPTIONAL_FLOAT64_SCHEMA).field("amount", Decimal.builder(2).optional().build())
            .field("flag", Schema.OPTIONAL_BOOLEAN_SCHEMA).field("day", Schema.OPTIONAL_INT32_SCHEMA).build();
    static final Schema SOURCE = SchemaBuilder.struct().field("table", Schema.STRING_SCHEMA).field("db", Schema.STRING_SCHEMA).build();
    static final Schema CHANGE = SchemaBuilder.struct().name("p.shop.orders.Envelope")
            .field("before", ROW).field("after", ROW).field("source", SOURCE).field("op", Schema.STRING_SCHEMA)
            .field("ts_ms", Schema.OPTIONAL_INT64_SCHEMA).build();
    static final Schema FLAT = SchemaBuilder.struct().field("category", Schema.STRING_SCHEMA).field("__op", Schema.STRING_SCHEMA).build();
    static final Schema KEY = SchemaBuilder.struct().field("id", Schema.INT32_SCHEMA).build();

    static Struct row(String category, int n) {
        return new Struct(ROW).put("category", category).put("n", (short) n).put("big", 3000000000L)
                .put("price", 1.5).put("amount", new BigDecimal("12.50")).put("flag", true).put("day", 19000);
    }

    static SourceRecord record(Schema schema, Object value) {
        SourceRecord r = new SourceRecord(Map.of(), Map.of(), "p.shop.orders", 0, KEY, new Struct(KEY).put("id", 7), schema, value);
        r.headers().addString("who", "me");
        return r;
    }

    static SourceRecord change(String op, Struct before, Struct after) {
        return record(CHANGE, new Struct(CHANGE).put("before", before).put("after", after)
                .put("source", new Struct(SOURCE).put("table", "orders").put("db", "shop")).put("op", op).put("ts_ms", 1L));
    }

    static String quoted(String text) {
        StringBuilder out = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            out.append(c < ' ' || c > '~' || c == '"' || c == '\\' ? String.format("\\u%04x", (int) c) : String.valueOf(c));
        }
        return out.append('"').toString();
    }

    public static void main(String[] args) throws Exception {
        Map<String, SourceRecord> records = new LinkedHashMap<>();
        records.put("create", change("c", null, row("email", 2)));
        records.put("update", change("u", row("a", 1), row("email", 2)));
        records.put("delete", change("d", row("email", 2), null));
        records.put("copied", change("r", null, row("post", 3)));
        records.put("unwrapped", record(FLAT, new Struct(FLAT).put("category", "email").put("__op", "c")));
        records.put("tombstone", record(null, null));
        for (String expression : Files.readAllLines(Path.of("expressions.txt"))) {
            StringBuilder line = new StringBuilder("{\"expression\":" + quoted(expression));
            for (var r : records.entrySet()) {
                String answer;
                try {
                    Jsr223Engine engine = new Jsr223Engine();
                    engine.configure("groovy", expression);
                    Object o = engine.eval(r.getValue(), Object.class);
                    answer = o == null ? "[\"null\"]" : "[" + quoted(o.getClass().getSimpleName()) + "," + quoted(String.valueOf(o)) + "]";
                } catch (Exception e) {
                    answer = "[\"error\"]";
                }
                line.append(",\"").append(r.getKey()).append("\":").append(answer);
            }
            System.out.println(line.append("}"));
        }
    }
}
